"""Faults of stateful systems: verifying that the leader or its node is gone, and detecting a new leader."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.chaos.faults.systems.leader_cut_off import LeaderCutOff
from evenkeel.chaos.faults.systems.leader_kill import LeaderKill
from evenkeel.chaos.faults.systems.leader_power_cut import LeaderPowerCut
from evenkeel.chaos.faults.systems.members_kill import MembersKill
from evenkeel.chaos.faults.systems.stateful import new_leader
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import AppPod, Change
from tests.chaos.faults.observations import observation_of

LEADER = Victim(kind="Pod", name="redis-0", namespace="reference", uids=("a",), variant="redis")


def evidence(leader: str, uid: str) -> dict[str, Any]:
    return {"leader of redis": leader, "UID of redis-0": uid}


@pytest.mark.parametrize(
    ("after", "proven"),
    [
        (evidence("redis-1", "gone"), True),
        (evidence("redis-1", "b"), True),
        (evidence("redis-0", "b"), True),  # killed, recreated, and leading again
        (evidence("redis-0", "gone"), False),  # deleted, but still the leader to the others: it may still serve
        (evidence("redis-1", "a"), False),  # an election without a kill
        (evidence("redis-0", "a"), False),
    ],
)
def test_leader_kill_is_verified_when_the_pod_is_gone_and_a_live_member_leads(
    after: dict[str, Any], proven: bool
) -> None:
    assert LeaderKill().verify(LEADER, evidence("redis-0", "a"), after) is proven


def test_kill_of_a_former_leader_is_not_verified() -> None:
    assert not LeaderKill().verify(LEADER, evidence("redis-1", "a"), evidence("redis-1", "b"))


@pytest.mark.parametrize("fault", [LeaderPowerCut(), LeaderCutOff()], ids=lambda fault: fault.id)
def test_leader_node_fault_is_verified_by_the_node_and_not_by_an_election_alone(fault: LeaderKill) -> None:
    def node_evidence(leader: str, node: str) -> dict[str, Any]:
        return {"leader of redis": leader, "node": node}

    assert fault.verify(LEADER, node_evidence("redis-0", "here"), node_evidence("redis-1", "gone"))
    assert not fault.verify(
        LEADER, node_evidence("redis-0", "here"), node_evidence("redis-1", "here")
    )  # its node never went
    assert not fault.verify(
        LEADER, node_evidence("redis-1", "here"), node_evidence("redis-1", "gone")
    )  # it had handed over before


def test_all_members_were_killed_when_none_is_left() -> None:
    before = {"UID of redis-0": "a", "UID of redis-1": "b"}
    assert MembersKill().verify(LEADER, before, {"UID of redis-0": "gone", "UID of redis-1": "gone"})
    assert not MembersKill().verify(LEADER, before, before | {"UID of redis-0": "gone"})


def leader_change(at: float, old: str, new: str) -> Change:
    return Change(at=at, key="leader/redis", old=old, new=new)


def test_name_of_the_killed_leader_alone_is_not_a_new_leader() -> None:
    """The other members may not have noticed yet that it is gone."""
    changes = [leader_change(10.5, "redis-0", ""), leader_change(12.0, "", "redis-0")]
    assert new_leader(observation_of(changes, 10.0, LEADER)) is None


def test_recreated_leader_leads_again_once_its_pod_is_ready() -> None:
    def pods(at: float, uid: str, *, ready: bool) -> Change:
        now = AppPod(uid=uid, name="redis-0", node="worker-1", ready=ready)
        return Change(at=at, key="pods/app.kubernetes.io/name=redis", old=(), new=(now,))

    history = [
        leader_change(2.0, "", "redis-0"),
        pods(10.2, "a", ready=True),
        pods(12.0, "b", ready=False),
        pods(15.0, "b", ready=True),
    ]
    for changes in (history, history[1:]):  # the first poll may have shown it already
        takeover = new_leader(observation_of(changes, 10.0, LEADER))
        assert takeover is not None
        assert (takeover.at, takeover.new) == (15.0, "redis-0")


def test_recreated_leader_that_is_ready_before_it_leads_has_taken_over_only_then() -> None:
    recreated = AppPod(uid="b", name="redis-0", node="worker-1", ready=True)
    changes = [
        leader_change(10.5, "redis-0", ""),
        Change(at=12.0, key="pods/app.kubernetes.io/name=redis", old=(), new=(recreated,)),
        leader_change(30.0, "", "redis-0"),
    ]
    takeover = new_leader(observation_of(changes, 10.0, LEADER))
    assert takeover is not None
    assert takeover.at == 30.0


def test_a_takeover_is_dated_by_the_first_other_member_that_leads() -> None:
    changes = [
        leader_change(9.0, "redis-2", "redis-1"),
        leader_change(12.0, "redis-0", "redis-1"),
        leader_change(20.0, "redis-1", "redis-2"),
    ]
    takeover = new_leader(observation_of(changes, 10.0, LEADER))
    assert takeover is not None
    assert (takeover.at, takeover.new) == (12.0, "redis-1")
