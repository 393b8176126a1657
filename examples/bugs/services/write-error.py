"""A store with a log on disk, behind a gateway.

Bug: the store ignores a failed write, and acknowledges a value that is only in memory.
Fix: fail the request.
"""
import store
from service import BUG, ROLE

def write(log, record, offset):
    try:
        store.write_record(log, record, offset)
    except OSError:
        if not BUG:
            raise

if ROLE == "store":
    store.run(write=write)
else:
    store.gateway()
