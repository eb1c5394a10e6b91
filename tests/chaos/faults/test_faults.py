"""The catalogue of faults, and the verification and recovery steps of the basic ones. The changes are synthetic."""

from __future__ import annotations

import pytest

from evenkeel.chaos.faults import catalogue, elections
from evenkeel.chaos.faults.control_plane.api_server_kill import ApiServerKill
from evenkeel.chaos.faults.control_plane.controller_manager_kill import ControllerManagerKill
from evenkeel.chaos.faults.control_plane.master_power_cut import ControlPlanePowerCut
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.observers import has_recovered
from evenkeel.chaos.faults.pods.pod_kill import PodKill
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import AppPod, StaticPod
from tests.chaos.faults.observations import change, observation_of, observed_steps, required_steps

CONTROL_PLANE_NODE = Victim(kind="Node", name="master-1", nodes=("master-1",), leader_of=("kube-scheduler",))


def pods(*names: str, unready: str = "") -> frozenset[AppPod]:
    return frozenset(AppPod(f"uid-{n}", n, "worker-1", n != unready) for n in names)


def test_every_fault_is_found_by_its_id_and_says_what_it_needs() -> None:
    assert set(catalogue.all_faults()) >= {"F-01", "F-10", "F-11", "F-12"}
    for id_, fault in catalogue.all_faults().items():
        assert fault.id == id_
        assert fault.title
        assert fault.variants
        assert catalogue.description(fault)


def test_unknown_fault_is_rejected_with_the_nearest_name() -> None:
    with pytest.raises(catalogue.UnknownFaultError, match=r"pod-kill.*evenkeel explain faults"):
        catalogue.fault("pod-kil")


@pytest.mark.parametrize(
    ("before", "after", "proven"),
    [
        ({"pod UID": "a"}, {"pod UID": "gone"}, True),
        ({"pod UID": "a"}, {"pod UID": "b"}, True),
        ({"pod UID": "a"}, {"pod UID": "a"}, False),
        ({}, {}, False),
    ],
)
def test_a_pod_kill_is_verified_by_its_uid(before: dict[str, str], after: dict[str, str], proven: bool) -> None:
    assert PodKill().verify(CONTROL_PLANE_NODE, before, after) is proven


def power_evidence(boot: str, leader: str, term: int) -> dict[str, object]:
    return {"boot id of master-1": boot, "etcd leader": leader, "etcd term": term}


@pytest.mark.parametrize(
    ("after", "proven"),
    [
        (power_evidence("off", "master-2", 4), True),
        (power_evidence("2-99", "master-3", 4), True),
        (power_evidence("off", "master-1", 3), False),  # a stale status from before the power cut
        (power_evidence("off", "master-2", 3), False),  # another leader without an election
        (power_evidence("1-11", "master-2", 4), False),  # an election alone proves no power cut
    ],
)
def test_a_power_cut_of_the_leader_is_verified_by_boot_id_and_a_later_term(
    after: dict[str, object], proven: bool
) -> None:
    assert ControlPlanePowerCut().verify(CONTROL_PLANE_NODE, power_evidence("1-11", "master-1", 3), after) is proven


def test_a_power_cut_of_a_follower_is_verified_by_its_boot_id_alone() -> None:
    assert ControlPlanePowerCut().verify(
        CONTROL_PLANE_NODE, power_evidence("1-11", "master-2", 3), power_evidence("off", "master-2", 3)
    )


def test_a_leader_that_keeps_its_lease_was_not_killed() -> None:
    before = {"holder of Lease kube-scheduler": "a_1", "leaseTransitions": 3}
    assert not ControllerManagerKill().verify(CONTROL_PLANE_NODE, before, dict(before))
    assert ControllerManagerKill().verify(
        CONTROL_PLANE_NODE, before, {"holder of Lease kube-scheduler": "b_2", "leaseTransitions": 4}
    )


def test_a_restarted_container_has_a_new_id_and_one_restart_more() -> None:
    fault = ApiServerKill()
    before = {"id of container kube-apiserver": "containerd://a", "restarts": 1}
    assert fault.verify(CONTROL_PLANE_NODE, before, {"id of container kube-apiserver": "containerd://b", "restarts": 2})
    assert not fault.verify(CONTROL_PLANE_NODE, before, before)


def test_replacement_counts_when_it_is_ready_and_not_when_it_is_created() -> None:
    victim = Victim(kind="Pod", name="a", namespace="reference", uids=("uid-a",))
    changes = [
        change(10.2, "endpoints/web", frozenset({"a", "b"}), frozenset({"b"})),
        change(10.3, "pods/web", pods("a", "b"), pods("b", "c", unready="c")),
        change(11.9, "pods/web", pods("b", "c", unready="c"), pods("b", "c")),
    ]
    observation = observation_of(changes, 10.0, victim)
    assert observed_steps(PodKill(), observation) == [
        ("detected", 10.2),
        ("detected", 10.3),
        ("acted", 10.3),
        ("recovered", 11.9),
    ]
    assert required_steps(PodKill(), observation) == {"replacement-ready": 1.9}


def test_a_replacement_that_never_gets_ready_is_not_seen() -> None:
    changes = [change(10.3, "pods/web", pods("a", "b"), pods("b", "c", unready="c"))]
    observation = observation_of(changes, 10.0, Victim(kind="Pod", name="a", namespace="reference", uids=("uid-a",)))
    assert required_steps(PodKill(), observation) == {"replacement-ready": None}
    assert not has_recovered(PodKill().observers, observation)


def test_a_takeover_is_another_holder_and_not_an_empty_lease() -> None:
    subject = "lease/kube-scheduler"
    changes = [
        change(9.0, subject, ("a_1", 1), ("b_2", 2)),  # before the fault
        change(11.0, subject, ("b_2", 2), ("", 2)),
        change(12.5, subject, ("", 2), ("c_3", 3)),
    ]
    takeover = elections.takeover(observation_of(changes, 10.0), "kube-scheduler")
    assert takeover is not None
    assert takeover.at == 12.5


def test_takeover_is_required_only_for_components_that_led_on_the_victim() -> None:
    assert required_steps(ControlPlanePowerCut(), observation_of([], 10.0, CONTROL_PLANE_NODE)) == {
        "takeover kube-scheduler": None
    }


def test_observation_of_a_power_cut_lasts_until_the_node_is_not_ready() -> None:
    takeover = change(13.0, "lease/kube-scheduler", ("master-1_a", 1), ("master-2_b", 2))
    not_ready = change(18.0, "node/master-1", "Ready", "not Ready")
    fault = ControlPlanePowerCut()
    assert not has_recovered(fault.observers, observation_of([takeover], 10.0, CONTROL_PLANE_NODE))
    assert has_recovered(fault.observers, observation_of([takeover, not_ready], 10.0, CONTROL_PLANE_NODE))
    ready_again = change(30.0, "node/master-1", "not Ready", "Ready")
    assert observed_steps(fault, observation_of([takeover, not_ready, ready_again], 10.0, CONTROL_PLANE_NODE)) == [
        ("acted", 13.0),
        ("detected", 18.0),
        ("recovered", 30.0),
    ]


def test_an_api_server_is_back_when_its_pod_is_ready_again() -> None:
    victim = Victim(kind="Pod", name="kube-apiserver-master-1", namespace="kube-system")
    subject = f"static/{victim.name}"
    changes = [
        change(11.0, subject, StaticPod(0, True), StaticPod(0, False)),
        change(12.0, subject, StaticPod(0, False), StaticPod(1, False)),
        change(20.0, subject, StaticPod(1, False), StaticPod(1, True)),
    ]
    observation = observation_of(changes, 10.0, victim)
    assert observed_steps(ApiServerKill(), observation) == [("detected", 11.0), ("acted", 12.0), ("recovered", 20.0)]
    assert required_steps(ApiServerKill(), observation) == {"restart": 2.0}


@pytest.mark.parametrize(
    "fault", [PodKill(), ControlPlanePowerCut(), ApiServerKill(), ControllerManagerKill()], ids=lambda f: f.id
)
def test_no_steps_are_reported_without_changes(fault: Fault) -> None:
    assert observed_steps(fault, observation_of([], 0.0, CONTROL_PLANE_NODE)) == []
