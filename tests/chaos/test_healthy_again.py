"""When a cluster counts as healthy again: for a while, and not by what its API showed before kubelets could tell it."""

from __future__ import annotations

from functools import partial
from types import SimpleNamespace
from typing import cast

import pytest

from evenkeel.chaos.clients.client import Client
from evenkeel.chaos.experiment import Experiment
from evenkeel.chaos.experiment_run import NOBODY, ExperimentRun
from evenkeel.chaos.faults.catalogue import fault
from evenkeel.chaos.node_replacement import VictimNodes
from evenkeel.chaos.procedure import recovery
from evenkeel.chaos.result import Check
from evenkeel.prober.config import Target
from evenkeel.prober.sample import Outcome, Recording, Sample
from evenkeel.timing.waiting import attempts

KINDS = {"api-write": "api-write", "app": "app"}


class Healing:
    """A trial on a clock that only sleeping moves. Healthy but for a time that is told of late."""

    def __init__(self, late: tuple[float, float], failed: dict[str, float]) -> None:
        self.time, self.late, self.failed = 100.0, late, failed
        self.clock = SimpleNamespace(now=lambda: self.time)
        self.context = SimpleNamespace(troubles=self._troubles)
        self.probing = SimpleNamespace(recording=self._recording, ended_early="")
        self.experiment = Experiment(fault="F-01", target="kill", healthy_within_s=60.0)
        self.healthy: float | None = None
        self.clients: list[Client] = []
        self.fault, self.victim = fault("F-01"), NOBODY
        self.victim_nodes = VictimNodes()
        self.checks: list[Check] = []
        self.troubles: list[str] = []

    def sleep(self, seconds: float) -> None:
        self.time += seconds

    def _troubles(self) -> list[str]:
        return ["told of late"] if self.late[0] <= self.time < self.late[1] else []

    def _recording(self) -> Recording:
        targets = [Target(name=name, kind=kind, url="") for name, kind in KINDS.items()]
        return Recording(targets=targets, samples={name: [*self._failed(name), *self._good()] for name in KINDS})

    def _failed(self, name: str) -> list[Sample]:
        at = self.failed.get(name)
        return [] if at is None else [Sample(0, at, at, at, Outcome.TIMEOUT)]

    def _good(self) -> list[Sample]:
        return [Sample(n, self.time, self.time, self.time, Outcome.OK) for n in range(1, 10)]


@pytest.mark.parametrize(
    ("failed", "healthy"),
    [
        ({"api-write": 99.0}, 108.0),  # a kubelet may say what it could not say then until 110
        ({"app": 99.0}, 100.0),  # the API was there all the time: what it shows is true
        ({}, 100.0),
    ],
)
def test_what_the_api_shows_is_believed_once_all_have_told_it(
    failed: dict[str, float], healthy: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = Healing(late=(105.0, 108.0), failed=failed)
    monkeypatch.setattr("evenkeel.chaos.access.is_lost", lambda context: False)
    monkeypatch.setattr(recovery, "attempts", partial(attempts, clock=run.clock.now, sleep=run.sleep))
    recovery.wait_healthy(cast("ExperimentRun", run))
    assert run.healthy == pytest.approx(healthy, abs=2 * recovery.LOOK_S)
