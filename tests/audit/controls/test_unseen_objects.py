"""What manifests don't show is unknown, not missing."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.advice import FindingClassifier
from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.objects.cluster import Node
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import Manifest, cell, estimate_matrix, node, shop_object, snapshot, web

SPREAD = {"mutate": {"patchStrategicMerge": {"spec": {"template": {"spec": {"+(topologySpreadConstraints)": []}}}}}}
BUDGET = {"generate": {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}}
ALB_INGRESS = shop_object(
    "Ingress",
    "web",
    "networking.k8s.io/v1",
    spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}},
)
ALB_INGRESS["metadata"]["annotations"] = {"alb.ingress.kubernetes.io/target-type": "ip"}


def verdict(control: str, *objects: Manifest, live: bool = False) -> str:
    return evaluate_alone(
        catalogue.all_controls()[control], snapshot(*objects, live=live), profile.load("kubeadm")
    ).verdict


def cluster_object(kind: str, name: str, version: str, **rest: object) -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **rest}


def kyverno(action: Manifest, **resources: list[str]) -> Manifest:
    rule = {"match": {"any": [{"resources": {"kinds": ["Deployment"], **resources}}]}, **action}
    return cluster_object("ClusterPolicy", "defaults", "kyverno.io/v1", spec={"rules": [rule]})


def test_the_quantities_of_a_node_may_be_numbers() -> None:
    amounts = {"cpu": 32, "memory": 1.5e9, "pods": 110}
    manifest = node("a") | {"status": {"allocatable": amounts, "capacity": amounts}}
    [parsed] = snapshot(manifest, live=False).list_objects(Node)
    assert parsed.status.allocatable == amounts


def test_a_missing_gateway_fails_only_where_the_gateways_are_known() -> None:
    version = "networking.istio.io/v1"
    route = shop_object("VirtualService", "web", version, spec={"hosts": ["shop.example"], "gateways": ["public"]})
    assert verdict("ACC-22", route) == "unknown"
    assert verdict("ACC-22", route, shop_object("Gateway", "internal", version, spec={})) == "fail"
    assert verdict("ACC-22", route, live=True) == "fail"


def test_a_missing_readiness_gate_is_unknown_unless_the_namespace_is_seen() -> None:
    objects = [ALB_INGRESS, *web(2)]
    assert cell(Scenario.ROLLOUT, *objects, live=False).effect is Effect.UNKNOWN
    assert not FindingClassifier(estimate_matrix(*objects, live=False)).unknown_impact, "other advice stays advice"
    seen = cell(Scenario.ROLLOUT, *objects, cluster_object("Namespace", "shop", "v1"), live=False)
    assert "no readiness gate" in seen.causes[0].what


@pytest.mark.parametrize(
    "policy",
    [
        kyverno(SPREAD),
        kyverno(SPREAD, kinds=["v1/Pod"], namespaces=["sh*"]),
        cluster_object("Assign", "a", "mutations.gatekeeper.sh/v1", spec={"location": "spec.affinity.podAntiAffinity"}),
        cluster_object(
            "MutatingAdmissionPolicy",
            "a",
            "admissionregistration.k8s.io/v1beta1",
            spec={"mutations": [{"applyConfiguration": {"expression": "Object.spec{topologySpreadConstraints: []}"}}]},
        ),
    ],
)
def test_a_policy_that_may_spread_pods_makes_their_placement_unknown(policy: Manifest) -> None:
    assert verdict("APP-19", policy, *web(2)) == "unknown"
    assert cell(Scenario.NODE, policy, *web(2), live=False).effect is Effect.UNKNOWN
    assert cell(Scenario.NODE, policy, *web(1), live=False).effect is Effect.OUT


@pytest.mark.parametrize(
    "policy",
    [
        kyverno(SPREAD, kinds=["StatefulSet"]),
        kyverno(SPREAD, namespaces=["other"]),
        kyverno({"validate": SPREAD["mutate"]}),
        kyverno(BUDGET),
    ],
)
def test_a_policy_that_cannot_spread_the_pods_changes_nothing(policy: Manifest) -> None:
    assert verdict("APP-19", policy, *web(2)) == "fail"
    assert cell(Scenario.NODE, policy, *web(2), live=False).effect is Effect.OUT


def test_a_policy_that_generates_budgets_makes_a_drain_unknown() -> None:
    assert (verdict("APP-12", *web(2)), verdict("APP-12", kyverno(BUDGET), *web(2))) == ("fail", "unknown")
    assert cell(Scenario.DRAIN, *web(2), live=False).effect is Effect.OUT
    assert cell(Scenario.DRAIN, kyverno(BUDGET), *web(2), live=False).effect is Effect.UNKNOWN


def test_a_monitor_that_the_labels_of_an_unseen_namespace_may_select_is_unknown() -> None:
    version = "monitoring.coreos.com/v1"
    selection = {"podMonitorSelector": {}, "podMonitorNamespaceSelector": {"matchLabels": {"monitored": "yes"}}}
    monitor = shop_object("PodMonitor", "web", version, spec={"selector": {"matchLabels": {"app": "web"}}})
    objects = [shop_object("Prometheus", "main", version, spec=selection), monitor, *web(2)]
    assert verdict("LCM-13", *objects) == "unknown"
    assert verdict("LCM-13", *objects, cluster_object("Namespace", "shop", "v1")) == "fail"
