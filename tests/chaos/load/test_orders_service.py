"""The real orders service is killed repeatedly while clients retry. Only the API server that stores orders is fake."""

from __future__ import annotations

import itertools
import json
import os
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from evenkeel.base.ports import free_port
from evenkeel.chaos.faults.control_plane.certificates import self_signed
from evenkeel.chaos.load import manifests, operations
from evenkeel.chaos.load.scenarios import retries
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic

pytestmark = pytest.mark.integration


class Store(ThreadingHTTPServer):
    """A fake API server that creates an object once per `name`, and every time for a `generateName`."""

    daemon_threads = True

    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), CreateHandler)
        for name, pem in zip(("ca.crt", "tls.key"), self_signed("here.svc"), strict=True):
            (folder / name).write_bytes(pem)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "ca.crt", folder / "tls.key")
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.orders: dict[str, str] = {}
        self.numbers = itertools.count()
        self.lock = threading.Lock()


class CreateHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Store

    def do_POST(self) -> None:
        resource = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        metadata = resource["metadata"]
        with self.server.lock:
            name = metadata.get("name") or f"{metadata['generateName']}{next(self.server.numbers)}"
            status = 409 if name in self.server.orders else 201
            if status == 201:
                self.server.orders[name] = resource["data"]["key"]
        data = json.dumps({"metadata": {"name": name}}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    (tmp_path / "token").write_text("nobody asks for it")
    (tmp_path / "namespace").write_text("here")
    server = Store(tmp_path)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()


def order_during_crashes(store: Store, folder: Path, mode: str) -> dict[str, float]:
    """Send orders while the service is killed and restarted three times. Return the counts of their outcomes."""
    port = free_port()
    environment = {
        **os.environ,
        "ACCOUNT": str(folder),
        "KUBERNETES_SERVICE_HOST": "127.0.0.1",
        "KUBERNETES_SERVICE_PORT": str(store.server_address[1]),
        "HABIT": mode,
        "PORT": str(port),
    }
    # The store's certificate is for an in-cluster name, so hostname verification is turned off.
    script = f"import sys; sys.path.insert(0, {str(manifests.APPLICATIONS_DIRECTORY)!r})\n"
    script += "import ssl, runpy; make = ssl.create_default_context\n"
    script += "def lax(**given):\n    made = make(**given); made.check_hostname = False; return made\n"
    program = str(manifests.APPLICATIONS_DIRECTORY / "orders" / "service.py")
    script += f"ssl.create_default_context = lax; runpy.run_path({program!r}, run_name='__main__')"

    def start() -> subprocess.Popen[bytes]:
        return subprocess.Popen([sys.executable, "-c", script], env=environment, stderr=subprocess.DEVNULL)

    traffic = LoadTraffic(
        user="orders",
        host=f"http://127.0.0.1:{port}",
        peak=20,
        per_user=2,
        hold=10,
        parameters={"ledger": str(folder / retries.LEDGER_FILE), "timeout": 2, "patience": 20},
    )
    service = start()
    locust = RunningTraffic(traffic)
    try:
        locust.wait_started()
        for _ in range(3):
            time.sleep(2)
            service.kill()
            service.wait()
            service = start()
        locust.wait()
    finally:
        locust.stop()
        service.kill()
        service.wait()
    return operations.count_outcomes(operations.read(folder / retries.LEDGER_FILE), list(store.orders.values()))


def test_idempotent_service_stores_every_order_once(store: Store, tmp_path: Path) -> None:
    outcomes = order_during_crashes(store, tmp_path, "idempotent")
    assert outcomes["acknowledged"] > 20
    assert outcomes["retried"] > 0
    assert (outcomes["lost"], outcomes["doubled"], outcomes["given-up"]) == (0, 0, 0)


def test_naive_service_duplicates_an_order_if_it_crashes_before_responding(store: Store, tmp_path: Path) -> None:
    outcomes = order_during_crashes(store, tmp_path, "naive")
    assert outcomes["retried"] > 0
    assert outcomes["doubled"]
    assert outcomes["lost"] == 0
