"""How benchmarks/oracle/karpenter measures outages, and how it scores an estimate against them."""

from __future__ import annotations

from datetime import UTC, datetime

import msgspec
import pytest

from benchmarks.oracle import comparison as effects
from benchmarks.oracle.comparison import Verdict
from benchmarks.oracle.karpenter import comparison, generator
from benchmarks.oracle.karpenter.comparison import Compared
from benchmarks.oracle.karpenter.recorder import Follower
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Rotations, Trigger
from benchmarks.oracle.recording import ObservedImpact, Recording, Run
from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.kube.objects.pod import Pod

SERVICE = "shop/web"


def pod(uid: str, *, ready: bool = True, terminating: bool = False) -> Pod:
    metadata = {"name": uid, "namespace": "shop", "uid": uid, "labels": {"app": "web"}}
    if terminating:
        metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
    return msgspec.convert({"metadata": metadata, "status": status}, Pod)


def test_an_outage_lasts_from_the_end_of_the_last_pod_until_a_replacement_is_ready() -> None:
    follower = Follower()
    follower.record(pod("a"), False, 0)
    follower.record(pod("a", terminating=True), False, 1)
    follower.record(pod("b", ready=False), False, 1)
    assert follower.services[SERVICE] == Observation(lost_all_ready_pods=True)
    follower.record(pod("a", terminating=True), True, 3)
    follower.record(pod("b"), False, 7)
    assert follower.finish(100) == set()
    assert follower.services[SERVICE] == Observation(evictions=1, outages=1, out_s=4, lost_all_ready_pods=True)


def test_an_outage_that_does_not_end_is_counted_until_the_recording_does() -> None:
    follower = Follower()
    follower.record(pod("a"), False, 0)
    follower.record(pod("a"), True, 10)
    assert follower.finish(100) == {SERVICE}
    assert follower.services[SERVICE].out_s == 90


def compared(estimate: Cell, *observed: Effect) -> Compared:
    """Compare the estimate with one run for each effect. A run that is stuck has no outage."""
    runs = [
        Run(scenario=Scenario.UPGRADE, targets=["blue"], outcomes={SERVICE: ObservedImpact(effect)}, repeat=number > 0)
        for number, effect in enumerate(observed)
    ]
    cluster = Recording(
        name="seed-1", kubernetes_version="", taken=datetime.now(UTC), services=[SERVICE], runs=runs, objects=[]
    )
    rotations = [
        Rotation(
            trigger=Trigger.DRIFT,
            node_start_s=30,
            slow_pods=False,
            nodes_left=[],
            seconds=100,
            finished=True,
            load=1,
            services={SERVICE: Observation(outages=1, out_s=4) if effect is Effect.OUT else Observation()},
        )
        for effect in observed
    ]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(effects, "estimate_cells", lambda _: {(SERVICE, Scenario.UPGRADE): estimate})
        [result] = comparison.compare(Rotations(cluster=cluster, rotations=rotations))
    return result


def cell(effect: Effect, *, may: bool = False, blocked: bool = False) -> Cell:
    return Cell(scenario=Scenario.UPGRADE, effect=effect, possible=may, blocked=blocked)


def test_an_outage_in_any_run_refutes_ok() -> None:
    result = compared(cell(Effect.OK), Effect.OK, Effect.OK, Effect.OUT)
    assert "False ok: 1 of 1 cells" in comparison.summarize([result])


def test_an_outage_refutes_a_cell_that_says_the_drain_is_only_blocked() -> None:
    assert compared(cell(Effect.STUCK, blocked=True), Effect.STUCK, Effect.OUT).verdict is Verdict.TOO_MILD


def test_a_certain_outage_must_happen_in_the_first_run() -> None:
    assert compared(cell(Effect.OUT), Effect.OK, Effect.OUT).verdict is Verdict.FALSE_ALARM


def test_may_agrees_only_if_it_came_true_in_some_run() -> None:
    may = cell(Effect.OUT, may=True)
    summary = comparison.summarize([compared(may, Effect.OK, Effect.OK), compared(may, Effect.OK, Effect.OUT)])
    assert "Agreement: 1 of 2 cells" in summary
    assert "first run alone: 0 of 2 cells" in summary


def test_a_seed_always_gives_the_same_cluster() -> None:
    assert generator.generate(7).app_manifests() == generator.generate(7).app_manifests()
