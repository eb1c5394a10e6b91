"""Estimates for involuntary disruptions: the sudden failure of a pod, node or zone."""

from __future__ import annotations

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.model.impact import matrix
from tests.model.impact.clusters import cell, container, estimate_matrix, node, pods, shop_object, snapshot, web

NODES = [node("a", "east"), node("b", "west"), node("c", "west")]
DEFAULT_TOLERATION = {
    "tolerations": [
        {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    ]
}


def test_a_single_replica_is_out_for_its_observed_startup_time() -> None:
    estimate = cell(Scenario.POD, *NODES, *web(1), *pods("a", starts_s=42))
    assert (estimate.effect, estimate.seconds, estimate.worst_case_target) == (Effect.OUT, 42 + 1, "Pod shop/web-0")
    assert estimate.causes[0].controls == ["APP-01"]


def test_a_single_replica_is_out_even_if_it_starts_instantly() -> None:
    assert cell(Scenario.POD, *NODES, *web(1), *pods("a", starts_s=0)).effect is Effect.OUT


def test_services_that_select_the_same_pods_share_the_row_of_the_preferred_service() -> None:
    objects = snapshot(*NODES, *web(1), *pods("a"), shop_object("Service", "admin", spec={"selector": {"app": "web"}}))
    for name in ("shop/admin", "shop/web"):
        rows = matrix.estimate_matrix(objects, profile.load("kubeadm"), name).rows
        assert [row.name for row in rows if not row.shared] == [name]


def test_killing_one_of_two_pods_has_no_impact() -> None:
    assert cell(Scenario.POD, *NODES, *web(2), *pods("a", "b")).effect is Effect.OK


def test_a_pod_without_readiness_probe_gets_requests_before_it_can_serve() -> None:
    estimate = cell(Scenario.POD, *NODES, *web(2), *pods("a", "b", spec={"containers": [container(probed=False)]}))
    assert (estimate.effect, estimate.share) == (Effect.PART, 0.5)


def test_a_pod_without_a_controller_is_stuck() -> None:
    assert (
        cell(
            Scenario.POD, *NODES, shop_object("Service", "web", spec={"selector": {"app": "web"}}), *pods("a", kind="")
        ).effect
        is Effect.STUCK
    )


def test_pods_of_a_failed_node_receive_traffic_until_the_node_is_marked_not_ready() -> None:
    estimate = cell(Scenario.NODE, *NODES, *web(3), *pods("a", "b", "b"))
    assert (estimate.effect, estimate.seconds, estimate.share, estimate.worst_case_target) == (
        Effect.PART,
        50,
        0.667,
        "Node b",
    )


def test_pods_that_share_a_node_are_out_until_they_are_replaced_elsewhere() -> None:
    estimate = cell(Scenario.NODE, *NODES, *web(2), *pods("a", "a", spec=DEFAULT_TOLERATION))
    assert (estimate.effect, estimate.seconds, estimate.worst_case_target) == (Effect.OUT, 50 + 300 + 9, "Node a")
    assert estimate.exceeds_limit


def test_pods_that_share_a_zone_are_out_when_it_dies() -> None:
    estimate = cell(Scenario.ZONE, *NODES, *web(2), *pods("b", "c", spec=DEFAULT_TOLERATION))
    assert (estimate.effect, estimate.worst_case_target) == (Effect.OUT, "Zone west")
    assert cell(Scenario.NODE, *NODES, *web(2), *pods("b", "c")).effect is Effect.PART


def test_an_unschedulable_replacement_pod_is_stuck() -> None:
    large = {"containers": [container(cpu="3")]}
    other_pods = [
        shop_object("Pod", f"other-{n}", spec={"nodeName": n, "containers": [container(cpu="2")]}) for n in "bc"
    ]
    estimate = cell(Scenario.NODE, *NODES, *web(1), *pods("a", spec=large), *other_pods)
    assert (estimate.effect, estimate.seconds) == (Effect.STUCK, None)
    assert estimate.causes[-1].controls == ["SYS-21"]


def test_a_statefulset_does_not_replace_a_pod_on_an_unreachable_node() -> None:
    assert cell(Scenario.NODE, *NODES, *web(1, "StatefulSet"), *pods("a", kind="StatefulSet")).effect is Effect.STUCK


@pytest.mark.parametrize(("source", "effect"), [({"local": {"path": "/disk"}}, Effect.STUCK), ({}, Effect.OUT)])
def test_a_volume_decides_whether_a_pod_can_start_elsewhere(source: dict[str, object], effect: Effect) -> None:
    claim = shop_object("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"], "volumeName": "disk"})
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": source}
    mounted = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    estimate = cell(Scenario.NODE, *NODES, claim, volume, *web(1, spec=mounted), *pods("a", spec=mounted))
    assert estimate.effect is effect
    if effect is Effect.OUT:  # six minutes until it is detached from the dead node
        assert estimate.seconds is not None
        assert estimate.seconds > 360


def test_a_service_without_ready_pods_is_down_now() -> None:
    [row, *others] = estimate_matrix(*NODES, *web(2)).rows
    assert (row.down_reason, row.cells) == ("no pod is Ready", [])
    assert row.workloads == ["Deployment shop/web"], "what controls say about it is no advice"
    assert [other.name for other in others if not other.shared] == [], "it has one row"


def test_failover_of_the_controller_manager_delays_the_detection_of_a_node_failure() -> None:
    lease_spec = {"holderIdentity": "a_0b1c", "leaseDurationSeconds": 15}
    lease = shop_object("Lease", "kube-controller-manager", "coordination.k8s.io/v1", spec=lease_spec)
    lease["metadata"]["namespace"] = "kube-system"
    estimate = cell(Scenario.NODE, *NODES, lease, *web(2), *pods("a", "b"))
    assert (estimate.worst_case_target, estimate.seconds) == ("Node a", 50 + 15)


@pytest.mark.parametrize(("operations", "effect"), [(["CREATE"], Effect.STUCK), (["DELETE"], Effect.OUT)])
def test_a_webhook_that_intercepts_the_creation_of_its_own_pods_is_stuck(operations: list[str], effect: Effect) -> None:
    rules = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": operations, "resources": ["pods"]}]
    client_config = {"service": {"namespace": "shop", "name": "web"}}
    webhook = {"name": "pods.example", "clientConfig": client_config, "failurePolicy": "Fail", "rules": rules}
    webhook_configuration = {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "guard"},
        "webhooks": [webhook],
    }
    estimate = cell(Scenario.POD, *NODES, webhook_configuration, *web(1), *pods("a"))
    assert estimate.effect is effect
    assert ("SYS-23" in estimate.causes[0].controls) == (effect is Effect.STUCK)


def test_a_webhook_is_not_stuck_if_its_object_selector_exempts_its_own_pods() -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    hook = {"name": "web.example", "clientConfig": {"service": {"namespace": "shop", "name": "web"}}, "rules": [rule]}
    kind = "ValidatingWebhookConfiguration"
    webhook_configuration = shop_object(kind, "web", "admissionregistration.k8s.io/v1", webhooks=[hook])
    objects = [*NODES, *web(1), *pods("a", spec=DEFAULT_TOLERATION)]
    for scenario in (Scenario.POD, Scenario.NODE):
        assert cell(scenario, *objects).effect is Effect.OUT
        assert cell(scenario, *objects, webhook_configuration).effect is Effect.STUCK
        others = {"matchLabels": {"app": "other"}}
        exempting_configuration = shop_object(
            kind, "web", "admissionregistration.k8s.io/v1", webhooks=[{**hook, "objectSelector": others}]
        )
        assert cell(scenario, *objects, exempting_configuration).effect is Effect.OUT


def test_with_external_traffic_policy_local_a_pod_failure_fails_the_requests_to_its_node() -> None:
    workload, service = web(1, "DaemonSet")
    service["spec"] |= {"type": "NodePort", "externalTrafficPolicy": "Local"}
    estimate = cell(Scenario.POD, *NODES, workload, service, *pods("a", "b", kind="DaemonSet"))
    assert (estimate.effect, estimate.share, estimate.seconds) == (Effect.PART, 0.5, 9)


def test_pods_in_a_cluster_of_one_node_need_another_node_and_not_a_spreading_rule() -> None:
    [cause, *_] = cell(Scenario.NODE, node("n1"), *web(2), *pods("n1", "n1")).causes
    assert cause.remedy.startswith("Add a second node")
