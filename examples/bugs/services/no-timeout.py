"""A set in Redis, behind a single connection.

Bug: replies have no timeout. If the database dies silently during a call, all requests hang.
Fix: keep the timeout.
"""
from service import BUG, Lock, Redis, serve, take

lock, idle = Lock(), []

def db(*args):
    with lock:
        redis = take(idle, Redis)
        if BUG:
            redis.conn.sock.settimeout(None)
        answer = redis(*args)
        idle.append(redis)
        return answer

serve(add=lambda v: db("SADD", "s", v), list=lambda: db("SMEMBERS", "s"))
