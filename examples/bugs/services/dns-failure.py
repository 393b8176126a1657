"""A job queue in Redis, with one worker.

Bug: the worker resolves the database's name outside its try block, so one failed lookup ends its
thread.
Fix: resolve the name inside the block.
"""
import time
from service import BUG, ROLE, Redis, pool, resolve, serve, spawn

db = pool()

def work():
    while True:
        host = resolve("db") if BUG else "db"
        try:
            redis = Redis(host)
            while True:
                job = redis("LINDEX", "taken", 0) or redis("BRPOPLPUSH", "jobs", "taken", 0.5)
                if job:
                    redis("SADD", "done", job)
                    redis("LREM", "taken", 0, job)
        except OSError:
            time.sleep(0.2)

if ROLE == "worker":
    spawn(work)
serve(add=lambda v: db("LPUSH", "jobs", v), list=lambda: db("SMEMBERS", "done"))
