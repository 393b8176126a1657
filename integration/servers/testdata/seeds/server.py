# The fixed server of docs/servers.md. Unlike the services in examples/bugs, it imports many modules.
import os, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

log = open("values.txt", "a")
values = open("values.txt").read().split()

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        values.append(self.path[1:])
        print(values[-1], file=log, flush=True)
        os.fsync(log.fileno())
        self.do_GET()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(" ".join(values).encode())

HTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
