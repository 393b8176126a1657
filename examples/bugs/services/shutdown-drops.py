"""A set in Redis, behind a load balancer and two backends.

Bug: on SIGTERM, a backend exits without finishing the requests that it has accepted.
Fix: wait for them.
"""
import _signal, posix, time
from service import BUG, ROLE, Lock, dial, listen, pool, serve, spawn

db = pool()
lock = Lock()
active = set()  # the connections of accepted requests
draining = False

def forward(request):
    for host in "app1", "app2":
        try:
            conn = dial(host, 9000)
            conn.until()  # the backend has accepted
        except OSError:
            continue
        conn.say(request)
        return conn.until()
    raise ConnectionError("no backend")

def handle(conn):
    with lock:
        if draining:
            return
        active.add(conn)
    try:
        conn.sock.settimeout(1)
        conn.say("go")
        answer = db(*conn.until().split())
        conn.say(" ".join(answer) if type(answer) is list else "ok")
    finally:
        active.remove(conn)

if ROLE == "api":
    serve(add=lambda v: forward("SADD s " + v), list=lambda: forward("SMEMBERS s"))

# Only the backends get here.
_signal.pthread_sigmask(_signal.SIG_BLOCK, [_signal.SIGTERM])
spawn(listen, 9000, handle)
spawn(serve)
_signal.sigwait([_signal.SIGTERM])
with lock:
    draining = True
while active and not BUG:
    time.sleep(0.01)
posix._exit(0)
