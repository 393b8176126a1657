import asyncio, os, random, resource, subprocess, sys, tempfile, threading, time, uuid


async def echo():
    server = await asyncio.start_server(lambda _, w: w.write(os.urandom(4)), "127.0.0.1", 0)
    address = server.sockets[0].getsockname()
    reader, _ = await asyncio.open_connection(*address)
    print(address, await reader.read(4))


threads = [threading.Thread(target=print, args=(name,)) for name in "abc"]
for t in threads:
    t.start()
for t in threads:
    t.join()
asyncio.run(echo())
print(random.random(), uuid.uuid4(), set("abcdef"), object(), time.time(), time.process_time(), time.tzname)
print(sys.argv, sys.path, os.stat(__file__), resource.getrusage(resource.RUSAGE_SELF), tempfile.mkstemp())
print(subprocess.check_output("date"), "done")
