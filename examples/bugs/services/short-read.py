"""Documents of 4 kB in Redis, whose last field is a register's value.

Bug: one recv is taken for a whole reply, although TCP can deliver it in pieces.
Fix: read to the end of the reply.
"""
from service import BUG, Redis, pool, serve

db = pool()

def read(key):
    redis = Redis()
    redis.send("GET", key)
    if BUG:
        document = redis.conn.sock.recv(65536).decode()
        if document[:1] != "$":
            raise ConnectionError("no reply")
    else:
        document = redis.reply() or ""
    return document.partition("value=")[2].strip()

serve(read=read, write=lambda k, v: db("SET", k, "x" * 4000 + " value=" + v))
