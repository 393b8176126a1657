"""Registers in Redis, with a local cache.

Bug: a slow reader fills the cache with a value that a writer has already invalidated.
Fix: a reader needs a lease to fill the cache, and each write revokes it.
"""
from service import BUG, Lock, pool, serve

db = pool()
lock = Lock()  # guards cache and leases
cache, leases = {}, {}

def read(key):
    with lock:
        if key in cache:
            return cache[key]
        lease = leases[key] = object()
    value = db("GET", key)
    with lock:
        if leases.pop(key, None) is lease or BUG:
            cache[key] = value
        else:
            cache.pop(key, None)
    return value

def write(key, value):
    try:
        db("SET", key, value)
    finally:
        with lock:
            cache.pop(key, None)
            leases.pop(key, None)

serve(read=read, write=write)
