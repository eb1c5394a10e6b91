"""A fake server for the Prometheus query API that returns the results a test has configured."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit


class FakePrometheus:
    """The state of the fake server.

    `results` maps a query to its `result`. `queries` and `headers` record the (query, time) and the headers of each
    request. `status` and `body` override the response.
    """

    def __init__(self) -> None:
        self.results: dict[str, Any] = {}
        self.queries: list[tuple[str, str | None]] = []
        self.headers: list[dict[str, str]] = []
        self.status = 200
        self.body: bytes | None = None
        self.url = ""


@contextmanager
def serving() -> Iterator[FakePrometheus]:
    """Serve on the loopback interface until the block ends."""
    fake = FakePrometheus()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            query = parse_qs(urlsplit(self.path).query)
            expression = query.get("query", [""])[0]
            fake.queries.append((expression, query.get("time", [None])[0]))
            fake.headers.append(dict(self.headers))
            result = fake.results.get(expression, [])
            data = {"resultType": "vector", "result": result}
            body = fake.body if fake.body is not None else json.dumps({"data": data}).encode()
            self.send_response(fake.status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            """Do not log requests."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    fake.url = f"http://127.0.0.1:{server.server_address[1]}"
    try:
        yield fake
    finally:
        server.shutdown()
        server.server_close()
