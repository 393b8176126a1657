"""Registers in Redis, behind two servers.

Bug: compare-and-set is a GET and a SET, and another write can come between them.
Fix: one atomic script does both.
"""
from service import BUG, pool, serve

db = pool()
CAS = """
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('set', KEYS[1], ARGV[2])
return 1
"""

def cas(key, old, new):
    if not BUG:
        return db("EVAL", CAS, 1, key, old, new)
    if db("GET", key) != old:
        return 0
    db("SET", key, new)
    return 1

serve(read=lambda k: db("GET", k), write=lambda k, v: db("SET", k, v), cas=cas)
