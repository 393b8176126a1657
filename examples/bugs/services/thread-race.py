"""A set in a file.

Bug: two threads read, change and replace the file at once, so one undoes the other's write.
Fix: they share a lock.
"""
import posix
from service import BUG, Lock, load, save, serve

lock = Lock()

def append(value):
    save("values", load("values") + " " + value)

def add(value):
    if BUG:
        append(value)
    else:
        with lock:
            append(value)

def values():
    text = load("values")
    posix.sync()  # show only what is durable
    return text

serve(add=add, list=values)
