"""A planned fault is rolled back when only the clients are still broken, without waiting for its time limit."""

from __future__ import annotations

from math import inf
from types import SimpleNamespace

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.experiment.measuring import probe_status
from evenkeel.chaos.experiment.steps import recovery
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.history.fault_times import FaultTimes

pytestmark = pytest.mark.usefixtures("manual_clock")

MAX_S = 400.0


def observe(
    monkeypatch: pytest.MonkeyPatch,
    experiment: Experiment,
    cluster_s: float,
    clients_s: float,
    relapse_s: tuple[float, float] = (inf, inf),
    traffic=None,
) -> tuple[float, bool]:
    """Return how long the fault stays in place if the cluster and its clients recover after these seconds, and
    whether it counts as recovered. The probes fail again during the interval `relapse_s`."""
    checked = SimpleNamespace(check=lambda: None)
    run = SimpleNamespace(
        is_invalidated=False,
        experiment=experiment,
        times=FaultTimes(injection_finished=0.0),
        active_session=SimpleNamespace(guard=checked),
        monitor=checked,
        fault=SimpleNamespace(observers=()),
        recovered=False,
        cut_short=False,
        **dict.fromkeys(("context", "observed")),
    )
    monkeypatch.setattr("evenkeel.chaos.clients.access.is_lost", lambda _: False)
    monkeypatch.setattr(recovery, "refresh_evidence", lambda _: None)
    monkeypatch.setattr(recovery, "has_recovered", lambda *_: clock.now() >= cluster_s)
    monkeypatch.setattr(
        probe_status,
        "have_recovered",
        lambda _: clock.now() >= clients_s and not relapse_s[0] <= clock.now() < relapse_s[1],
    )
    clients = SimpleNamespace(run=run, prober=SimpleNamespace(ended_early=""), traffic=traffic)
    recovery.observe(run, probe_status.recovery_condition(clients), meanwhile=lambda: None)
    return clock.now(), run.recovered


@pytest.mark.parametrize(
    ("respond_within_s", "watch_outage_s", "cluster_s", "clients_s", "ends_s"),
    [
        pytest.param(30, 0, 20, inf, 50, id="broken clients"),
        pytest.param(30, 0, 20, 40, 40, id="slow clients"),
        pytest.param(30, 200, 20, inf, 200, id="a long outage was estimated"),
        pytest.param(30, 0, inf, inf, MAX_S, id="the cluster does not recover"),
        pytest.param(None, 0, 20, inf, MAX_S, id="not a planned fault"),
    ],
)
def test_failing_probes_are_observed_for_a_limited_time_after_the_cluster_has_recovered(
    monkeypatch: pytest.MonkeyPatch,
    respond_within_s: float | None,
    watch_outage_s: float,
    cluster_s: float,
    clients_s: float,
    ends_s: float,
) -> None:
    experiment = Experiment(
        fault="F-04",
        variant="worker",
        observe_s=(8, MAX_S),
        respond_within_s=respond_within_s,
        watch_outage_s=watch_outage_s,
    )
    seconds, recovered = observe(monkeypatch, experiment, cluster_s, clients_s)
    assert seconds == pytest.approx(ends_s, abs=3 * recovery.POLL_S)
    assert recovered == (clients_s < inf)


def test_the_users_traffic_is_watched_anew_after_the_probes_have_failed_again(monkeypatch: pytest.MonkeyPatch) -> None:
    experiment = Experiment(fault="F-04", variant="worker", observe_s=(8, MAX_S))
    traffic = SimpleNamespace(is_conclusive=lambda injected, recovered: clock.now() - recovered >= 10)
    seconds, _ = observe(monkeypatch, experiment, cluster_s=20, clients_s=20, relapse_s=(25, 40), traffic=traffic)
    assert seconds == pytest.approx(50, abs=3 * recovery.POLL_S)
