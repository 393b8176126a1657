"""A local copy of a set, which follows a channel in Redis.

Bug: after a reconnect, the server reloads the copy, but does not subscribe again.
Fix: subscribe on each connection.
"""
from service import BUG, Redis, forever, pool, serve, spawn

db = pool()
copy = None
subscribed = False
ADD = """
redis.call('sadd', 's', ARGV[1])
redis.call('publish', 'added', ARGV[1])
"""

def follow():
    global copy, subscribed
    redis = Redis()
    if not (BUG and subscribed):
        redis("SUBSCRIBE", "added")
        subscribed = True
    copy = set(db("SMEMBERS", "s"))
    while True:
        try:
            message = redis.reply()
        except TimeoutError:
            message = redis("PING")
        if message[0] == "message":
            copy.add(message[2])

def values():
    if copy is None:
        raise TimeoutError("loading")
    return list(copy)

spawn(forever, follow)
serve(add=lambda v: db("EVAL", ADD, 0, v), list=values)
