"""A fake API server, and handlers that send malicious or broken responses."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count
from pathlib import Path
from threading import Thread
from typing import Any

import yaml

VERSION = {"gitVersion": "v1.36.0", "major": "1", "minor": "36"}
PAGE_NUMBERS = count()


def endless(handler: BaseHTTPRequestHandler) -> None:
    """Send a page that always has a continue token."""
    number = next(PAGE_NUMBERS)
    item = {"metadata": {"name": f"pod-{number}", "namespace": "shop", "uid": str(number)}}
    send_json(handler, {"metadata": {"continue": f"more-{number}"}, "items": [item]})


def slow(handler: BaseHTTPRequestHandler) -> None:
    """Send one byte every 0.1 s, so that no read times out."""
    handler.send_response(200)
    handler.send_header("Content-Length", "1000000")
    handler.end_headers()
    for _ in range(1_000_000):
        handler.wfile.write(b" ")
        time.sleep(0.1)


def long(handler: BaseHTTPRequestHandler) -> None:
    """Send a body that never ends."""
    handler.send_response(200)
    handler.end_headers()
    while True:
        handler.wfile.write(b" " * 2**20)


def deep(handler: BaseHTTPRequestHandler) -> None:
    """Send JSON with 500,000 nested arrays."""
    send_body(handler, b'{"items": [{"metadata": {"name": "a"}, "spec": ' + b"[" * 500_000 + b"]" * 500_000 + b"}]}")


def garbage(handler: BaseHTTPRequestHandler) -> None:
    send_body(handler, b"<html>Welcome</html>")


def send_json(handler: BaseHTTPRequestHandler, content: Any, status: int = 200) -> None:
    send_body(handler, json.dumps(content).encode(), status)


def send_body(handler: BaseHTTPRequestHandler, body: bytes, status: int = 200) -> None:
    handler.send_response(status)
    handler.send_header("Content-Length", str(len(body)))
    handler.end_headers()
    handler.wfile.write(body)


@contextmanager
def serving(folder: Path, handlers: dict[str, Callable[[BaseHTTPRequestHandler], None]]) -> Iterator[Path]:
    """Start a server and yield the path of its kubeconfig.

    `handlers` maps path suffixes to handlers. Other resources are served as empty lists.
    """

    class Handler(BaseHTTPRequestHandler):
        wbufsize = 1 << 16

        def do_GET(self) -> None:
            path = self.path.partition("?")[0]
            respond = next((handlers[suffix] for suffix in handlers if path.endswith(suffix)), None)
            try:
                if respond is not None:
                    respond(self)
                elif path == "/apis":  # without discovery, the client requests every kind
                    self.send_error(404)
                else:
                    send_json(self, VERSION if path == "/version" else {"items": []})
            except OSError:
                pass  # the client disconnected

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.daemon_threads = True
    Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    file = folder / "kubeconfig"
    content = {
        "current-context": "here",
        "contexts": [{"name": "here", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
        "users": [{"name": "u", "user": {}}],
    }
    file.write_text(yaml.safe_dump(content))
    yield file
    server.shutdown()
    server.server_close()
