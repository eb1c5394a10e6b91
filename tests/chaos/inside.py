"""What runs the pods of clients in tests: the program that is shipped, as a process of this machine.

Real are the program, its sockets and its log; the cluster's network is this machine's own, and its DNS is `Names`.
"""

from __future__ import annotations

import os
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

from evenkeel.prober.inside import REQUESTS, RESOLVER
from tests.chaos.fake_api import TEMPLATE, FakeApi

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), "")
API = "10.96.0.1"  # of the Service `kubernetes`
SERVICES = "/api/v1/namespaces/reference/services"
PROBED = {"httpGet": {"path": "/healthz", "port": "http"}}
CONTAINER = {"name": "web", "ports": [{"name": "http", "containerPort": 8080}], "readinessProbe": PROBED}
HEADER = 12


class Names:
    """A DNS server on 127.0.0.1 that knows what it is told. Names that have no address do not exist."""

    def __init__(self, known: Mapping[str, str]) -> None:
        self.known = dict(known)
        self.silent = False
        self.confused = False  # answers another question
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind(("127.0.0.1", 0))

    def resolver(self, folder: Path) -> Path:
        """A file such as kubelets write."""
        path = folder / "resolv.conf"
        port = self._socket.getsockname()[1]
        path.write_text(
            f"search evenkeel.svc.cluster.local svc.cluster.local cluster.local\nnameserver 127.0.0.1#{port}\n"
        )
        return path

    def _serve(self) -> None:
        while True:
            asked, client = self._socket.recvfrom(512)
            if not asked:
                return
            if not self.silent:
                self._socket.sendto(self._answer(asked), client)

    def _answer(self, asked: bytes) -> bytes:
        labels, at = [], HEADER
        while size := asked[at]:
            labels.append(asked[at + 1 : at + 1 + size].decode())
            at += 1 + size
        question = asked[HEADER : at + 5]
        address = self.known.get(".".join(labels).removesuffix(".cluster.local"))
        if self.confused:
            question = question.replace(b"svc", b"SVC")
        head = (
            asked[:2]
            + (b"\x81\x80" if address else b"\x81\x83")
            + b"\0\1"
            + (b"\0\1" if address else b"\0\0")
            + b"\0" * 4
        )
        found = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + socket.inet_aton(address) if address else b""
        return head + question + found

    def __enter__(self) -> Names:
        threading.Thread(target=self._serve, daemon=True).start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._socket.sendto(b"", self._socket.getsockname())


class Pods:
    """Starts pods whose program comes in a ConfigMap, and has their logs. `objects` are those of the simulated API."""

    def __init__(self, objects: dict[str, dict[str, Any]], folder: Path, names: Names) -> None:
        self._objects, self._folder, self._resolver = objects, folder, names.resolver(folder)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.started: list[dict[str, Any]] = []
        self.refuses = ""  # what an admission webhook says

    def start(self, pod: dict[str, Any]) -> None:
        name = pod["metadata"]["name"]
        program = self._folder / f"{name}.program"
        config = self._objects[f"/api/v1/namespaces/evenkeel/configmaps/{name}"]
        program.write_bytes(b64decode(config["binaryData"]["prober"]))
        program.chmod(0o555)
        words = [
            word.replace("$(KUBERNETES_SERVICE_HOST)", API) for word in pod["spec"]["containers"][0]["command"][1:]
        ]
        in_secret = "secret" in pod["spec"]["volumes"][1]
        secret = f"/api/v1/namespaces/evenkeel/secrets/{name}"
        files = self._objects[secret]["data"] if in_secret else config["binaryData"]
        requests = self._folder / f"{name}.requests"
        requests.write_bytes(b64decode(files["requests"]))
        words = [str({RESOLVER: self._resolver, REQUESTS: requests}.get(word, word)) for word in words]
        with (self._folder / name).open("wb") as log:
            self.processes[name] = subprocess.Popen([program, *words], stdout=log, stderr=log)
        pod["status"] = {"phase": "Running"}
        self.started.append(pod)

    def log(self, pod: str, lines: int) -> tuple[int, Any]:
        if pod not in self.processes:
            return 404, {"message": "not found"}
        return 200, "".join((self._folder / pod).read_text().splitlines(keepends=True)[-lines:])

    def kill(self, pod: str, reason: str = "OOMKilled") -> None:
        """End its program as the kernel does."""
        self.processes[pod].kill()
        self.processes[pod].wait()
        ended = {"name": "main", "state": {"terminated": {"reason": reason, "exitCode": 137}}}
        found = next(each for each in self.started if each["metadata"]["name"] == pod)
        found["status"] = {"phase": "Failed", "containerStatuses": [ended]}

    def signal(self, number: signal.Signals) -> None:
        for process in self.processes.values():
            os.kill(process.pid, number)

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()


def service(api: FakeApi, name: str, **others: object) -> None:
    """One in front of the application, whose every address is the simulated API's."""
    port = urlsplit(api.url).port
    spec = {"selector": {"app": "web"}, "ports": [{"port": port, "targetPort": "http"}], "clusterIP": "127.0.0.1"}
    api.objects[f"{SERVICES}/{name}"] = {"metadata": {"name": name}, "spec": {**spec, **others}}


@contextmanager
def nodes(api: FakeApi, folder: Path) -> Iterator[Pods]:
    """The simulated cluster's nodes run the pods of clients, and its application has a Service."""
    api.template = TEMPLATE | {"spec": {"containers": [CONTAINER]}}
    service(api, "web")
    for node in api.below("/api/v1/nodes"):
        node["status"] |= {
            "nodeInfo": {"architecture": ARCHITECTURE},
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "images": [{"names": ["web:1"]}, {"names": ["registry.k8s.io/pause:3.10"]}],
        }
    with Names({"kubernetes.default.svc": API}) as names:
        running = api.kubelet = Pods(api.objects, folder, names)
        try:
            yield running
        finally:
            running.close()
