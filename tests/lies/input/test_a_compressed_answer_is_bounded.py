"""Answers are asked for compressed. One that unpacks to too much, or is damaged, makes its kind unreadable."""

from __future__ import annotations

import gzip
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from tests.lies.input import hostile_server as hostile
from tests.lies.input.bounded import run

LIST = b'{"items": [{"metadata": {"name": "a"}}]}'


def as_gzip(body: bytes) -> Callable[[BaseHTTPRequestHandler], None]:
    def answer(handler: BaseHTTPRequestHandler) -> None:
        handler.send_response(200 if handler.headers["Accept-Encoding"] == "gzip" else 406)
        handler.send_header("Content-Encoding", "gzip")
        handler.end_headers()
        handler.wfile.write(body)

    return answer


def test_only_a_whole_answer_within_the_limit_is_read(tmp_path: Path) -> None:
    answers = {
        "/api/v1/nodes": as_gzip(gzip.compress(LIST)),
        "/api/v1/pods": as_gzip(gzip.compress(LIST + b" " * 2**21)),
        "/api/v1/services": as_gzip(gzip.compress(LIST)[:-4]),
        "/api/v1/configmaps": as_gzip(LIST),
    }
    with hostile.serving(tmp_path, answers) as kubeconfig:
        done = run("snapshot", "save", tmp_path / "file", "--kubeconfig", kubeconfig, EVENKEEL_ANSWER_MIB="1")
    said = dict(line.removeprefix("not saved: ").split(": ", 1) for line in done.stderr.splitlines())
    assert ": 1 objects" in done.stdout
    assert said.keys() == {"Pod", "Service", "ConfigMap"}
    assert "unpacks to more than 1 MiB (the limit EVENKEEL_ANSWER_MIB" in said["Pod"]
    assert "was cut off" in said["Service"]
    assert "is not valid gzip" in said["ConfigMap"]
