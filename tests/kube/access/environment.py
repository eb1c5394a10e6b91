"""What the access tests share: the running servers, an exec plugin, and a way to send probes."""

from __future__ import annotations

import json
import math
import re
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.kube.client import Client
from tests.adversarial.secrets.authority import Authority
from tests.apiserver import ApiServer

VERSION = "client.authentication.k8s.io/v1"


@dataclass(frozen=True)
class AccessEnvironment:
    server: ApiServer
    folder: Path
    authority: Authority  # of client certificates
    robot: str  # the token of a ServiceAccount without roles
    proxies: dict[str, str]

    def identity(self, pod: str) -> dict[str, Any]:
        """Return as whom the server handled a request for this pod of namespace `traced`, by its audit log."""
        for _ in attempts(30, 0.02):
            *lines, _ = (self.folder / "audit.log").read_text().split("\n")
            for event in (json.loads(line) for line in lines if f"/pods/{pod}" in line):
                if event["stage"] == "ResponseComplete":
                    return dict(event.get("impersonatedUser") or event["user"])
        raise AssertionError(f"no request for {pod} reached the server")

    def tunnels(self) -> int:
        """Return how many tunnels the proxies have logged."""
        return len(re.findall("Established connection|connected to", (self.folder / "proxies.log").read_text()))


class Plugin:
    """An exec plugin that prints what the test last issued, and records its runs."""

    def __init__(self, folder: Path) -> None:
        self.output = folder / "credential.json"
        self._log = folder / "runs"
        script = folder / "plugin"
        script.write_text(f'#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> {self._log}\nexec cat {self.output}\n')
        script.chmod(0o755)
        self.config = {"apiVersion": VERSION, "command": str(script), "interactiveMode": "Never"}

    def issue(self, token: str = "", pair: tuple[bytes, bytes] | None = None, expires: float = math.inf) -> None:
        new = self.output.with_suffix(".new")
        new.write_text(exec_credential(token, pair, expires))
        new.replace(self.output)

    @property
    def runs(self) -> list[Any]:
        """The input of each run."""
        return [json.loads(line) for line in self._log.read_text().splitlines() if line]


def exec_credential(token: str = "", pair: tuple[bytes, bytes] | None = None, expires: float = math.inf) -> str:
    status = {"token": token}
    if pair:
        status |= {"clientCertificateData": pair[0].decode(), "clientKeyData": pair[1].decode()}
    if expires < math.inf:
        status["expirationTimestamp"] = datetime.fromtimestamp(expires, UTC).isoformat()
    return json.dumps({"apiVersion": VERSION, "kind": "ExecCredential", "status": status})


def prober(client: Client, path: str, folder: Path) -> Prober:
    probe = Probe(name="api", url=client.host + path, api=True, reuse=True, timeout_s=30, interval_s=0.1)
    return Prober(Config(probes=[probe], samples=str(folder / "samples"), api=client.endpoint()))


def wait_for(running: Prober, outcome: ProbeOutcome | None = None) -> set[ProbeOutcome]:
    """Wait until the latest probe that was sent has this outcome, or any. Return all outcomes so far."""
    for _ in attempts(30, 0.05):
        outcomes = [
            sample.outcome
            for sample in running.recording().samples["api"]
            if sample.outcome is not ProbeOutcome.SKIPPED
        ]
        if outcomes and outcome in (None, outcomes[-1]):
            return set(outcomes)
    raise AssertionError(f"{outcome!r} is not the last of {outcomes}")
