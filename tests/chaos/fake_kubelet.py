"""A fake kubelet and DNS server, which run the shipped in-cluster prober as a local process.

The prober, its sockets and its log are real. The loopback interface stands in for the cluster network. On the
simulated clock, a `SimulatedPodProcess` stands in for the prober.
"""

from __future__ import annotations

import platform
import signal
import socket
import subprocess
import threading
from base64 import b64decode
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import TracebackType
from typing import Any
from urllib.parse import urlsplit

from evenkeel.chaos.clients.prober.inside import REQUESTS_FILE, RESOLV_CONF
from tests.chaos.fake_api import TEMPLATE, FakeApi
from tests.chaos.simulated_probes import SimulatedPodProcess
from tests.clocks import is_simulated

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), "")
API_CLUSTER_IP = "10.96.0.1"  # the cluster IP of the Service `kubernetes`
SERVICES = "/api/v1/namespaces/reference/services"
HEALTH_PROBE = {"httpGet": {"path": "/healthz", "port": "http"}}
CONTAINER = {"name": "web", "ports": [{"name": "http", "containerPort": 8080}], "readinessProbe": HEALTH_PROBE}
DNS_HEADER_BYTES = 12


class FakeDns:
    """A DNS server on 127.0.0.1 that serves `records`, and NXDOMAIN for other names."""

    def __init__(self, records: Mapping[str, str]) -> None:
        self.records = dict(records)
        self.silent = False
        self.mismatches_question = False  # if set, responses do not match the query
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind(("127.0.0.1", 0))

    def resolver(self, folder: Path) -> Path:
        """Write a resolv.conf like the kubelet's that points to this server, and return its path."""
        path = folder / "resolv.conf"
        port = self._socket.getsockname()[1]
        path.write_text(
            f"search evenkeel.svc.cluster.local svc.cluster.local cluster.local\nnameserver 127.0.0.1#{port}\n"
        )
        return path

    def _serve(self) -> None:
        while True:
            query, client = self._socket.recvfrom(512)
            if not query:
                return
            if not self.silent:
                self._socket.sendto(self._respond(query), client)

    def _respond(self, query: bytes) -> bytes:
        labels = []
        offset = DNS_HEADER_BYTES
        while size := query[offset]:
            labels.append(query[offset + 1 : offset + 1 + size].decode())
            offset += 1 + size
        question = query[DNS_HEADER_BYTES : offset + 5]
        address = self.records.get(".".join(labels).removesuffix(".cluster.local"))
        if self.mismatches_question:
            question = question.replace(b"svc", b"SVC")
        head = (
            query[:2]
            + (b"\x81\x80" if address else b"\x81\x83")
            + b"\0\1"
            + (b"\0\1" if address else b"\0\0")
            + b"\0" * 4
        )
        record = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + socket.inet_aton(address) if address else b""
        return head + question + record

    def __enter__(self) -> FakeDns:
        threading.Thread(target=self._serve, daemon=True).start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._socket.sendto(b"", self._socket.getsockname())


class FakeKubelet:
    """Starts pods whose program is in a ConfigMap, and serves their logs. `objects` is the fake API server's store."""

    def __init__(self, objects: dict[str, dict[str, Any]], folder: Path, dns: FakeDns) -> None:
        self._objects = objects
        self._folder = folder
        self._dns = dns
        self._resolver = dns.resolver(folder)
        self.processes: dict[str, subprocess.Popen[bytes] | SimulatedPodProcess] = {}
        self.started: list[dict[str, Any]] = []

    def start(self, pod: dict[str, Any]) -> None:
        name = pod["metadata"]["name"]
        program = self._folder / f"{name}.program"
        config = self._objects[f"/api/v1/namespaces/evenkeel/configmaps/{name}"]
        program.write_bytes(b64decode(config["binaryData"]["prober"]))
        program.chmod(0o555)
        arguments = [
            argument.replace("$(KUBERNETES_SERVICE_HOST)", API_CLUSTER_IP)
            for argument in pod["spec"]["containers"][0]["command"][1:]
        ]
        in_secret = "secret" in pod["spec"]["volumes"][1]
        secret = f"/api/v1/namespaces/evenkeel/secrets/{name}"
        files = self._objects[secret]["data"] if in_secret else config["binaryData"]
        requests = self._folder / f"{name}.requests"
        requests.write_bytes(b64decode(files["requests"]))
        arguments = [
            str({RESOLV_CONF: self._resolver, REQUESTS_FILE: requests}.get(argument, argument))
            for argument in arguments
        ]
        if is_simulated():
            self.processes[name] = SimulatedPodProcess(arguments, requests.read_bytes(), self._dns, self._folder / name)
        else:
            with (self._folder / name).open("wb") as log:
                self.processes[name] = subprocess.Popen([program, *arguments], stdout=log, stderr=log)
        pod["status"] = {"phase": "Running"}
        self.started.append(pod)

    def log(self, pod: str, lines: int) -> tuple[int, Any]:
        if pod not in self.processes:
            return 404, {"message": "not found"}
        return 200, "".join((self._folder / pod).read_text().splitlines(keepends=True)[-lines:])

    def kill(self, pod: str, reason: str = "OOMKilled") -> None:
        """Kill the pod's process, and mark its container as terminated for `reason`."""
        self.processes[pod].kill()
        self.processes[pod].wait()
        container_status = {"name": "main", "state": {"terminated": {"reason": reason, "exitCode": 137}}}
        manifest = next(started for started in self.started if started["metadata"]["name"] == pod)
        manifest["status"] = {"phase": "Failed", "containerStatuses": [container_status]}

    def signal(self, number: signal.Signals) -> None:
        for process in self.processes.values():
            process.send_signal(number)

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()


def create_service(api: FakeApi, name: str, **overrides: object) -> None:
    """Create a Service that selects the application and points to the fake API server."""
    port = urlsplit(api.url).port
    spec = {"selector": {"app": "web"}, "ports": [{"port": port, "targetPort": "http"}], "clusterIP": "127.0.0.1"}
    api.objects[f"{SERVICES}/{name}"] = {"metadata": {"name": name}, "spec": {**spec, **overrides}}


@contextmanager
def fake_nodes(api: FakeApi, folder: Path) -> Iterator[FakeKubelet]:
    """Let the fake nodes run probe pods, and give the application a Service."""
    api.template = TEMPLATE | {"spec": {"containers": [CONTAINER]}}
    create_service(api, "web")
    for node in api.list_objects("/api/v1/nodes"):
        node["status"] |= {
            "nodeInfo": {"architecture": ARCHITECTURE},
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "images": [{"names": ["web:1"]}, {"names": ["registry.k8s.io/pause:3.10"]}],
        }
    with FakeDns({"kubernetes.default.svc": API_CLUSTER_IP}) as dns:
        running = api.kubelet = FakeKubelet(api.objects, folder, dns)
        try:
            yield running
        finally:
            running.close()
