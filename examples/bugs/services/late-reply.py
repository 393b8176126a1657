"""Registers in Redis, behind a pool of connections.

Bug: a connection returns to the pool after a timeout, and its next user gets the old reply.
Fix: drop that connection.
"""
from service import BUG, Redis, serve, take

idle = []

def db(*args):
    redis = take(idle, Redis)
    try:
        answer = redis(*args)
    except TimeoutError:
        if BUG:
            idle.append(redis)
        raise
    idle.append(redis)
    return answer

serve(read=lambda k: db("GET", k), write=lambda k, v: db("SET", k, v))
