"""A real Kafka on 127.0.0.1: one controller, and two brokers that follow each other over a line that can be cut."""

from __future__ import annotations

import os
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.cache import cache_root, directory, key
from tests.data.servers import Line, Server, free_ports

CLUSTER = "ZXZlbmtlZWwgdGVzdHMuLg"  # 16 bytes in base64
SILENT_MS = 2000  # then a broker is taken for dead


def jars() -> Path:
    """From Maven's repository, once."""
    if shutil.which("mvn") is None or shutil.which("java") is None:
        pytest.skip("Kafka comes from Maven's repository: install java and mvn")
    home = cache_root() / "kafka" / key([java.sums("kafka").read_bytes()])
    if not home.is_dir():
        with directory(home) as building:
            java.jars("kafka", building)
    return home


class Brokers:
    """`url` leads to both. Broker 1 reaches broker 2 directly, broker 2 reaches broker 1 over `line`."""

    def __init__(self, home: Path, ending: ExitStack) -> None:
        self._home, self._jars = home, jars()
        self._controller, *ports = free_ports(5)
        self._ports = dict(enumerate(ports[:2], 1))
        among = dict(enumerate(ports[2:], 1))  # for each other
        self.line = Line(among[1])
        ending.callback(self.line.close)
        self._write(0, "controller", f"CONTROLLER://127.0.0.1:{self._controller}")
        for number, port in self._ports.items():
            reached = self.line.port if number == 1 else among[2]
            self._write(
                number,
                "broker",
                f"PLAINTEXT://127.0.0.1:{port},AMONG://127.0.0.1:{among[number]}",
                **{
                    "advertised.listeners": f"PLAINTEXT://127.0.0.1:{port},AMONG://127.0.0.1:{reached}",
                    "inter.broker.listener.name": "AMONG",
                },
            )
        self.running = {}
        for number in (0, 1, 2):
            self.running[number] = self.start(number)
            ending.callback(lambda number=number: self.running[number].kill())

    @property
    def url(self) -> str:
        return "kafka://" + ",".join(f"127.0.0.1:{port}" for port in self._ports.values())

    def start(self, number: int) -> Server:
        port = self._ports.get(number, self._controller)
        return Server(self._java("kafka.Kafka", str(self._file(number))), dict(os.environ), self._home, port)

    def _file(self, number: int) -> Path:
        return self._home / f"{number}.properties"

    def _java(self, *arguments: str) -> list[str]:
        return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", f"{self._jars}/*", *arguments]

    def _write(self, number: int, role: str, listeners: str, **more: str) -> None:
        settings = {
            "node.id": number,
            "process.roles": role,
            "listeners": listeners,
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"0@127.0.0.1:{self._controller}",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,AMONG:PLAINTEXT",
            "log.dirs": self._home / f"data-{number}",
            "broker.heartbeat.interval.ms": SILENT_MS // 4,
            "broker.session.timeout.ms": SILENT_MS,
            "default.replication.factor": 2,
            "auto.create.topics.enable": "false",
            **more,
        }
        self._file(number).write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        made = ["kafka.tools.StorageTool", "format", "--cluster-id", CLUSTER, "--config", str(self._file(number))]
        subprocess.run(self._java(*made), check=True, capture_output=True)
