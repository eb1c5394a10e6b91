"""A single pod that no request passes through is shown as out, but fails no audit. Anything in doubt does."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel import profile
from evenkeel.impact import matrix
from evenkeel.result.matrix import Effect, Row, Scenario
from tests.impact.clusters import Manifest, cell, container, estimate_matrix, node, pods, shop_object, snapshot, web

RBAC = "rbac.authorization.k8s.io/v1"
INGRESS = shop_object("Ingress", "web", "networking.k8s.io/v1", spec={"defaultBackend": {"service": {"name": "web"}}})


def pod(image: str = "web", replicas: int = 1, **fields: object) -> Manifest:
    main = container() | {"image": f"registry.example/{image}:1"} | fields
    return web(replicas, spec={"containers": [main], "serviceAccountName": "web"})[0]


def service(port_name: str) -> Manifest:
    return shop_object("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"name": port_name, "port": 80}]})


def may_change(resource: str, *, elects: bool = True) -> list[Manifest]:
    resources = [resource, "leases"] if elects else [resource]
    rules = [{"apiGroups": ["", "coordination.k8s.io"], "resources": resources, "verbs": ["watch", "update"]}]
    subjects = [{"kind": "ServiceAccount", "name": "web", "namespace": "shop"}]
    binding = shop_object("RoleBinding", "web", RBAC, roleRef={"kind": "Role", "name": "web"}, subjects=subjects)
    return [shop_object("Role", "web", RBAC, rules=rules), binding]


@pytest.mark.parametrize(
    "objects",
    [
        pytest.param([pod(), *may_change("configmaps")], id="controller"),
        pytest.param([pod(), service("healthz"), *may_change("configmaps")], id="controller that is only monitored"),
        pytest.param([pod(command=["celery", "beat"])], id="scheduler"),
        pytest.param([pod("queue-exporter"), service("http")], id="exporter"),
        pytest.param([pod("kafka-ui"), service("http"), INGRESS], id="console of a data store"),
        pytest.param([pod("dashboard"), service("http"), *may_change("pods")], id="dashboard of the cluster"),
    ],
)
def test_the_outage_of_an_auxiliary_pod_is_shown_without_a_limit(objects: list[Manifest]) -> None:
    outage = cell(Scenario.NODE, *objects, live=False)
    assert (outage.effect, outage.exceeds_limit) == (Effect.OUT, False)


@pytest.mark.parametrize(
    "objects",
    [
        pytest.param([pod()], id="worker"),
        pytest.param([pod(), *may_change("pods", elects=False)], id="worker with permissions"),
        pytest.param([pod(), service("metrics")], id="worker with metrics"),
        pytest.param([pod(), service("webhook"), *may_change("configmaps")], id="controller that serves"),
        pytest.param([pod(ports=[{"containerPort": 80, "hostPort": 80}]), *may_change("ingresses")], id="host port"),
        pytest.param([pod(), *may_change("volumeattachments")], id="controller that other pods wait for"),
        pytest.param([pod(replicas=2), *may_change("configmaps")], id="controller that is meant to be redundant"),
        pytest.param([pod(command=["celery", "beat"]), service("http")], id="scheduler that serves"),
        pytest.param([pod("invoice-exporter"), service("http"), INGRESS], id="exporter for customers"),
        pytest.param([pod("shop-ui"), service("http")], id="front end"),
        pytest.param([pod("sales-dashboard"), service("http")], id="dashboard as a product"),
    ],
)
def test_a_pod_that_clients_may_need_keeps_its_limit(objects: list[Manifest]) -> None:
    assert cell(Scenario.NODE, *objects, live=False).exceeds_limit


def test_a_critical_workload_is_never_auxiliary() -> None:
    kubeadm = profile.load("kubeadm")
    application = msgspec.structs.replace(kubeadm.application, critical=("shop/web",))
    objects = snapshot(pod(), *may_change("configmaps"), live=False)
    [row] = matrix.estimate_matrix(objects, msgspec.structs.replace(kubeadm, application=application)).rows
    assert any(each.exceeds_limit for each in row.cells)


def test_the_headless_service_of_several_stateful_sets_repeats_no_limit() -> None:
    def member(name: str) -> list[Manifest]:
        labels = {"app": "store", "part": name}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container()]}}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        return [
            shop_object("StatefulSet", name, "apps/v1", spec=spec),
            shop_object("Service", name, spec={"selector": labels}),
        ]

    def limited(rows: list[Row]) -> set[str]:
        return {row.name for row in rows if any(each.exceeds_limit for each in row.cells)}

    peers = shop_object("Service", "peers", spec={"clusterIP": "None", "selector": {"app": "store"}})
    assert limited(estimate_matrix(peers, *member("a"), *member("b"), live=False).rows) == {"shop/a", "shop/b"}
    assert "shop/peers" in limited(estimate_matrix(peers, *member("a"), member("b")[0], live=False).rows)


@pytest.mark.parametrize("scenario", [Scenario.NODE, Scenario.DRAIN])
def test_on_one_node_the_cause_is_the_node_and_not_a_missing_spread_rule(scenario: Scenario) -> None:
    alone = cell(scenario, node("a"), *web(2), *pods("a", "a"))
    assert [(cause.object, cause.what) for cause in alone.causes] == [("the cluster", "has only one node")]
    assert cell(scenario, node("a"), node("b"), *web(2), *pods("a", "a")).causes[0].object == "Deployment shop/web"


@pytest.mark.parametrize(
    ("objects", "remedy"),
    [
        ([pod()], "Run two pods if they keep no local data, sessions or timers: "),
        ([pod("nginx")], "Run two pods: "),
        ([pod("nginx", ports=[{"containerPort": 80, "hostPort": 80}])], "Don't just add a pod: it uses a port"),
    ],
)
def test_a_second_pod_is_offered_without_a_condition_only_on_evidence(objects: list[Manifest], remedy: str) -> None:
    assert cell(Scenario.NODE, *objects, service("http"), live=False).causes[0].remedy.startswith(remedy)


def renamed(workload: Manifest, name: str, namespace: str = "shop", **spec: object) -> Manifest:
    return workload | {"metadata": {"name": name, "namespace": namespace}, "spec": workload["spec"] | spec}


def auxiliary_workloads(*objects: Manifest) -> list[str]:
    return [name for row in estimate_matrix(*objects, live=False).rows if row.auxiliary for name in row.workloads]


@pytest.mark.parametrize(("name", "namespace"), [("web-staging", "shop"), ("web", "shop-dev")])
def test_a_staging_copy_has_no_limit_only_beside_its_original(name: str, namespace: str) -> None:
    copy = renamed(pod(), name, namespace)
    assert auxiliary_workloads(copy, pod()) == [f"Deployment {namespace}/{name}"]
    assert not auxiliary_workloads(copy, renamed(pod(), "cart", "store"))


@pytest.mark.parametrize(("port_name", "expected"), [("http", True), ("webhook", False)])
def test_an_operator_is_auxiliary_unless_it_serves_a_webhook(port_name: str, expected: bool) -> None:
    objects = [renamed(pod(), "queue-operator"), service(port_name), *may_change("statefulsets", elects=False)]
    assert bool(auxiliary_workloads(*objects)) is expected


@pytest.mark.parametrize(
    ("workload", "expected"),
    [
        (pod("indexer", readinessProbe=None), True),
        (pod("cloudflared", readinessProbe=None), False),
        (pod("indexer", readinessProbe=None, ports=[{"containerPort": 80}]), False),
    ],
)
def test_a_singleton_by_design_is_auxiliary_if_no_client_reaches_it(workload: Manifest, expected: bool) -> None:
    other_service = shop_object("Service", "cart", spec={"selector": {"app": "cart"}})
    assert bool(auxiliary_workloads(renamed(workload, "web", strategy={"type": "Recreate"}), other_service)) is expected
    assert not auxiliary_workloads(workload, other_service)


def test_a_single_pod_that_an_affinity_pins_to_a_node_is_the_finding_about_its_replicas() -> None:
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["big"]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
    cause = cell(Scenario.DRAIN, *web(1, spec={"affinity": affinity}), live=False).causes[0]
    assert (cause.what, "APP-01" in cause.controls) == ("may run only on node big", True)
