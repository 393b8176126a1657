"""A set in Redis, guarded by a lock that expires after a second.

Bug: a server pauses until its lock has expired, and then overwrites the next holder's work.
Fix: the write checks that the server still holds the lock.
"""
import time
from service import BUG, pool, serve

db = pool()
HELD = "if redis.call('get','lock')~=ARGV[1] then return redis.error_reply('expired') end "

def add(value):
    for _ in range(20):
        if db("SET", "lock", value, "NX", "PX", 1000):
            break
        time.sleep(0.05)
    else:
        raise TimeoutError("locked")
    values = (db("GET", "values") or "") + " " + value
    if BUG:
        db("SET", "values", values)
    else:
        db("EVAL", HELD + "redis.call('set','values',ARGV[2])", 0, value, values)
    db("EVAL", HELD + "redis.call('del','lock')", 0, value)

serve(add=add, list=lambda: db("GET", "values"))
