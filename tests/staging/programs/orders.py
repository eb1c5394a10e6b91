"""Takes orders by POST, at some cost in CPU, and stores each at $API_URL. Without that, it is the ledger."""

import os
import signal
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

LEDGER = os.environ.get("API_URL")
CPU_S = 0.008
orders: list[bytes] = []


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int) -> None:
        body = str(len(orders)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.answer(200)

    def do_POST(self) -> None:
        order = self.rfile.read(int(self.headers["Content-Length"]))
        if LEDGER:
            until = time.thread_time() + CPU_S
            while time.thread_time() < until:
                pass
            urllib.request.urlopen(LEDGER, order, timeout=2).close()
        else:
            orders.append(order)
        self.answer(201)


class Server(ThreadingHTTPServer):
    request_queue_size = 128


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
Server(("", 8080), Handler).serve_forever()
