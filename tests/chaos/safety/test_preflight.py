"""Preflight refuses a fault that the cluster cannot tolerate, and names the object, its state and the next step."""

from __future__ import annotations

import pytest

from evenkeel.chaos.safety import preflight
from evenkeel.chaos.safety.etcd_quorum import require_etcd_quorum
from evenkeel.chaos.safety.preflight import ClusterState
from evenkeel.kube.objects.base import Condition, Metadata
from evenkeel.kube.objects.cluster import Node, NodeSpec, NodeStatus
from evenkeel.kube.objects.pod import LabelSelector, Pod, PodSpec, PodStatus
from evenkeel.kube.objects.policy import BudgetSpec, BudgetStatus, PodDisruptionBudget


def node(name: str, ready: bool = True, cordoned: bool = False) -> Node:
    labels = {"node-role.kubernetes.io/control-plane": ""} if name.startswith("master") else {}
    return Node(
        metadata=Metadata(name=name, labels=labels),
        spec=NodeSpec(unschedulable=cordoned),
        status=NodeStatus(conditions=[Condition(type="Ready", status=str(ready))]),
    )


def pod(name: str, on: str, ready: bool = True, labels: dict[str, str] | None = None) -> Pod:
    return Pod(
        metadata=Metadata(
            name=name, namespace="kube-system", labels=labels or {"component": name.partition("-on-")[0]}
        ),
        spec=PodSpec(node_name=on),
        status=PodStatus(phase="Running", conditions=[Condition(type="Ready", status=str(ready))]),
    )


def cluster_state(control_planes: int = 3, workers: int = 3, unhealthy_etcd: tuple[str, ...] = ()) -> ClusterState:
    names = [f"master-{i}" for i in range(1, control_planes + 1)]
    return ClusterState(
        nodes=[node(n) for n in [*names, *(f"worker-{i}" for i in range(1, workers + 1))]],
        control_plane=[pod(f"etcd-on-{n}", n, n not in unhealthy_etcd) for n in names],
    )


def test_a_healthy_cluster_is_not_refused() -> None:
    assert preflight.require_healthy(cluster_state()) == []


@pytest.mark.parametrize(
    ("unhealthy", "value"),
    [(node("worker-9", ready=False), "not Ready"), (node("worker-9", cordoned=True), "cordoned")],
)
def test_not_ready_or_cordoned_node_is_refused_by_name(unhealthy: Node, value: str) -> None:
    state = cluster_state()
    state.nodes.append(unhealthy)
    [refusal] = preflight.require_healthy(state)
    assert (refusal.object, refusal.observed) == ("Node worker-9", value)
    assert "cluster heal" in refusal.remedy


def test_refusal_says_since_when_a_node_is_not_ready() -> None:
    state = cluster_state()
    unhealthy = node("worker-9", ready=False)
    assert unhealthy.status.conditions is not None
    unhealthy.status.conditions[0].last_transition_time = "2026-01-01T00:00:07Z"
    state.nodes.append(unhealthy)
    assert preflight.require_healthy(state)[0].observed == "not Ready since 2026-01-01T00:00:07Z"


def test_a_control_plane_pod_not_ready_is_refused_by_name() -> None:
    [refusal] = preflight.require_healthy(cluster_state(unhealthy_etcd=("master-2",)))
    assert refusal.object == "Pod kube-system/etcd-on-master-2"


@pytest.mark.parametrize(
    ("control_planes", "unhealthy", "lost", "refused"),
    [
        (3, (), ["master-1"], False),
        (3, ("master-2",), ["master-1"], True),  # quorum already reduced
        (3, ("master-1",), ["master-1"], False),  # the unhealthy member is the victim
        (3, (), ["master-1", "master-2"], True),
        (1, (), ["master-1"], True),
        (2, (), ["master-1"], True),  # two members tolerate nothing
        (5, (), ["master-1", "master-2"], False),
        (5, ("master-5",), ["master-1", "master-2"], True),
        (3, (), ["worker-1"], False),
    ],
)
def test_a_fault_that_would_cost_etcd_its_majority_is_refused(
    control_planes: int, unhealthy: tuple[str, ...], lost: list[str], refused: bool
) -> None:
    refusals = require_etcd_quorum(cluster_state(control_planes, unhealthy_etcd=unhealthy), lost)
    assert bool(refusals) is refused
    if refusals:
        assert f"quorum needs {control_planes // 2 + 1}" in refusals[0].observed


def test_fault_on_the_last_node_of_a_role_is_refused() -> None:
    [refusal] = preflight.require_surviving_nodes(cluster_state(workers=1), ["worker-1"])
    assert refusal.object == "worker nodes (1)"
    assert preflight.require_surviving_nodes(cluster_state(workers=2), ["worker-1"]) == []


def budget(allowed: int) -> PodDisruptionBudget:
    return PodDisruptionBudget(
        metadata=Metadata(name="web", namespace="kube-system"),
        spec=BudgetSpec(selector=LabelSelector(match_labels={"app": "web"})),
        status=BudgetStatus(disruptions_allowed=allowed),
    )


def test_fault_that_exceeds_a_pdb_is_refused_with_allowed_and_needed_disruptions() -> None:
    pods = [pod(f"web-{i}", "worker-1", labels={"app": "web"}) for i in range(2)]
    assert preflight.budget_violations([budget(2)], pods) == []
    [refusal] = preflight.budget_violations([budget(1)], pods)
    assert refusal.object == "PodDisruptionBudget kube-system/web"
    assert refusal.observed == "allows 1 disruption(s), but this fault disrupts 2 of its pods"


def test_pdb_of_other_pods_is_ignored() -> None:
    assert preflight.budget_violations([budget(0)], [pod("other", "worker-1", labels={"app": "other"})]) == []


def test_only_a_disposable_or_explicitly_named_cluster_may_be_disrupted() -> None:
    assert preflight.require_confirmation(True, "lab", None, False) == []
    assert preflight.require_confirmation(False, "kubeconfig", "prod", True) == []
    [refusal] = preflight.require_confirmation(False, "kubeconfig", "prod", False)
    assert "context prod" in refusal.object


def test_total_loss_fault_needs_an_opt_in_by_id() -> None:
    assert preflight.require_opt_in("F-30", "", allowed=False) == []
    assert preflight.require_opt_in("F-30", "the whole cluster loses power", allowed=True) == []
    [refusal] = preflight.require_opt_in("F-30", "the whole cluster loses power", allowed=False)
    assert str(refusal).startswith("fault F-30: the whole cluster loses power; ")
    assert "disruption.beyond" in refusal.remedy
