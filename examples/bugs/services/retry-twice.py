"""A list of charges in Redis.

Bug: a charge is retried on a broken connection, although it may have been made.
Fix: the order is an idempotency key.
"""
from service import BUG, pool, serve

db = pool()
ONCE = "if redis.call('sadd','seen',ARGV[1])==1 then redis.call('rpush','charges',ARGV[1]) end"

def add(order):
    charge = ("RPUSH", "charges", order) if BUG else ("EVAL", ONCE, 0, order)
    try:
        db(*charge)
    except ConnectionError:
        db(*charge)

serve(add=add, list=lambda: db("LRANGE", "charges", 0, -1))
