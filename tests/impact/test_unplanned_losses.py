"""A pod, a node or a zone goes without warning."""

from __future__ import annotations

import pytest

from evenkeel import profile
from evenkeel.impact import matrix
from evenkeel.result.matrix import Effect, Scenario
from tests.impact.clusters import cell, container, estimated, named, node, pods, snapshot, web

NODES = [node("a", "east"), node("b", "west"), node("c", "west")]
TOLERATES = {
    "tolerations": [
        {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    ]
}


def test_a_service_of_one_pod_is_out_for_as_long_as_such_pods_took_to_start() -> None:
    found = cell(Scenario.POD, *NODES, *web(1), *pods("a", starts_s=42))
    assert (found.effect, found.seconds, found.worst) == (Effect.OUT, 42 + 1, "Pod shop/web-0")
    assert found.causes[0].controls == ["APP-01"]


def test_a_service_of_one_pod_is_out_even_if_it_was_ready_in_the_second_of_its_creation() -> None:
    assert cell(Scenario.POD, *NODES, *web(1), *pods("a", starts_s=0)).effect is Effect.OUT


def test_the_row_of_services_with_the_same_pods_is_that_of_the_preferred_one() -> None:
    objects = snapshot(*NODES, *web(1), *pods("a"), named("Service", "admin", spec={"selector": {"app": "web"}}))
    for name in ("shop/admin", "shop/web"):
        rows = matrix.of(objects, profile.load("kubeadm"), name).rows
        assert [row.name for row in rows if not row.shared] == [name]


def test_nobody_notices_the_loss_of_one_pod_of_two() -> None:
    assert cell(Scenario.POD, *NODES, *web(2), *pods("a", "b")).effect is Effect.OK


def test_a_pod_without_readiness_probe_gets_requests_before_it_can_serve() -> None:
    found = cell(Scenario.POD, *NODES, *web(2), *pods("a", "b", spec={"containers": [container(probed=False)]}))
    assert (found.effect, found.share) == (Effect.PART, 0.5)


def test_a_pod_that_nobody_would_make_anew_is_stuck() -> None:
    assert (
        cell(
            Scenario.POD, *NODES, named("Service", "web", spec={"selector": {"app": "web"}}), *pods("a", kind="")
        ).effect
        is Effect.STUCK
    )


def test_the_pods_of_a_dead_node_are_sent_their_share_until_it_counts_as_lost() -> None:
    found = cell(Scenario.NODE, *NODES, *web(3), *pods("a", "b", "b"))
    assert (found.effect, found.seconds, found.share, found.worst) == (Effect.PART, 50, 0.667, "Node b")


def test_pods_that_share_a_node_are_out_until_they_are_replaced_elsewhere() -> None:
    found = cell(Scenario.NODE, *NODES, *web(2), *pods("a", "a", spec=TOLERATES))
    assert (found.effect, found.seconds, found.worst) == (Effect.OUT, 50 + 300 + 9, "Node a")
    assert found.over


def test_pods_that_share_a_zone_are_out_when_it_dies() -> None:
    found = cell(Scenario.ZONE, *NODES, *web(2), *pods("b", "c", spec=TOLERATES))
    assert (found.effect, found.worst) == (Effect.OUT, "Zone west")
    assert cell(Scenario.NODE, *NODES, *web(2), *pods("b", "c")).effect is Effect.PART


def test_a_pod_that_fits_on_no_other_node_is_stuck() -> None:
    large = {"containers": [container(cpu="3")]}
    crowd = [named("Pod", f"other-{n}", spec={"nodeName": n, "containers": [container(cpu="2")]}) for n in "bc"]
    found = cell(Scenario.NODE, *NODES, *web(1), *pods("a", spec=large), *crowd)
    assert (found.effect, found.seconds) == (Effect.STUCK, None)
    assert found.causes[-1].controls == ["SYS-21"]


def test_a_statefulset_makes_no_other_pod_while_its_node_is_silent() -> None:
    assert cell(Scenario.NODE, *NODES, *web(1, "StatefulSet"), *pods("a", kind="StatefulSet")).effect is Effect.STUCK


@pytest.mark.parametrize(("source", "effect"), [({"local": {"path": "/disk"}}, Effect.STUCK), ({}, Effect.OUT)])
def test_a_volume_decides_whether_a_pod_can_start_elsewhere(source: dict[str, object], effect: Effect) -> None:
    claim = named("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"], "volumeName": "disk"})
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": source}
    mounted = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    found = cell(Scenario.NODE, *NODES, claim, volume, *web(1, spec=mounted), *pods("a", spec=mounted))
    assert found.effect is effect
    if effect is Effect.OUT:  # six minutes until it is taken from the dead node
        assert found.seconds is not None
        assert found.seconds > 360


def test_a_service_without_ready_pods_is_down_now() -> None:
    [row, *others] = estimated(*NODES, *web(2)).rows
    assert (row.down, row.cells) == ("no pod is Ready", [])
    assert row.workloads == ["Deployment shop/web"], "what controls say about it is no advice"
    assert [other.name for other in others if not other.shared] == [], "it has one row"


def test_a_controller_manager_that_dies_too_is_replaced_before_anybody_notices_the_dead_pods() -> None:
    held = {"holderIdentity": "a_0b1c", "leaseDurationSeconds": 15}
    lease = named("Lease", "kube-controller-manager", "coordination.k8s.io/v1", spec=held)
    lease["metadata"]["namespace"] = "kube-system"
    found = cell(Scenario.NODE, *NODES, lease, *web(2), *pods("a", "b"))
    assert (found.worst, found.seconds) == ("Node a", 50 + 15)


@pytest.mark.parametrize(("operations", "effect"), [(["CREATE"], Effect.STUCK), (["DELETE"], Effect.OUT)])
def test_a_webhook_that_must_allow_its_own_pods_never_comes_back(operations: list[str], effect: Effect) -> None:
    rules = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": operations, "resources": ["pods"]}]
    called = {"service": {"namespace": "shop", "name": "web"}}
    webhook = {"name": "pods.example", "clientConfig": called, "failurePolicy": "Fail", "rules": rules}
    asked = {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "guard"},
        "webhooks": [webhook],
    }
    found = cell(Scenario.POD, *NODES, asked, *web(1), *pods("a"))
    assert found.effect is effect
    assert ("SYS-23" in found.causes[0].controls) == (effect is Effect.STUCK)


def test_a_pod_that_its_own_webhook_must_agree_to_never_comes_back() -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    hook = {"name": "web.example", "clientConfig": {"service": {"namespace": "shop", "name": "web"}}, "rules": [rule]}
    kind = "ValidatingWebhookConfiguration"
    asks = named(kind, "web", "admissionregistration.k8s.io/v1", webhooks=[hook])
    one = [*NODES, *web(1), *pods("a", spec=TOLERATES)]
    for loss in (Scenario.POD, Scenario.NODE):
        assert cell(loss, *one).effect is Effect.OUT
        assert cell(loss, *one, asks).effect is Effect.STUCK
        others = {"matchLabels": {"app": "other"}}
        spared = named(kind, "web", "admissionregistration.k8s.io/v1", webhooks=[{**hook, "objectSelector": others}])
        assert cell(loss, *one, spared).effect is Effect.OUT


def test_where_a_node_serves_only_with_its_own_pods_the_loss_of_one_is_seen_there() -> None:
    workload, service = web(1, "DaemonSet")
    service["spec"] |= {"type": "NodePort", "externalTrafficPolicy": "Local"}
    found = cell(Scenario.POD, *NODES, workload, service, *pods("a", "b", kind="DaemonSet"))
    assert (found.effect, found.share, found.seconds) == (Effect.PART, 0.5, 9)
