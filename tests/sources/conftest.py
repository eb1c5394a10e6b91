from __future__ import annotations

import os
import subprocess
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from evenkeel.artifacts.renderers import PACKAGES
from tests.programs import conda_program


@pytest.fixture
def renderers(monkeypatch: pytest.MonkeyPatch, tmp_path_factory: pytest.TempPathFactory) -> None:
    """Put the real helm and kustomize on PATH, and start with empty chart caches. Mark the test `integration`."""
    directories = [str(Path(conda_program(name, package).path).parent) for name, package in PACKAGES.items()]
    monkeypatch.setenv("PATH", os.pathsep.join([*directories, os.environ["PATH"]]))
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path_factory.mktemp("cache")))
    monkeypatch.setenv("HELM_REPOSITORY_CACHE", str(tmp_path_factory.mktemp("helm-cache")))


@dataclass
class FileServer:
    """An HTTP server on loopback, with the paths that it was asked for."""

    directory: Path
    url: str
    requests: list[str]


@pytest.fixture
def file_server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FileServer]:
    """Serve a directory, and the Git repositories in it whose names end in `.git`."""
    directory = tmp_path_factory.mktemp("served")
    requests: list[str] = []

    class Handler(SimpleHTTPRequestHandler):
        def log_message(self, *_: Any, **__: Any) -> None:
            requests.append(self.path)

        def do_GET(self) -> None:
            return self.do_POST() if ".git/" in self.path else super().do_GET()

        def do_POST(self) -> None:
            path, _, query = self.path.partition("?")
            variables = {"GIT_PROJECT_ROOT": str(directory), "GIT_HTTP_EXPORT_ALL": "1", "PATH": os.environ["PATH"]}
            variables |= {"PATH_INFO": path, "QUERY_STRING": query, "REQUEST_METHOD": self.command}
            variables["CONTENT_TYPE"] = self.headers.get("Content-Type", "")
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            backend = subprocess.run(
                ["git", "http-backend"], env=variables, input=body, capture_output=True, check=False
            )
            self.wfile.write(b"HTTP/1.0 200 OK\r\n" + backend.stdout)

    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(directory))) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield FileServer(directory, f"http://127.0.0.1:{server.server_port}", requests)
        server.shutdown()
