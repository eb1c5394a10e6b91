"""A real Kafka on 127.0.0.1: one controller, and two brokers whose replication link can be cut."""

from __future__ import annotations

import os
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from evenkeel.artifacts.cache import atomic_directory, cache_root, key
from evenkeel.base.ports import free_ports
from evenkeel.lab.artifacts import java
from tests.chaos.clients.data.servers import Link, Server

CLUSTER = "ZXZlbmtlZWwgdGVzdHMuLg"  # 16 bytes in base64
SESSION_TIMEOUT_MS = 2000  # after which the controller considers a broker dead


def jars() -> Path:
    """Return the directory of Kafka's jars, downloading them from the Maven repository on first use."""
    if shutil.which("mvn") is None or shutil.which("java") is None:
        pytest.skip("Kafka comes from Maven's repository: install java and mvn")
    home = cache_root() / "kafka" / key([java.checksum_file("kafka").read_bytes()])
    if not home.is_dir():
        with atomic_directory(home) as building:
            java.download_jars("kafka", building)
    return home


class Brokers:
    """Two brokers, both in `url`. Broker 1 reaches broker 2 directly, and broker 2 reaches broker 1 over `link`."""

    def __init__(self, home: Path, cleanup: ExitStack) -> None:
        self._home = home
        self._jars = jars()
        self._controller, *ports = free_ports(5)
        self._ports = dict(enumerate(ports[:2], 1))
        internal_ports = dict(enumerate(ports[2:], 1))
        self.link = Link(internal_ports[1])
        cleanup.callback(self.link.close)
        self._configure(0, "controller", f"CONTROLLER://127.0.0.1:{self._controller}")
        for node_id, port in self._ports.items():
            advertised_port = self.link.port if node_id == 1 else internal_ports[2]
            self._configure(
                node_id,
                "broker",
                f"PLAINTEXT://127.0.0.1:{port},INTERNAL://127.0.0.1:{internal_ports[node_id]}",
                **{
                    "advertised.listeners": f"PLAINTEXT://127.0.0.1:{port},INTERNAL://127.0.0.1:{advertised_port}",
                    "inter.broker.listener.name": "INTERNAL",
                },
            )
        self.running = {}
        for node_id in (0, 1, 2):
            self.running[node_id] = self.start(node_id)
            cleanup.callback(lambda node_id=node_id: self.running[node_id].kill())

    @property
    def url(self) -> str:
        return "kafka://" + ",".join(f"127.0.0.1:{port}" for port in self._ports.values())

    def start(self, node_id: int) -> Server:
        port = self._ports.get(node_id, self._controller)
        return Server(self._java("kafka.Kafka", str(self._file(node_id))), dict(os.environ), self._home, port)

    def _file(self, node_id: int) -> Path:
        return self._home / f"{node_id}.properties"

    def _java(self, *arguments: str) -> list[str]:
        return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", f"{self._jars}/*", *arguments]

    def _configure(self, node_id: int, role: str, listeners: str, **overrides: str) -> None:
        settings = {
            "node.id": node_id,
            "process.roles": role,
            "listeners": listeners,
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"0@127.0.0.1:{self._controller}",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT",
            "log.dirs": self._home / f"data-{node_id}",
            "broker.heartbeat.interval.ms": SESSION_TIMEOUT_MS // 4,
            "broker.session.timeout.ms": SESSION_TIMEOUT_MS,
            "default.replication.factor": 2,
            "auto.create.topics.enable": "false",
            **overrides,
        }
        self._file(node_id).write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        format_command = [
            "kafka.tools.StorageTool",
            "format",
            "--cluster-id",
            CLUSTER,
            "--config",
            str(self._file(node_id)),
        ]
        subprocess.run(self._java(*format_command), check=True, capture_output=True)
