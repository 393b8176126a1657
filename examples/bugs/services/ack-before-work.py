"""A job queue in Redis, with one worker.

Bug: the worker acknowledges a job before it does it, so a crash in between loses the job.
Fix: acknowledge last.
"""
from service import BUG, ROLE, forever, insist, pool, serve, spawn

db = pool()

def work():
    job = db("LINDEX", "taken", 0) or db("BRPOPLPUSH", "jobs", "taken", 0.5)
    if not job:
        return
    if BUG:
        insist(db, "LREM", "taken", 0, job)
        insist(db, "SADD", "done", job)
    else:
        insist(db, "SADD", "done", job)
        insist(db, "LREM", "taken", 0, job)

if ROLE == "worker":
    spawn(forever, work)
serve(add=lambda v: db("LPUSH", "jobs", v), list=lambda: db("SMEMBERS", "done"))
