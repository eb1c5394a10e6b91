"""A limit that was missed on a starved machine is retried once, and is never a pass. The counters are simulated."""

from __future__ import annotations

import itertools

import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import Bucket, Window
from evenkeel.chaos.checks import starvation
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import run, runner
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Result, Verdict
from evenkeel.kube.clusters.nodes.operations import NodeOperations
from evenkeel.kube.clusters.pressure import ENGINE_OVERHEAD, KERNEL_OVERHEAD, CpuUsage
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)


STARVED = starvation.Contention(other_work_cpu_fraction=0.5, cpu_wait_fraction=0.9)


def reading(at: float, *, cluster: float, other: float, waiting: float = 0.9) -> CpuUsage:
    """Return the counters of a machine with two CPUs, of which `cluster` and `other` were used since time 0."""
    return CpuUsage(
        sampled_at=at,
        cpu_count=2,
        waited_s=at * waiting,
        busy_s=at * (cluster + other),
        own_usage_s={"a": at * cluster},
    )


def share_machine(monkeypatch: pytest.MonkeyPatch, *, other: float) -> None:
    clock = itertools.count(0, 10)
    monkeypatch.setattr(NodeOperations, "cpu_usage", lambda _: reading(next(clock), cluster=2 - other, other=other))


def kills(api: FakeApi) -> int:
    return sum(change.startswith(f"DELETE {PODS}/") for change in api.changed)


@pytest.mark.parametrize(
    ("cluster", "other", "waiting", "starved"), [(1, 1, 0.9, True), (1.9, 0.1, 0.9, False), (0.2, 1, 0.05, False)]
)
def test_a_machine_is_starved_only_when_other_work_took_cpu_time_that_was_needed(
    cluster: float, other: float, waiting: float, starved: bool
) -> None:
    measured = starvation.contention([reading(at, cluster=cluster, other=other, waiting=waiting) for at in (10, 20)])
    assert measured is not None
    assert measured.starved == starved


@pytest.mark.parametrize(
    ("overhead", "other_share", "starved"),
    [(KERNEL_OVERHEAD, 0.05, False), (KERNEL_OVERHEAD, 0.12, True), (ENGINE_OVERHEAD, 0.12, False)],
    ids=["idle lab", "lab beside two busy processes", "idle kind"],
)
def test_the_overhead_of_the_cluster_is_not_other_work(overhead: float, other_share: float, starved: bool) -> None:
    readings = [reading(at, cluster=2 - 2 * other_share, other=2 * other_share) for at in (10, 20)]
    measured = starvation.contention([replace(usage, overhead_share=overhead) for usage in readings])
    assert measured is not None
    assert measured.starved == starved


@pytest.mark.parametrize(
    "waited_s",
    [{0: 0, 60: 6, 80: 25, 140: 31}, {0: 0, 60: 6, 70: 15, 80: 25, 140: 31}],
    ids=["in the first interval", "rising in the second"],
)
def test_the_idle_time_around_a_fault_does_not_hide_its_overload(waited_s: dict[int, int]) -> None:
    readings = [replace(reading(at, cluster=1, other=0), waited_s=seconds) for at, seconds in waited_s.items()]
    assert starvation.cpu_wait_since(readings, 61) == 0.95


@pytest.mark.parametrize(("outages", "cpu_wait"), [({10: 5, 110: 11}, 1.0), ({10: 11, 110: 11}, 0.75)])
def test_a_late_overload_explains_only_a_late_outage(outages: dict[int, int], cpu_wait: float) -> None:
    waited_s, clock = {0: 0, 100: 50, 200: 150}, WallClock()
    readings = [replace(reading(at, cluster=1, other=0), waited_s=seconds) for at, seconds in waited_s.items()]
    windows = [
        Window(start=clock.format_timestamp(at), end=clock.format_timestamp(at + seconds), duration_s=seconds)
        for at, seconds in outages.items()
    ]
    writes = RequestResult(name="api-write", verdict=FAIL, budget_s=10, outage_windows=windows)
    assert starvation.cpu_wait_of_fault(readings, 1, [writes], clock) == cpu_wait


def test_counter_reset_gives_no_measurement() -> None:
    readings = [reading(10, cluster=1, other=1), reading(20, cluster=1, other=1, waiting=0)]
    assert starvation.contention(readings) is None


def test_a_miss_on_a_starved_machine_is_retried_once_and_then_unknown(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    share_machine(monkeypatch, other=1)
    api.app_outage_s = 1.0
    result = runner.run("pod-kill", settings)
    assert (result.verdict, kills(api), result.repeated) == ("unknown", 2, True)
    assert "other work used 50% of the CPUs" in result.reason
    assert "first-attempt" in [check.name for check in result.checks]


def test_the_same_miss_fails_when_the_cluster_itself_uses_the_cpus(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    share_machine(monkeypatch, other=0)
    api.app_outage_s = 1.0
    assert (runner.run("pod-kill", settings).verdict, kills(api)) == ("fail", 1)


def test_a_cluster_that_never_recovers_fails_on_a_starved_machine(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    share_machine(monkeypatch, other=1)
    api.replaces_pods = False
    assert (runner.run("pod-kill", settings).verdict, kills(api)) == ("fail", 1)


@pytest.mark.parametrize(("verdict", "is_repeated"), [(UNKNOWN, True), (FAIL, False)])
def test_a_late_recovery_is_repeated_only_if_a_slow_poll_left_it_open(verdict: Verdict, is_repeated: bool) -> None:
    late = Check(name="replacement-ready", verdict=verdict, seconds=5.45, budget_s=5)
    shared = Check(name=starvation.SHARED_MACHINE_CHECK, verdict=PASS)
    assert bool(run._stall(ExperimentRecord(checks=(late, shared)))) == is_repeated


def test_starvation_explains_only_moderate_delays() -> None:
    result = Result(name="test", verdict=FAIL)
    result.checks = [
        Check(name="late", verdict=FAIL, seconds=7, budget_s=5),
        Check(name="far-too-late", verdict=FAIL, seconds=50, budget_s=5),
        Check(name="never", verdict=FAIL, budget_s=5),
        Check(name="acknowledged-writes", verdict=FAIL),
    ]
    result.targets = [
        RequestResult(name="slow", verdict=FAIL, longest_outage_s=2, budget_s=1),
        RequestResult(name="down", verdict=FAIL, longest_outage_s=50, budget_s=1),
        RequestResult(name="until-rollback", verdict=FAIL, longest_outage_s=2, budget_s=1, cut_short=True),
    ]
    starvation.account_for(result, STARVED)
    changed = {item.name: item.verdict for item in (*result.checks, *result.targets) if item.verdict != FAIL}
    assert changed == {"late": "unknown", "slow": "unknown", "shared-machine": "unknown"}


@pytest.mark.parametrize(
    ("latency_s", "total_outage_s", "verdict"),
    [(0.6, 4, "unknown"), (0.02, 4, "fail"), (0.6, 20, "fail")],
    ids=["all requests are slow", "one backend is dead", "a long total outage"],
)
def test_starvation_explains_a_long_partial_outage_only_if_the_successes_were_slow(
    latency_s: float, total_outage_s: float, verdict: str
) -> None:
    request = RequestResult(
        name="api-write",
        verdict=FAIL,
        budget_s=5,
        longest_outage_s=total_outage_s,
        partial_outage_s=25,
        partial_share=0.5,
        timeline=[Bucket(number / 4, ok=1, failed=1, max_latency_s=latency_s) for number in range(100)],
    )
    result = Result(name="test", verdict=FAIL, targets=[request])
    starvation.account_for(result, STARVED)
    assert result.targets[0].verdict == verdict
