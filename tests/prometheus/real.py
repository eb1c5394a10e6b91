"""A real Prometheus on loopback, and a real API server whose service proxy leads to it."""

from __future__ import annotations

import json
import select
import socket
import socketserver
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from evenkeel.base.ports import free_port
from evenkeel.base.timing.waiting import attempts
from tests import apiserver
from tests.programs import Program, program

SERVICE_PROXY = "/api/v1/namespaces/default/services/prometheus:web/proxy"
POD_IP = "192.0.2.10"  # never contacted: the API server refuses loopback endpoints, so it is given a tunnel
OBJECTS = f"""
apiVersion: v1
kind: Service
metadata: {{name: prometheus, labels: {{app: prometheus}}}}
spec: {{ports: [{{name: web, port: 9090}}]}}
---
apiVersion: v1
kind: Pod
metadata: {{name: prometheus}}
spec: {{containers: [{{name: prometheus, image: prometheus}}]}}
---
apiVersion: v1
kind: Endpoints
metadata: {{name: prometheus}}
subsets:
- addresses: [{{ip: {POD_IP}, targetRef: {{kind: Pod, namespace: default, name: prometheus}}}}]
  ports: [{{name: web, port: 9090}}]
"""


@contextmanager
def prometheus(
    home: Path, config: dict[str, Any], web: dict[str, Any] | None = None, binary: Program | None = None
) -> Iterator[int]:
    """Run Prometheus with these configurations, and yield its port."""
    binary = binary or program(["prometheus"], "prometheus", "usr/bin/prometheus")
    (home / "prometheus.yml").write_text(json.dumps(config))
    (home / "web.yml").write_text(json.dumps(web or {}))
    port = free_port()
    files = ["--config.file=prometheus.yml", "--web.config.file=web.yml", "--storage.tsdb.path=data"]
    command, log = [binary.path, f"--web.listen-address=127.0.0.1:{port}", *files], home / "log"
    with (
        log.open("wb") as output,
        subprocess.Popen(command, cwd=home, env=binary.environment, stderr=output) as process,
    ):
        try:
            assert any("Server is ready" in log.read_text() for _ in attempts(60, 0.05)), log.read_text()
            yield port
        finally:
            process.kill()


@contextmanager
def behind_api_server(port: int) -> Iterator[tuple[apiserver.ApiServer, bytearray]]:
    """Yield an API server whose `SERVICE_PROXY` leads to a local port, and the bytes that it has sent there."""
    forwarded = bytearray()

    class Tunnel(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while self.rfile.readline().strip():  # the CONNECT request
                pass
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            with socket.create_connection(("127.0.0.1", port)) as upstream, suppress(OSError):
                peers = {upstream: self.connection, self.connection: upstream}
                while True:
                    source = select.select(list(peers), [], [])[0][0]
                    if not (data := source.recv(65536)):
                        return
                    if source is self.connection:
                        forwarded.extend(data)
                    peers[source].sendall(data)

    with tempfile.TemporaryDirectory() as home, socketserver.ThreadingUnixStreamServer(f"{home}/s", Tunnel) as tunnel:
        connection = {"proxyProtocol": "HTTPConnect", "transport": {"uds": {"udsName": f"{home}/s"}}}
        egress = {
            "apiVersion": "apiserver.k8s.io/v1beta1",
            "kind": "EgressSelectorConfiguration",
            "egressSelections": [{"name": "cluster", "connection": connection}],
        }
        Path(home, "egress.json").write_text(json.dumps(egress))
        threading.Thread(target=tunnel.serve_forever, args=(0.05,), daemon=True).start()
        try:
            with apiserver.running(f"--egress-selector-config-file={home}/egress.json") as server:
                server.apply(OBJECTS)
                status = json.dumps({"status": {"podIP": POD_IP, "podIPs": [{"ip": POD_IP}]}})
                server.kubectl("patch", "pod", "prometheus", "--subresource=status", "-p", status)
                yield server, forwarded
        finally:
            tunnel.shutdown()
