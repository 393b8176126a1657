"""A store with a log on disk, behind a gateway.

Bug: an answer to a caller that has hung up raises SIGPIPE, which kills the store.
Fix: send with MSG_NOSIGNAL.
"""
import _signal, _socket
import store
from service import BUG, ROLE

def send(sock, data):
    sock.send(data, 0 if BUG else _socket.MSG_NOSIGNAL)

if ROLE == "store":
    _signal.signal(_signal.SIGPIPE, _signal.SIG_DFL)  # as in a C program; Python ignores it
    store.run(send=send)
else:
    store.gateway()
