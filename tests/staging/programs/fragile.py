"""A web server whose variables give it one defect each.

POOL_SIZE   a setting on which it crashes unless it is a number, $LAZY seconds after its start
DB_PASSWORD a password without which it is Ready, but gives its users 500, or else 200 with $ERROR_PAGE
WARMUP      the seconds after its start in which it is Ready, but gives its users 503
LOGIN       the kind of login page that strangers get with status 200
RATE        the requests a second that each client may send after a burst of 60
"""

import os
import signal
import threading
import time
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

STARTED = time.monotonic()
BURST = 60
PAGES = {
    "form": b'<html><form method="post" action="/session"><input name="user"><input type="password"></form></html>',
    "sso": b'<html><h1>Sign in to Shop</h1><a href="/oauth2/start">Sign in with your company account</a></html>',
}
buckets: dict[str, tuple[float, float]] = {}
lock = threading.Lock()


def read_settings() -> None:
    try:
        int(os.environ.get("POOL_SIZE", "1"))
    except ValueError:
        traceback.print_exc()
        os._exit(1)


def is_limited(client: str) -> bool:
    with lock:
        now = time.monotonic()
        tokens, then = buckets.get(client, (BURST, now))
        tokens = min(BURST, tokens + (now - then) * float(os.environ["RATE"]))
        buckets[client] = (tokens - (tokens >= 1), now)
        return tokens < 1


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"", kind: str = "text/plain") -> None:
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "1")
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        if self.path == "/healthz":
            self.answer(200)
        elif "LOGIN" in os.environ and self.path != "/":
            self.answer(404)
        elif "RATE" in os.environ and is_limited(self.client_address[0]):
            self.answer(429, b"Too Many Requests")
        elif "LOGIN" in os.environ and "Cookie" not in self.headers:
            self.answer(200, PAGES[os.environ["LOGIN"]], "text/html")
        elif os.environ.get("DB_PASSWORD", "old") != "old":
            self.answer(200 if "ERROR_PAGE" in os.environ else 500, os.environ.get("ERROR_PAGE", "").encode())
        elif time.monotonic() - STARTED < float(os.environ.get("WARMUP", "0")):
            self.answer(503)
        else:
            self.answer(200, b"v1")


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        pass


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
threading.Timer(float(os.environ.get("LAZY", "0")), read_settings).start()
Server(("", 8080), Handler).serve_forever()
