"""A set in Redis.

Bug: the name of the database is resolved only once, so the server loses it when it moves.
Fix: resolve the name for each connection.
"""
from service import BUG, Redis, resolve, serve, take

idle, address = [], None

def connect():
    global address
    if not (BUG and address):
        address = resolve("db")
    return Redis(address)

def db(*args):
    redis = take(idle, connect)
    answer = redis(*args)
    idle.append(redis)
    return answer

serve(add=lambda v: db("SADD", "s", v), list=lambda: db("SMEMBERS", "s"))
