"""A server on loopback whose paths a test can break one by one, and ordinary locustfiles for it."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

LOCUSTFILE = """
from locust import FastHttpUser, HttpUser, constant, task

class Customer({base}):
    wait_time = constant(0.1)

    def on_start(self):
        self.client.get("/login?password=secret-word")

    @task
    def buy(self):
        self.client.get("/products/12345?token=secret-word")
        self.client.get("/pay", name="checkout")
"""


class Shop(ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.requests = 0
        self.failing = "none"  # a prefix of the paths that return 503
        self.hangs: list[str] = []  # each entry makes one request for that path hang
        self.drops: list[str] = []  # each entry closes the connection of one request for that path
        self.closing = threading.Event()


class _Handler(BaseHTTPRequestHandler):
    server: Shop

    def do_GET(self) -> None:
        self.server.requests += 1
        with suppress(ValueError):
            self.server.hangs.remove(self.path)
            self.server.closing.wait()
        with suppress(ValueError):
            self.server.drops.remove(self.path)
            return
        with suppress(OSError):
            self.send_response(503 if self.path.startswith(self.server.failing) else 200)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def serving() -> Iterator[Shop]:
    with Shop() as shop:
        threading.Thread(target=shop.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield shop
        finally:
            shop.closing.set()
            shop.shutdown()


def write_locustfile(directory: Path, text: str = LOCUSTFILE, base: str = "HttpUser") -> str:
    path = directory / "theirs.py"
    path.write_text(text.replace("{base}", base))
    return str(path)
