"""A correct store and its gateway. client-gone and write-error each replace one of its functions.

A request is a number to add, or "list". The answer is a line "ok", and a line with all numbers.
"""
import _socket, posix
from service import connections, dial, insist, serve

RECORD = 8  # bytes for each number in the log

def open_log():
    log = posix.open("values", posix.O_RDWR | posix.O_CREAT, 0o644)
    posix.fsync(log)
    return log

def read_log(log):
    """Returns the records, without a torn one at the end."""
    data = posix.read(log, 65536).partition(b"\0")[0]
    return data[:len(data) // RECORD * RECORD]

def write_record(log, record, offset):
    if posix.pwrite(log, record, offset) != RECORD:
        raise OSError("short write")

def run(write=write_record, send=_socket.socket.sendall):
    """Serves one request at a time."""
    log = insist(open_log)
    values = read_log(log)
    for conn in connections(9000):
        try:
            conn.sock.settimeout(1)
            request = conn.until()
            if request != "list":
                record = f"{request} ".rjust(RECORD).encode()
                write(log, record, len(values))
                posix.fsync(log)
                values += record
            for line in b"ok", values:
                try:
                    send(conn.sock, line + b"\r\n")
                except ConnectionError:
                    pass  # the caller has left
        except OSError:
            pass  # the request fails
        conn.sock.close()

def gateway():
    def forward(request):
        conn = dial("store", 9000)
        conn.say(request)
        conn.until()
        return conn.until()
    serve(add=forward, list=lambda: forward("list"))
