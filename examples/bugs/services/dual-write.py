"""Orders that are stored in a database, and published on a bus.

Bug: a crash between the two writes leaves an order unpublished.
Fix: commit the order together with an entry in an outbox, which a relay publishes.
"""
import time
from service import BUG, forever, insist, pool, serve, spawn

db, bus = pool("db"), pool("bus")
COMMIT = """
redis.call('sadd', 'orders', ARGV[1])
redis.call('sadd', 'outbox', ARGV[1])
"""

def add(order):
    if BUG:
        insist(db, "SADD", "orders", order)
        insist(bus, "SADD", "orders", order)
    else:
        db("EVAL", COMMIT, 0, order)

def relay():
    orders = db("SMEMBERS", "outbox")
    if orders:
        bus("SADD", "orders", *orders)
        db("SREM", "outbox", *orders)
    time.sleep(0.5)

if not BUG:
    spawn(forever, relay)
serve(add=add, list=lambda: db("SMEMBERS", "orders"))
