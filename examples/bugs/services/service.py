"""What the services share: sockets, a Redis client, files and an HTTP server. No bug is here.

A search starts Python thousands of times, so the services import only modules that are written
in C, such as _socket and posix in place of socket and os. A socket closes with its last reference.
"""
import _socket, _thread, posix, sys, time

BUG = posix.environ[b"BUG"] == b"on"
ROLE = sys.argv[1]  # the name of the peer
Lock = _thread.allocate_lock

def spawn(f, *args):
    _thread.start_new_thread(f, args)

def resolve(host):
    return _socket.getaddrinfo(host.encode(), None, _socket.AF_INET, _socket.SOCK_STREAM)[0][4][0]

class Conn:
    """A connection that carries lines of text."""
    def __init__(self, sock):
        self.sock, self.buf = sock, b""

    def until(self, end=b"\r\n"):
        while end not in self.buf:
            data = self.sock.recv(65536)
            if not data:
                raise ConnectionError("closed")
            self.buf += data
        text, self.buf = self.buf.split(end, 1)
        return text.decode()

    def say(self, line):
        self.sock.sendall(line.encode() + b"\r\n")

def dial(host, port, timeout=1):
    sock = _socket.socket()
    sock.settimeout(timeout)
    sock.connect((resolve(host), port))
    return Conn(sock)

class Redis:
    """A connection to Redis. Call it with a command: redis("GET", key)."""
    def __init__(self, host="db", timeout=1):
        self.conn = dial(host, 6379, timeout)

    def send(self, *args):
        self.conn.say(f"*{len(args)}" + "".join(f"\r\n${len(str(a))}\r\n{a}" for a in args))

    def reply(self):
        line = self.conn.until()
        kind, rest = line[0], line[1:]
        if kind == "-":
            raise ConnectionError(rest)
        if kind in "$*" and rest == "-1":
            return None
        if kind == "*":
            return [self.reply() for _ in range(int(rest))]
        if kind == "$":
            return self.conn.until()
        return int(rest) if kind == ":" else rest

    def __call__(self, *args):
        self.send(*args)
        return self.reply()

def take(idle, new):
    """Removes and returns an idle item, or returns new() if there is none."""
    try:
        return idle.pop()
    except IndexError:
        return new()

def pool(host="db"):
    """A correct pool: it drops a connection after any error."""
    idle = []
    def call(*args):
        redis = take(idle, lambda: Redis(host))
        answer = redis(*args)
        idle.append(redis)
        return answer
    return call

def forever(step):
    """Repeats step, and pauses after an error."""
    while True:
        try:
            step()
        except OSError:
            time.sleep(0.2)

def insist(call, *args):
    """Retries a call until it succeeds."""
    while True:
        try:
            return call(*args)
        except OSError:
            time.sleep(0.2)

def load(name):
    try:
        with open(name, "rb", 0) as f:
            return f.read().decode()
    except FileNotFoundError:
        return ""

def overwrite(name, text):
    """Writes a file in place, and syncs it."""
    with open(name, "wb") as f:
        f.write(text.encode())
        f.flush()
        posix.fsync(f.fileno())

def save(name, text):
    """Replaces a file atomically and durably."""
    tmp = f"{name}.{_thread.get_ident()}"
    overwrite(tmp, text)
    posix.rename(tmp, name)
    d = posix.open(".", posix.O_RDONLY)
    try:
        posix.fsync(d)
    finally:
        posix.close(d)

def connections(port):
    """Listens on a port, and returns an iterator over the connections that arrive."""
    sock = _socket.socket()
    sock.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    sock.bind(("", port))
    sock.listen(128)
    while True:
        fd, _ = sock._accept()
        yield Conn(_socket.socket(_socket.AF_INET, _socket.SOCK_STREAM, 0, fd))

def listen(port, handle):
    """Handles each connection in its own thread. It never returns."""
    def run(conn):
        try:
            handle(conn)
        except OSError:
            pass
    incoming = connections(port)
    while True:
        spawn(run, next(incoming))  # a loop variable would keep the connection open

def serve(**routes):
    """Serves HTTP, where /add/7 calls add("7"). It never returns."""
    routes["health"] = lambda: "ok"
    def handle(conn):
        name, *args = conn.until(b"\r\n\r\n").split()[1][1:].split("/")
        try:
            status, body = 200, routes[name](*args)
        except OSError as e:
            status, body = 503, repr(e)
        if type(body) is list:
            body = " ".join(body)
        body = "" if body is None else str(body)
        conn.sock.sendall(f"HTTP/1.0 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    listen(8080, handle)
