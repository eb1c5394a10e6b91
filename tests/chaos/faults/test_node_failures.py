"""The recovery steps derived from pods and nodes during a node failure. The changes are synthetic."""

from __future__ import annotations

from itertools import pairwise

import pytest

from evenkeel.chaos.faults import node_failures, replacements
from evenkeel.chaos.faults.cluster.zone_outage import ZoneOutage
from evenkeel.chaos.faults.nodes.node_power_cut import NodePowerCut
from evenkeel.chaos.faults.nodes.node_reboot import NodeReboot
from evenkeel.chaos.faults.observers import has_recovered
from evenkeel.chaos.faults.pods.container_kill import ContainerKill
from evenkeel.chaos.faults.replacements import (
    ALL_PODS_DELETED_EVENT,
    POD_NOT_READY_EVENT,
    REPLACEMENT_CREATED_EVENT,
    REPLICAS_RESTORED_EVENT,
)
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import AppPod, Change
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, change, observation_of, observed_steps, required_steps

WORKER = Victim(kind="Node", name="worker-1", nodes=("worker-1",), replicas=2)
ZONE = Victim(kind="Zone", name="zone-a", nodes=("master-1", "worker-1"), leader_of=("kube-scheduler",), replicas=2)

a = AppPod("u1", "a", "worker-1", True)
b = AppPod("u2", "b", "worker-1", True)
c = AppPod("u3", "c", "worker-2", True)
new_1 = AppPod("u4", "new-1", "worker-2", True)
new_2 = AppPod("u5", "new-2", "worker-3", True)


def not_ready(pod: AppPod) -> AppPod:
    return AppPod(pod.uid, pod.name, pod.node, False, pod.restarts)


def restarted(pod: AppPod) -> AppPod:
    return AppPod(pod.uid, pod.name, pod.node, True, pod.restarts + 1)


def pod_changes(*states: set[AppPod]) -> list[Change]:
    """Return the changes between consecutive sets of pods, one per second from 1.0."""
    return [
        Change(at=float(n), key="pods/web", old=frozenset(old), new=frozenset(new))
        for n, (old, new) in enumerate(pairwise(states), 1)
    ]


def event_times(changes: list[Change], injected: float = 0.5) -> dict[str, float]:
    return replacements.event_times(observation_of(changes, injected, WORKER))


def test_pods_of_a_failed_node_with_a_stale_ready_status_are_not_recovered() -> None:
    """There is one replacement, and the second lost pod is Ready only because its failure is not detected yet."""
    assert REPLICAS_RESTORED_EVENT not in event_times(
        pod_changes({a, b, c}, {not_ready(a), b, c}, {not_ready(a), b, c, new_1})
    )


def test_the_application_is_back_when_the_last_lost_pod_is_replaced() -> None:
    times = event_times(
        pod_changes(
            {a, b, c}, {not_ready(a), not_ready(b), c}, {not_ready(a), not_ready(b), c, new_1}, {c, new_1, new_2}
        )
    )
    assert times == {
        POD_NOT_READY_EVENT: 1.0,
        REPLACEMENT_CREATED_EVENT: 2.0,
        REPLICAS_RESTORED_EVENT: 3.0,
        ALL_PODS_DELETED_EVENT: 3.0,
    }


def test_pods_that_restart_in_place_count_as_recovered() -> None:
    times = event_times(
        pod_changes(
            {a, b, c}, {not_ready(a), not_ready(b), c}, {restarted(a), not_ready(b), c}, {restarted(a), restarted(b), c}
        )
    )
    assert times == {POD_NOT_READY_EVENT: 1.0, REPLICAS_RESTORED_EVENT: 3.0}


def test_restart_between_two_polls_is_detected_by_the_restart_count() -> None:
    assert event_times(pod_changes({a, c}, {restarted(a), c}))[REPLICAS_RESTORED_EVENT] == 1.0


def test_no_events_are_derived_without_changes() -> None:
    assert event_times([]) == {}


def test_changes_before_the_injection_are_ignored() -> None:
    assert event_times(pod_changes({a, b, c}, {c}, {c, new_1, new_2}), injected=5.0) == {}


def test_endpoint_removal_is_timed_by_the_last_pod() -> None:
    changes = [
        change(1.0, "endpoints/web", frozenset("abc"), frozenset("bc")),
        change(2.0, "endpoints/web", frozenset("bc"), frozenset("c")),
        change(3.0, "endpoints/other", frozenset("a"), frozenset()),
    ]
    assert [
        (s.at, s.description) for s in replacements.endpoint_removal_steps(observation_of(changes, 0.0), ["a", "b"])
    ] == [(2.0, "2 pod(s) left endpoints/web")]


def test_not_ready_and_ready_of_the_victim_are_detection_and_recovery() -> None:
    changes = [
        change(4.0, "node/worker-1", "Ready", "not Ready"),
        change(5.0, "node/worker-2", "Ready", "not Ready"),
        change(9.0, "node/worker-1", "not Ready", "Ready"),
    ]
    assert [(s.kind, s.at) for s in node_failures.readiness_steps(observation_of(changes, 0.0, WORKER))] == [
        ("detected", 4.0),
        ("recovered", 9.0),
    ]


def test_a_power_cut_is_over_only_when_every_lost_pod_is_replaced() -> None:
    partial = pod_changes({a, b, c}, {not_ready(a), not_ready(b), c, new_1})
    complete = [*partial, change(2.0, "pods/web", partial[-1].new, frozenset({c, new_1, new_2}))]
    assert not has_recovered(NodePowerCut().observers, observation_of(partial, 0.5, WORKER))
    assert has_recovered(NodePowerCut().observers, observation_of(complete, 0.5, WORKER))
    assert required_steps(NodePowerCut(), observation_of(complete, 0.5, WORKER)) == {"replacement-ready": 1.5}


@pytest.mark.parametrize(("after", "proven"), [("off", False), ("2-9", True), ("1-1", False)])
def test_reboot_is_verified_by_a_new_boot_id_and_not_by_power_off(after: str, proven: bool) -> None:
    key = "boot id of worker-1"
    assert NodeReboot().verify(CONTROL_PLANE_NODE, {key: "1-1"}, {key: after}) is proven


def test_reboot_is_not_recovered_while_the_node_is_not_ready() -> None:
    restored = pod_changes({a, c}, {not_ready(a), c}, {restarted(a), c})
    node_down = change(1.5, "node/worker-1", "Ready", "not Ready")
    node_up = change(6.0, "node/worker-1", "not Ready", "Ready")
    assert not has_recovered(NodeReboot().observers, observation_of([*restored, node_down], 0.5, WORKER))
    assert has_recovered(NodeReboot().observers, observation_of([*restored, node_down, node_up], 0.5, WORKER))


@pytest.mark.parametrize(("after", "proven"), [(("off", "off"), True), (("off", "1-2"), False), (("2-1", "2-2"), True)])
def test_zone_outage_is_verified_only_when_every_node_lost_power(after: tuple[str, str], proven: bool) -> None:
    keys = ("boot id of master-1", "boot id of worker-1")
    before = dict(zip(keys, ("1-1", "1-2"), strict=True))
    assert ZoneOutage().verify(CONTROL_PLANE_NODE, before, dict(zip(keys, after, strict=True))) is proven


def test_zone_outage_requires_takeovers_and_replacements() -> None:
    assert required_steps(ZoneOutage(), observation_of([], 0.5, ZONE)) == {
        "takeover kube-scheduler": None,
        "replacement-ready": None,
    }
    assert not has_recovered(ZoneOutage().observers, observation_of([], 0.5, ZONE))


def test_a_container_is_back_when_its_pod_is_ready_with_one_restart_more() -> None:
    victim = Victim(kind="Pod", name="a", namespace="reference", nodes=("worker-1",), uids=("u1",), container="web")
    changes = pod_changes({a, c}, {not_ready(a), c}, {AppPod("u1", "a", "worker-1", False, 1), c}, {restarted(a), c})
    observation = observation_of(changes, 0.5, victim)
    assert required_steps(ContainerKill(), observation) == {"restart": 2.5}
    assert observed_steps(ContainerKill(), observation) == [("detected", 1.0), ("acted", 2.0), ("recovered", 3.0)]
    not_yet = observation_of(pod_changes({a, c}, {not_ready(a), c}, {a, c}), 0.5, victim)
    assert required_steps(ContainerKill(), not_yet) == {
        "restart": None
    }  # Ready again without a restart: not caused by the kill


def test_a_new_container_id_alone_is_no_proof_of_a_kill() -> None:
    before = {"id of container web": "x", "restarts": 1}
    assert ContainerKill().verify(CONTROL_PLANE_NODE, before, {"id of container web": "y", "restarts": 2})
    assert not ContainerKill().verify(CONTROL_PLANE_NODE, before, {"id of container web": "y", "restarts": 0})
    assert not ContainerKill().verify(CONTROL_PLANE_NODE, before, {"id of container web": "x", "restarts": 1})
