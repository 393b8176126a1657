"""A set in a file.

Bug: the file is truncated and then written, so a crash in between loses all values.
Fix: write a new file, sync it, and rename it.
"""
import posix
from service import BUG, Lock, load, overwrite, save, serve

lock = Lock()
posix.sync()

def add(value):
    with lock:
        text = load("values") + " " + value
        if BUG:
            overwrite("values", text)
        else:
            save("values", text)

def values():
    with lock:
        return load("values")

serve(add=add, list=values)
