"""The verification of a skewed clock, which must not cause a change of leader. The changes are synthetic."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.faults.nodes.clock_skew import SKEW_BY_VARIANT, ClockSkew, check_no_takeover
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.safety.rollback import resolve
from evenkeel.kube.clusters.cluster import Cluster
from tests.chaos.faults.observations import observation_of

LEADER = Victim(kind="Process", name="kube-controller-manager", nodes=("master-1",), variant="leader-ahead")


def renewal_offset(seconds: int, holder: str = "master-1_a") -> Evidence:
    return {f"seconds that the renewal by {holder} is off": seconds}


@pytest.mark.parametrize(
    ("before", "after", "proven"),
    [
        (renewal_offset(0), renewal_offset(3599), True),
        (renewal_offset(-1), renewal_offset(-3600), False),  # the offset of another target
        (renewal_offset(0), renewal_offset(0), False),
        (renewal_offset(0), renewal_offset(40), False),  # a late renewal, not a wrong clock
        (renewal_offset(0), renewal_offset(3600, "master-2_b"), False),  # another holder
        (renewal_offset(3600), renewal_offset(3600), False),  # it was wrong before
    ],
)
def test_skew_is_verified_by_the_renew_time_of_the_lease(before: Evidence, after: Evidence, proven: bool) -> None:
    assert ClockSkew().verify(LEADER, before, after) is proven


def test_every_target_has_its_skew() -> None:
    assert set(ClockSkew.variants) == set(SKEW_BY_VARIANT)


def test_a_takeover_for_a_wrong_clock_alone_is_a_failure() -> None:
    takeover: list[Any] = [Change(at=5.0, key="lease/kube-scheduler", old=("master-1_a", 1), new=("master-2_b", 2))]
    assert [c.verdict for c in check_no_takeover(observation_of(takeover, 1.0, LEADER))] == ["fail"]
    assert [c.verdict for c in check_no_takeover(observation_of(takeover, 6.0, LEADER))] == ["pass"]


@pytest.mark.parametrize(("power", "expected"), [("on", [("master-1", "kube-scheduler", 0)]), ("off", [])])
def test_rollback_resets_the_clock_only_on_a_running_node(power: str, expected: list[tuple[str, str, int]]) -> None:
    calls: list[tuple[str, str, int]] = []
    cluster = SimpleNamespace(
        is_off=lambda node: power == "off",
        skew_clock=lambda *arguments: calls.append(arguments),
        reference=lambda: {"provider": "lab"},
    )
    victim = Victim(kind="Process", name="kube-scheduler", nodes=("master-1",))
    rollback = ClockSkew().rollback(cast(ExperimentContext, SimpleNamespace(cluster=cluster)), victim)
    assert rollback is not None
    resolve(rollback.action)(cast(Cluster, cluster), **rollback.args)
    assert calls == expected
