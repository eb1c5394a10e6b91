"""A web server whose $MODE says how it treats strangers. It calls $API_URL twice a second, if that is set.

In the modes `login`, `mtls` and `two-ports`, it gives its real users 503 for a while after its start.
"""

import os
import signal
import threading
import time
import urllib.request
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE = os.environ["MODE"]
WARM_AT = time.monotonic() + (12 if MODE in ("login", "mtls", "two-ports") else 0)
PORT, MANAGEMENT_PORT = 8080, 9090


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        if status == 302:
            self.send_header("Location", "/login")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        is_stranger = "Authorization" not in self.headers
        if self.connection.getsockname()[1] == MANAGEMENT_PORT:
            self.answer(200)
        elif MODE == "host" and self.headers["Host"] != "shop.example":
            self.answer(400)
        elif MODE == "mtls" and is_stranger:
            self.close_connection = True
        elif self.path == "/healthz":
            self.answer(200)
        elif MODE == "login" and is_stranger:
            self.answer(302)
        elif MODE == "sso" and is_stranger:
            self.answer(200, b"<meta http-equiv=refresh content='0;url=/login'>")
        elif MODE == "form" and is_stranger:
            self.answer(200 if self.path == "/" else 404, b"<p>Welcome</p>" * 2000 + b'<input type="password">')
        else:
            self.answer(503 if time.monotonic() < WARM_AT else 200)


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        pass


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
for port in (PORT, MANAGEMENT_PORT):
    threading.Thread(target=Server(("", port), Handler).serve_forever, daemon=True).start()
while True:
    time.sleep(0.5)
    if "API_URL" in os.environ:
        with suppress(OSError):
            urllib.request.urlopen(os.environ["API_URL"], timeout=1).close()
