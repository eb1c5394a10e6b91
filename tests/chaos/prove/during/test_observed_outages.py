"""An observation attributes each outage to its cause, and shows a cell as `ok` only if it was really tested."""

from __future__ import annotations

import tracemalloc
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Basis, Cell, Dependency, Effect, Matrix, Row, Scenario, Strength
from evenkeel.base.result.measurement import with_measurements
from evenkeel.base.result.model import State
from evenkeel.chaos.checks import series
from evenkeel.chaos.checks.attribution import find_disruptions
from evenkeel.chaos.checks.series import OutageSeries
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.experiment.conclusion.disruptions import (
    REMAINDER,
    DuringSection,
    ObservedRequest,
    period_of,
    results,
)
from evenkeel.chaos.history.cluster_history import ClusterHistory, Seen
from evenkeel.chaos.history.fault_times import FaultTimes, WallClock
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Result
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.impact.outage_limit import OutageLimit
from evenkeel.report import conclusion, origin
from evenkeel.report.writer import RunWriter

INTERVAL_S = 0.1
TARGET = Probe(
    name="app shop/web",
    url="http://shop.example",
    kind="app",
    application="Deployment shop/web",
    service="shop/web",
    interval_s=INTERVAL_S,
    functional=True,
)
CELLS = [
    Cell(scenario=scenario, effect=Effect.OK, allowed_s=2.0, fault=SCENARIOS[scenario].fault)
    for scenario in (Scenario.POD, Scenario.NODE, Scenario.DRAIN, Scenario.ROLLOUT, Scenario.UPGRADE)
]
DATABASE = Dependency(service="shop/db", strength=Strength.HARD, evidence="")
WEB = Row(name="shop/web", workloads=["Deployment shop/web"], cells=CELLS, depends_on=[DATABASE])
DB = Row(name="shop/db", workloads=["Deployment shop/db"], cells=CELLS)


def samples(seconds: float, outcome: Callable[[float], ProbeOutcome]) -> Iterator[Sample]:
    for seq in range(round(seconds / INTERVAL_S)):
        due = (seq + 0.5) * INTERVAL_S
        yield Sample.of("probe", seq, due, due, due + 0.001, outcome(due))


def during(
    spans: Sequence[tuple[float, float]], outcome: ProbeOutcome = ProbeOutcome.REFUSED
) -> Callable[[float], ProbeOutcome]:
    return lambda at: outcome if any(start <= at < end for start, end in spans) else ProbeOutcome.OK


class Story:
    """A cluster with the pods web-1 and db-1 on node a, and web-2 on node b, and what then happens to it."""

    def __init__(self) -> None:
        self.history = ClusterHistory(
            {f"shop/{name}": lambda seen, app=name: seen.labels["app"] == app for name in ("web", "db")}
        )
        for name in "abc":
            self.node(0, name)
        for name, node in {"web-1": "a", "web-2": "b", "db-1": "a"}.items():
            self.pod(0, name, node)

    def node(self, at: float, name: str, *, ready: bool = True, **spec: Any) -> None:
        status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
        node = msgspec.convert({"metadata": {"name": name}, "spec": spec, "status": status}, Node)
        self.history.update_node(node, Seen(at, at))

    def pod(self, at: float, name: str, node: str, state: str = "ready", revision: str = "r1") -> None:
        app = name.partition("-")[0]
        metadata = {
            "name": name,
            "namespace": "shop",
            "uid": name,
            "labels": {"app": app, "pod-template-hash": revision},
            "ownerReferences": [{"name": f"{app}-{revision}", "controller": True}],
            "deletionTimestamp": "now" if state in ("deleted", "evicted") else None,
        }
        conditions = [{"type": "Ready", "status": str(state != "unready")}]
        conditions += [{"type": "DisruptionTarget", "status": "True"}] if state == "evicted" else []
        pod = {"metadata": metadata, "spec": {"nodeName": node}, "status": {"conditions": conditions}}
        self.history.update_pod(msgspec.convert(pod, Pod), Seen(at, at))

    def replace(self, at: float, old: str, node: str, new: str, state: str = "evicted", revision: str = "r1") -> None:
        """Take a pod away, and have another one Ready on node c 8 s later."""
        self.pod(at, old, node, state)
        self.pod(at + 0.1, new, "c", "unready", revision)
        self.history.remove_pod(old, Seen(at + 1, at + 1))
        self.pod(at + 8, new, "c", revision=revision)

    def drain(self, at: float, node: str, old: str, new: str) -> None:
        self.node(at, node, unschedulable=True)
        self.replace(at + 0.1, old, node, new)

    def observe(self, outcome: Callable[[float], ProbeOutcome], seconds: float = 200, **subject: bool) -> list[Result]:
        disruptions = find_disruptions(self.history.episodes, self.history.losses, detection_s=40)
        measured = OutageSeries(TARGET, 0.0, [period_of(disruption) for disruption in disruptions])
        for sample in samples(seconds, outcome):
            measured.add(sample)
        measured.finish(seconds)
        section = DuringSection(
            requests=[ObservedRequest(WEB, TARGET, frozenset({DB.name}), **subject)],
            series={TARGET.name: measured},
            disruptions=disruptions,
            rows={WEB.name: WEB, DB.name: DB},
        )
        described, times = Result(name=REMAINDER, verdict=UNKNOWN), FaultTimes(started=0, ended=seconds)
        return results(
            History(experiment=described, policy=profile.load(), clock=WallClock(0), times=times, section=section)
        )


def outages(experiments: Sequence[Result]) -> list[tuple[str, int]]:
    return [
        (experiment.title, round(t.longest_outage_s))
        for experiment in experiments
        for t in experiment.targets
        if t.failed
    ]


def measured_cells(experiments: Sequence[Result]) -> dict[str, Effect]:
    rows = with_measurements(Matrix(rows=[WEB, DB]), experiments).rows
    return {f"{r.name} {c.scenario}": c.effect for r in rows for c in r.cells if c.basis is Basis.MEASURED}


def test_drains_in_quick_succession_each_get_their_own_outage() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    story.drain(19, "b", "web-2", "web-4")
    experiments = story.observe(during([(10, 18), (19.2, 23)]))
    assert outages(experiments) == [("Drain of Node a", 8), ("Drain of Node b", 4)]
    assert [experiment.verdict for experiment in experiments] == [FAIL, FAIL, PASS]
    assert measured_cells(experiments) == {"shop/web drain": Effect.OUT, "shop/web upgrade": Effect.OUT}


def test_an_outage_during_parallel_drains_names_both_nodes_and_counts_only_for_the_upgrade() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    story.drain(12, "b", "web-2", "web-4")
    experiments = story.observe(during([(12, 18)]))
    assert outages(experiments) == [("Drain of Node a and drain of Node b", 6)]
    assert measured_cells(experiments) == {"shop/web upgrade": Effect.OUT}


def test_a_node_that_karpenter_taints_and_deletes_is_a_replacement() -> None:
    story = Story()
    story.node(10, "a", taints=[{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}])
    story.replace(11, "web-1", "a", "web-3")
    story.history.remove_node("a", Seen(20, 20))
    assert outages(story.observe(during([(11, 15)]))) == [("Replacement of Node a", 4)]


def test_an_outage_belongs_to_a_node_whose_failure_is_noticed_later() -> None:
    story = Story()
    story.node(50, "a", ready=False)
    story.pod(50.1, "web-1", "a", "unready")
    experiments = story.observe(during([(10, 45)]))
    assert outages(experiments) == [("Failure of Node a", 35)]
    assert measured_cells(experiments) == {"shop/web node": Effect.OUT}


def test_an_outage_during_the_unnoticed_restart_of_a_cordoned_node_belongs_to_its_drain() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    story.node(90, "a")
    assert outages(story.observe(during([(70, 80)]))) == [("Drain of Node a", 10)]


def test_the_eviction_of_a_dependency_explains_an_outage_but_measures_no_cell_of_the_dependency() -> None:
    story = Story()
    story.replace(10, "db-1", "a", "db-2")
    experiments = story.observe(during([(10, 18)]))
    assert outages(experiments) == [("Eviction of Pod shop/db-1 on a", 8)]
    assert measured_cells(experiments) == {"shop/web pod": Effect.OUT}


def test_a_rollout_on_a_cordoned_node_is_not_taken_for_its_drain() -> None:
    story = Story()
    story.node(5, "a", unschedulable=True)
    story.replace(10, "web-1", "a", "web-3", "deleted", "r2")
    story.replace(20, "web-2", "b", "web-4", "deleted", "r2")
    assert measured_cells(story.observe(during([]))) == {"shop/web rollout": Effect.OK}
    assert outages(story.observe(during([(10, 14)]))) == [("Rollout of shop/web", 4)]


def test_a_rollout_of_a_replicated_service_may_fail_no_request() -> None:
    story = Story()
    story.replace(10, "web-1", "a", "web-3", "deleted", "r2")
    story.replace(20, "web-2", "b", "web-4", "deleted", "r2")
    assert story.observe(during([(10, 11)]), is_replicated=True)[0].verdict == FAIL
    assert story.observe(during([]), is_replicated=True)[0].verdict == PASS
    assert story.observe(during([(10, 11)]))[0].verdict == PASS


def test_an_outage_far_from_every_disruption_is_not_attributed_but_still_fails() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    drain, remainder = story.observe(during([(100, 190)]))
    assert (drain.verdict, remainder.verdict, remainder.name) == (PASS, FAIL, REMAINDER)


def test_the_totals_of_an_observation_do_not_speak_of_faults(tmp_path: Path) -> None:
    writer = RunWriter(tmp_path, origin.collect())
    writer.run.experiments = Story().observe(during([(100, 190)]))
    writer.finish(State.FINISHED, 1)
    assert conclusion.headline(writer.run) == "1 observed event failed."


def test_a_whole_drain_without_failures_is_ok_only_for_the_probed_service() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    story.replace(10, "db-1", "a", "db-2")
    assert measured_cells(story.observe(during([]))) == {"shop/web drain": Effect.OK}


UNTESTED: dict[str, Callable[[Story], None]] = {
    "only a cordon": lambda story: story.node(10, "a", unschedulable=True),
    "a drain of other pods": lambda story: story.drain(10, "a", "db-1", "db-2"),
    "half a rollout": lambda story: story.replace(10, "web-1", "a", "web-3", "deleted", "r2"),
    "a graceful deletion": lambda story: story.replace(10, "web-1", "a", "web-3", "deleted"),
    "a drain that outlasts the observation": lambda story: story.drain(190, "a", "web-1", "web-3"),
}


@pytest.mark.parametrize("event", UNTESTED)
def test_less_than_the_scenario_is_never_a_measured_ok(event: str) -> None:
    story = Story()
    UNTESTED[event](story)
    assert measured_cells(story.observe(during([]))) == {}


def test_a_gap_in_the_probes_is_neither_ok_nor_a_pass() -> None:
    story = Story()
    story.drain(10, "a", "web-1", "web-3")
    experiments = story.observe(during([(10, 18)], ProbeOutcome.SKIPPED))
    assert experiments[0].verdict is UNKNOWN
    assert measured_cells(experiments) == {}


def test_an_outage_that_has_not_ended_is_a_lower_bound_and_no_pass() -> None:
    [remainder] = Story().observe(during([(199, 200)]))
    assert (remainder.verdict, remainder.targets[0].cut_short) == (UNKNOWN, True)


def test_a_drain_after_the_timeline_is_full_is_not_ok(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(series, "MAX_BUCKETS", 10)
    story = Story()
    story.drain(100, "a", "web-1", "web-3")
    assert measured_cells(story.observe(during([(10, 11)]))) == {}


@pytest.mark.parametrize("limit_s", [None, 60.0])
def test_outages_that_were_not_all_kept_are_no_pass(limit_s: float | None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(series, "MAX_WINDOWS", 2)
    monkeypatch.setattr(f"{results.__module__}.observed_limit", lambda *_: OutageLimit(limit_s))
    [remainder] = Story().observe(during([(start, start + 1) for start in (20, 60, 100, 140)]))
    assert remainder.verdict is UNKNOWN


def test_slices_give_the_same_outages_as_all_samples_at_once() -> None:
    recorded = list(samples(1500, during([(9.5, 10.5), (19.9, 20.2), (100, 1300)])))
    sliced = OutageSeries(TARGET, 0.0)
    for first, second in zip(recorded[::2], recorded[1::2], strict=True):
        sliced.add(second)
        sliced.add(first)
    sliced.finish(1500)
    whole = compute_outage(recorded, INTERVAL_S)
    assert sliced.requests == whole.requests
    assert [(w.start, w.end, w.failed) for w in sliced.windows] == [(w.start, w.end, w.failed) for w in whole.windows]


def test_memory_stops_growing_although_the_service_keeps_flapping(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(series, "MAX_BUCKETS", 500)
    monkeypatch.setattr(series, "MAX_WINDOWS", 100)

    def peak_bytes(seconds: float) -> int:
        tracemalloc.start()
        try:
            measured = OutageSeries(TARGET, 0.0)
            for sample in samples(seconds, lambda at: ProbeOutcome.RESET if at % 2 < 0.5 else ProbeOutcome.OK):
                measured.add(sample)
            return tracemalloc.get_traced_memory()[1]
        finally:
            tracemalloc.stop()

    assert peak_bytes(3600) < 1.2 * peak_bytes(600)


def test_a_deletion_is_not_blamed_for_an_outage_that_began_before_it() -> None:
    story = Story()
    story.replace(16, "web-1", "a", "web-3", "deleted")
    experiments = story.observe(during([(10, 21)]))
    assert outages(experiments) == [(experiments[-1].title, 11)]
    assert not measured_cells(experiments)
