"""What admission does to a new pod need not be what it did to the running ones."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base import profile
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.policy import LimitRange, RuntimeClass
from evenkeel.kube.objects.storage import CSINode
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.matrix import estimate_matrix
from tests.model.impact.clusters import Manifest, container, shop_object, snapshot
from tests.model.simulation.builders import (
    MOUNT,
    app,
    cell_of,
    cluster_object,
    estimate,
    nodes,
    outcome,
    pod_spec,
    volume,
)

SPREAD_OUT = "a1 b1 c1"
NODES = nodes(SPREAD_OUT)
HARDENED = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
WITHOUT_RESOURCES = {"containers": [container() | {"resources": {}}]}
SANDBOXED = {"runtimeClassName": "sandbox"}


def enforcing(level: str, version: str = "latest") -> Manifest:
    namespace = cluster_object("Namespace", "shop")
    label = "pod-security.kubernetes.io/enforce"
    namespace["metadata"]["labels"] = {label: level, f"{label}-version": version}
    return namespace


def restricted(**context: Any) -> Manifest:
    """Return a pod spec that meets the level `restricted`, except for these fields of its container's context."""
    return {
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [container() | {"securityContext": HARDENED | context}],
    }


def limit_range(**item: Any) -> Manifest:
    return shop_object("LimitRange", "limits", spec={"limits": [{"type": "Container", **item}]})


def quota(hard: Manifest) -> Manifest:
    return shop_object("ResourceQuota", "compute", spec={"hard": hard})


def runtime_class(name: str = "sandbox", **fields: Any) -> Manifest:
    return cluster_object("RuntimeClass", name, "node.k8s.io/v1", handler="runsc", **fields)


@pytest.mark.parametrize(
    ("spec", "rejecting", "admitting"),
    [
        ({}, "restricted", "baseline"),
        (restricted(runAsNonRoot=False), "restricted", "baseline"),
        (restricted(runAsUser=0), "restricted", "baseline"),
        (restricted(allowPrivilegeEscalation=None), "restricted", "baseline"),
        (restricted(capabilities={"drop": ["ALL"], "add": ["CHOWN"]}), "restricted", "baseline"),
        (restricted() | {"securityContext": {"runAsNonRoot": True}}, "restricted", "baseline"),
        (restricted(capabilities={"add": ["NET_ADMIN"]}), "baseline", "privileged"),
        (restricted(privileged=True), "baseline", "privileged"),
        (restricted(seccompProfile={"type": "Unconfined"}), "baseline", "privileged"),
        ({"hostPID": True}, "baseline", "privileged"),
        ({"volumes": [{"name": "logs", "hostPath": {"path": "/var/log"}}]}, "baseline", "privileged"),
    ],
)
def test_pod_security_blocks_the_rollout_of_pods_that_predate_it(
    spec: Manifest, rejecting: str, admitting: str
) -> None:
    objects = [*NODES, *app("web", SPREAD_OUT, spec)]
    assert outcome("rollout", *objects, enforcing(rejecting)) == "blocked"
    assert outcome("rollout", *objects, enforcing(admitting)) == "ok"


def test_pod_security_applies_only_the_rules_of_the_pinned_version() -> None:
    objects = [*NODES, *app("web", SPREAD_OUT, restricted(capabilities={}))]
    assert outcome("rollout", *objects, enforcing("restricted", "v1.21")) == "ok"
    assert outcome("rollout", *objects, enforcing("restricted", "v1.22")) == "blocked"


@pytest.mark.parametrize(("template", "running", "effect"), [({}, restricted(), "ok"), (restricted(), {}, "unknown")])
def test_pod_security_judges_pods_as_webhooks_have_changed_them(
    template: Manifest, running: Manifest, effect: str
) -> None:
    deployment, *others = app("web", SPREAD_OUT, running)
    deployment["spec"]["template"]["spec"] = pod_spec() | template
    assert outcome("rollout", *NODES, deployment, *others, enforcing("restricted")) == effect


def test_manifests_that_violate_pod_security_are_not_ok() -> None:
    assert "Pod Security" in estimate("rollout", *app("web", 3), enforcing("restricted"), live=False).reason
    assert outcome("rollout", *app("web", 3, restricted()), enforcing("restricted"), live=False) == "ok"


@pytest.mark.parametrize(("hard", "effect"), [("3", "blocked"), ("4", "ok")])
def test_the_default_resources_of_manifests_are_charged_to_quotas(hard: str, effect: str) -> None:
    objects = [*app("web", 3, WITHOUT_RESOURCES), limit_range(default={"cpu": "1"}), quota({"limits.cpu": hard})]
    assert outcome("rollout", *objects, live=False) == effect


@pytest.mark.parametrize(("default", "effect"), [({"memory": "1Gi"}, "blocked"), ({"cpu": "1"}, "ok")])
def test_a_quota_is_satisfied_only_by_a_default_for_its_resource(default: Manifest, effect: str) -> None:
    objects = [*app("web", SPREAD_OUT, WITHOUT_RESOURCES), limit_range(default=default), quota({"limits.cpu": "9"})]
    assert outcome("rollout", *NODES, *objects) == effect


@pytest.mark.parametrize(("cpu", "effect"), [("5", "stuck"), ("1", "out")])
def test_a_replacement_must_fit_with_the_requests_of_a_newer_limit_range(cpu: str, effect: str) -> None:
    objects = [*app("web", "a1", WITHOUT_RESOURCES), limit_range(defaultRequest={"cpu": cpu})]
    assert outcome("drain", *NODES, *objects) == effect


@pytest.mark.parametrize(
    ("item", "effect"),
    [
        ({"default": {"cpu": "1"}, "maxLimitRequestRatio": {"cpu": "2"}}, "blocked"),
        ({"default": {"cpu": "1"}, "maxLimitRequestRatio": {"cpu": "10"}}, "ok"),
        ({"type": "Pod", "max": {"cpu": "1"}}, "blocked"),
        ({"type": "Pod", "min": {"cpu": "1"}}, "blocked"),
        ({"type": "Pod", "min": {"cpu": "10m"}}, "ok"),
    ],
)
def test_a_limit_range_also_bounds_ratios_and_whole_pods(item: Manifest, effect: str) -> None:
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT), limit_range(**item)) == effect


@pytest.mark.parametrize(
    ("runtime", "effect"),
    [
        (runtime_class(), "ok"),
        (runtime_class("other"), "blocked"),
        (runtime_class(scheduling={"nodeSelector": {"sandbox": "true"}}), "blocked"),
        (runtime_class(overhead={"podFixed": {"cpu": "4"}}), "blocked"),
    ],
    ids=["unchanged", "deleted", "selector", "overhead"],
)
def test_new_pods_follow_their_runtime_class_as_it_is_now(runtime: Manifest, effect: str) -> None:
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT, SANDBOXED), runtime) == effect


def test_a_runtime_class_can_pin_manifests_to_one_zone() -> None:
    runtime = runtime_class(scheduling={"nodeSelector": {"topology.kubernetes.io/zone": "eu-1a"}})
    assert outcome("zone", *app("web", 3, SANDBOXED), runtime, live=False) == "stuck?"


@pytest.mark.parametrize("kind", [Namespace, LimitRange, RuntimeClass, CSINode])
def test_a_rollout_is_unknown_when_a_kind_that_may_reject_its_pods_was_not_read(kind: type[Object]) -> None:
    parsed = snapshot(*NODES, *app("web", SPREAD_OUT, SANDBOXED | MOUNT), *volume(mode="ReadWriteMany"))
    partial = Snapshot(parsed.objects, source="saved", taken=parsed.taken, unreadable={kind: "forbidden"})
    assert cell_of(estimate_matrix(partial, profile.load("kubeadm")), "rollout").effect == "unknown"
