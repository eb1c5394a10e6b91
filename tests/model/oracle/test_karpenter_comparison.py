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
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Trigger
from benchmarks.oracle.recording import Outcome, Recording, Run
from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.kube.objects.pod import Pod

SERVICE = "shop/web"
OUTAGE = Observation(evictions=2, outages=1, out_s=4)


def pod(uid: str, *, ready: bool = True, terminating: bool = False) -> Pod:
    metadata = {"name": uid, "namespace": "shop", "uid": uid, "labels": {"app": "web"}}
    if terminating:
        metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
    return msgspec.convert({"metadata": metadata, "status": status}, Pod)


def test_an_outage_lasts_from_the_last_eviction_until_a_replacement_is_ready() -> None:
    follower = Follower()
    changes = [(0, pod("a")), (0, pod("b")), (1, pod("a", terminating=True)), (1, pod("c", ready=False))]
    changes += [(3, pod("b", terminating=True)), (4, pod("b", terminating=True)), (7, pod("c"))]
    for now, changed in changes:
        follower.record(changed, False, now)
    assert follower.finish(100) == set()
    assert follower.services[SERVICE] == Observation(evictions=2, outages=1, out_s=4, total_out_s=4)


def test_an_outage_that_does_not_end_is_counted_until_the_recording_does() -> None:
    follower = Follower()
    follower.record(pod("a"), False, 0)
    follower.record(pod("a"), True, 10)
    assert follower.finish(100) == {SERVICE}
    assert follower.services[SERVICE].out_s == 90


def compared(
    estimate: Cell, observed: Effect, seen: Observation, trigger: Trigger = Trigger.DRIFT, *, finished: bool = True
) -> Compared:
    run = Run(scenario=Scenario.UPGRADE, targets=["blue"], outcomes={SERVICE: Outcome(observed)})
    cluster = Recording(
        name="seed-1", kubernetes_version="", taken=datetime.now(UTC), services=[SERVICE], runs=[run], objects=[]
    )
    rotation = Rotation(
        cluster=cluster,
        trigger=trigger,
        node_start_s=30,
        nodes=3,
        nodes_removed=3,
        seconds=100,
        finished=finished,
        load=1,
        services={SERVICE: seen},
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(effects, "estimate_cells", lambda _: {(SERVICE, Scenario.UPGRADE): estimate})
        [result] = comparison.compare(rotation)
    return result


def cell(effect: Effect, *, may: bool = False, blocked: bool = False) -> Cell:
    return Cell(scenario=Scenario.UPGRADE, effect=effect, possible=may, blocked=blocked)


def test_an_outage_refutes_ok_even_if_the_recording_was_cut_short() -> None:
    result = compared(cell(Effect.OK), Effect.OUT, OUTAGE, finished=False)
    assert result.verdict is Verdict.FALSE_OK
    assert "False ok: 1 of 1 cells" in comparison.summarize([result])


def test_an_outage_refutes_a_cell_that_says_the_drain_is_only_blocked() -> None:
    assert compared(cell(Effect.STUCK, blocked=True), Effect.STUCK, OUTAGE).verdict is Verdict.TOO_MILD


def test_a_service_that_was_not_put_to_the_test_does_not_count_as_agreement() -> None:
    left_alone = compared(cell(Effect.OK), Effect.OK, Observation(), Trigger.CONSOLIDATION)
    cut_short = compared(cell(Effect.OK), Effect.OK, Observation(evictions=1), finished=False)
    assert "Cells: 0, and 2 more" in comparison.summarize([left_alone, cut_short])


def test_may_is_counted_apart_from_the_certain_cells() -> None:
    spared = compared(cell(Effect.OUT, may=True), Effect.OK, Observation(evictions=2))
    summary = comparison.summarize([spared, compared(cell(Effect.OUT), Effect.OUT, OUTAGE)])
    assert not spared.is_disagreement
    assert "Agreement: 1 of 1 cells" in summary
    assert "Came true: 0 of 1 cells" in summary
    assert "must come true: 1 of 2 cells" in summary


def test_a_seed_always_gives_the_same_cluster_and_four_seeds_give_every_trigger() -> None:
    assert generator.generate(7).app_manifests() == generator.generate(7).app_manifests()
    assert {generator.generate(seed).trigger for seed in range(4)} == set(Trigger)
