"""A web server that can't start without the Service `store`. /mode shows $MODE, and /call/HOST calls that host."""

import os
import signal
import socket
import time
import urllib.request
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

resolve = cache(socket.gethostbyname)


def reaches(target: str) -> bool:
    host, _, port = target.partition(":")
    try:
        urllib.request.urlopen(f"http://{resolve(host)}:{port or 80}/", timeout=1.5).close()
    except OSError:
        return False
    return True


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        target = self.path.partition("/call/")[2]
        body = str(reaches(target)) if target else os.environ["MODE"]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
while not reaches("store"):
    time.sleep(0.3)
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
