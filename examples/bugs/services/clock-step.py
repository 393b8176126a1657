"""Registers in files, where the highest version wins.

Bug: versions come from the wall clock, so writes are ignored after the clock steps back.
Fix: a version is always higher than the last one.
"""
import posix, time
from service import BUG, Lock, load, save, serve

lock = Lock()
posix.sync()

def write(key, value):
    with lock:
        last = int(load(key).partition(" ")[0] or 0)
        version = time.time_ns() if BUG else max(time.time_ns(), last + 1)
        if version > last:
            save(key, f"{version} {value}")

def read(key):
    with lock:
        return load(key).partition(" ")[2]

serve(read=read, write=write)
