"""A set in Redis, behind a pool of ten connections.

Bug: a failed query does not return its slot, so ten errors exhaust the pool.
Fix: return the slot on every path.
"""
from service import BUG, Redis, serve, take

slots = [None] * 10  # the free slots; None has no connection yet

def exhausted():
    raise TimeoutError("pool exhausted")

def db(*args):
    redis = take(slots, exhausted)
    try:
        redis = redis or Redis()
    except OSError:
        slots.append(None)
        raise
    try:
        answer = redis(*args)
    except OSError:
        if not BUG:
            slots.append(None)
        raise
    slots.append(redis)
    return answer

serve(add=lambda v: db("SADD", "s", v), list=lambda: db("SMEMBERS", "s"))
