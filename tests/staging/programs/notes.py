"""A web server that stores each POST in the SQLite file $FILE, which it opens only for that.

With $LOGIN, a stranger's request for /api/orders gets status 200 and an error in JSON.
"""

import os
import signal
import sqlite3
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def query(statement: str, *values: bytes) -> list[tuple[int]]:
    with closing(sqlite3.connect(os.environ["FILE"])) as database, database:
        database.execute("create table if not exists notes (text)")
        return database.execute(statement, values).fetchall()


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass

    def answer(self, status: int, body: str = "") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_POST(self) -> None:
        query("insert into notes values (?)", self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(201)

    def do_GET(self) -> None:
        if self.path == "/count":
            self.answer(200, str(query("select count(*) from notes")[0][0]))
        elif self.path == "/api/orders" and "LOGIN" in os.environ and "Cookie" not in self.headers:
            self.answer(200, '{"ok": false, "error": "who is there?"}')
        else:
            self.answer(200, "v1")


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
