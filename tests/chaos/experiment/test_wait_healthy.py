"""A cluster is healthy again only once the kubelets have had time to report after an API outage."""

from __future__ import annotations

from functools import partial
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.experiment.experiment_run import NO_VICTIM, Injection
from evenkeel.chaos.experiment.measuring import probe_status
from evenkeel.chaos.experiment.steps import recovery
from evenkeel.chaos.faults.catalogue import fault
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, Sample
from evenkeel.chaos.result import Check
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import RestError

KINDS = {"api-write": "api-write", "app": "app"}


@pytest.fixture(autouse=True)
def start_at_100(manual_clock):
    manual_clock.time = 100.0


class FakeRun:
    """A fake experiment run. The API reports a health problem only during the interval `late`."""

    def __init__(self, late: tuple[float, float], failed: dict[str, float]) -> None:
        self.late = late
        self.failed = failed
        self.context = SimpleNamespace(health_problems=self._health_problems, terminating_pods=list, only_pods=False)
        self.prober: Any = SimpleNamespace(recording=self._recording, ended_early="")
        self.experiment = Experiment(fault="F-01", variant="kill", healthy_within_s=60.0)
        self.times = FaultTimes()
        self.is_ending_early = self.recovered = False
        self.tests_control_plane = False
        self.fault = fault("F-01")
        self.victim = NO_VICTIM
        self.injection = Injection()
        self.checks: list[Check] = []
        self.problems: list[str] = []

    def _health_problems(self) -> list[str]:
        return ["reported late"] if self.late[0] <= clock.now() < self.late[1] else []

    def _recording(self) -> ProbeRecording:
        probes = [Probe(name=name, kind=kind, url="") for name, kind in KINDS.items()]
        return ProbeRecording(
            probes=probes, samples={name: [*self._failed(name), *self._succeeded()] for name in KINDS}
        )

    def _failed(self, name: str) -> list[Sample]:
        at = self.failed.get(name)
        return [] if at is None else [Sample.of("probe", 0, at, at, at, ProbeOutcome.TIMEOUT)]

    def _succeeded(self) -> list[Sample]:
        return [Sample.of("probe", n, clock.now(), clock.now(), clock.now(), ProbeOutcome.OK) for n in range(1, 10)]


def wait_healthy(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setattr("evenkeel.chaos.clients.access.is_lost", lambda context: False)
    clients = SimpleNamespace(run=run, prober=run.prober, probes=SimpleNamespace(pods=[]))
    unsteady, api_failed = partial(probe_status.unsteady, clients), partial(probe_status.last_api_failure, clients)
    return recovery.wait_healthy(run, unsteady, api_failed)


@pytest.mark.parametrize(
    ("failed", "healthy"),
    [
        ({"api-write": 99.0}, 108.0),  # kubelets may report delayed status until 110
        ({"app": 99.0}, 100.0),  # the API server was always available, so its status is current
        ({}, 100.0),
    ],
)
def test_health_status_is_trusted_only_after_kubelets_could_report(
    failed: dict[str, float], healthy: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = FakeRun(late=(105.0, 108.0), failed=failed)
    wait_healthy(run, monkeypatch)
    assert run.times.healthy == pytest.approx(healthy, abs=2 * recovery.POLL_S)


def test_a_stop_condition_ends_the_wait_for_shutdowns_while_the_api_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    run = FakeRun(late=(0.0, 0.0), failed={})

    def fail_and_stop() -> None:
        run.is_ending_early = True
        raise RestError("connection refused")

    run.context.terminating_pods = fail_and_stop
    monkeypatch.setattr("evenkeel.chaos.clients.access.is_lost", lambda context: False)
    recovery.wait_healthy(run)
    assert (run.is_ending_early, run.problems) == (True, [])


@pytest.mark.parametrize(
    ("ready", "failed", "is_healthy"),
    [
        (149.0, {"api-write": 152.0}, True),
        (159.5, {}, True),
        (162.0, {}, False),
        (149.0, {"api-write": 160.5}, False),
    ],
)
def test_only_the_recovery_counts_against_the_timeout_and_not_the_wait_that_confirms_it(
    ready: float, failed: dict[str, float], is_healthy: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = FakeRun(late=(0.0, ready), failed=failed)  # the timeout is at 160
    problem = wait_healthy(run, monkeypatch)
    assert (run.times.healthy <= 160, not problem) == (is_healthy, is_healthy)


def test_a_probe_that_falls_silent_after_a_failure_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    run = FakeRun(late=(0.0, 0.0), failed={"app": 101.0})
    monkeypatch.setattr(run, "_succeeded", list)
    assert wait_healthy(run, monkeypatch).endswith(": app")


@pytest.mark.parametrize(
    ("synced_after_s", "waited_s"), [(0.0, 0.0), (3.0, 3.0), (60.0, recovery.BUDGET_SYNC_TIMEOUT_S)]
)
def test_a_rollout_ends_once_the_disruption_budgets_can_be_computed_again(
    synced_after_s: float, waited_s: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = FakeRun(late=(0.0, 0.0), failed={})
    run.victim = Victim(kind="Deployment", namespace="shop", name="web")
    run.context.rest = None
    settled = clock.now() + run.experiment.settle_s

    def read_budgets(rest: None, namespace: str) -> list[PodDisruptionBudget]:
        reason = "SyncFailed" if clock.now() < settled + synced_after_s else "SufficientPods"
        status = {"conditions": [{"type": "DisruptionAllowed", "status": "False", "reason": reason}]}
        return [msgspec.convert({"metadata": {"name": "web"}, "spec": {}, "status": status}, PodDisruptionBudget)]

    monkeypatch.setattr(recovery, "read_budgets", read_budgets)
    assert not wait_healthy(run, monkeypatch)
    assert clock.now() - settled == pytest.approx(waited_s, abs=2 * recovery.POLL_S)
