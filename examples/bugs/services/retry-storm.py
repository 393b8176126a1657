"""A store that can serve 40 requests a second, behind a gateway that tries each five times.

Bug: the store also serves requests whose caller has left. After a short pause, retries turn 20
requests a second into 100, and the backlog never ends.
Fix: drop those requests.
"""
import _queue, posix, select, time
from service import BUG, ROLE, dial, forever, listen, load, save, serve, spawn

queue = _queue.SimpleQueue()

def forward(request):
    for _ in range(5):
        try:
            conn = dial("store", 9000, 0.25)
            conn.say(request)
            return conn.until()
        except OSError:
            conn = None  # closes the connection
    raise TimeoutError("store")

def work():
    conn, value = queue.get()
    if not BUG and select.select([conn.sock], [], [], 0)[0]:
        return  # the caller has left
    time.sleep(0.025)  # stands for the work, because computing takes no simulated time
    values = load("values").split()
    if value and value not in values:
        save("values", " ".join(values + [value]))
    try:
        conn.say(" ".join(values))
    except OSError:
        pass

if ROLE == "store":
    posix.sync()
    spawn(forever, work)
    spawn(listen, 9000, lambda conn: queue.put((conn, conn.until())))
serve(add=forward, list=lambda: forward(""))
