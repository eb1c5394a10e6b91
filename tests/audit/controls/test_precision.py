"""A finding counts only if the manifests prove it, and if an owner who wants high availability would act on it."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.audit import catalogue
from evenkeel.audit.advice import ADVICE, FindingClassifier
from evenkeel.audit.expect import Finding
from evenkeel.base import profile
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario
from tests.audit.controls.arguments import evaluate_alone
from tests.audit.controls.test_advice import counts, running
from tests.audit.controls.test_unseen_objects import cluster_object, verdict
from tests.model.impact.clusters import Manifest, container, shop_object, snapshot, web

MONITORING = "monitoring.coreos.com/v1"


def shop_namespace(**labels: str) -> Manifest:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": labels}}


@pytest.mark.parametrize(
    ("labels", "port", "expected"),
    [
        ({}, "stats", "fail"),
        ({"istio-injection": "disabled"}, "stats", "fail"),
        ({"istio.io/rev": "stable"}, "stats", "unknown"),
        ({}, "http-envoy-prom", "unknown"),
    ],
)
def test_a_port_that_a_sidecar_may_bring_is_unknown(labels: dict[str, str], port: str, expected: str) -> None:
    workload, service = web(2)
    service["spec"]["ports"] = [{"port": 80, "targetPort": port}]
    monitor = shop_object(
        "PodMonitor", "web", MONITORING, spec={"selector": {}, "podMetricsEndpoints": [{"port": port}]}
    )
    for control in ("LCM-13", "ACC-01"):
        assert verdict(control, shop_namespace(**labels), workload, service, monitor) == expected


@pytest.mark.parametrize(
    ("repository", "revision", "expected"),
    [
        ("registry.example/charts", "7", "pass"),
        ("oci://registry.example/charts", "1.2", "pass"),
        ("https://charts.example", "20250101", "pass"),
        ("https://charts.example", "${VERSION}", "pass"),
        ("https://charts.example", "1.2", "fail"),
        ("registry.example/charts", "1.*", "fail"),
    ],
)
def test_a_tag_of_a_chart_in_a_registry_is_a_fixed_revision(repository: str, revision: str, expected: str) -> None:
    source = {"repoURL": repository, "chart": "web", "targetRevision": revision}
    spec = {"source": source, "syncPolicy": {"automated": {"prune": True, "selfHeal": True}}}
    assert verdict("LCM-01", shop_object("Application", "web", "argoproj.io/v1alpha1", spec=spec)) == expected


def test_a_database_that_velero_may_back_up_is_unknown() -> None:
    database = shop_object("Cluster", "db", "postgresql.cnpg.io/v1", spec={"instances": 2})
    schedule = shop_object("Schedule", "daily", "velero.io/v1", spec={"template": {}})
    assert (verdict("LCM-18", database), verdict("LCM-18", database, schedule)) == ("fail", "unknown")


def test_an_image_name_that_a_build_tool_fills_in_is_unknown() -> None:
    assert [verdict("APP-28", *running(image=name)) for name in ("checkout", "nginx")] == ["unknown", "fail"]


def test_the_tag_and_the_probe_of_a_sidecar_are_advice() -> None:
    sidecar = {"name": "helper", "image": "registry.example/helper:latest", "ports": [{"containerPort": 81}]}
    for containers, expected in (([container(), sidecar], False), ([sidecar, container()], True)):
        workload, service = web(2, spec={"containers": containers})
        service["spec"]["ports"] = [{"port": 81}]
        assert [counts(control, workload, service) for control in ("APP-28", "APP-04")] == [expected, expected]


def test_findings_about_a_workload_without_pods_are_advice() -> None:
    assert [counts("APP-28", *running(replicas, image="nginx")) for replicas in (0, 1)] == [False, True]


def test_missing_requests_of_a_single_pod_count_also_without_a_service() -> None:
    assert counts("APP-22", running(1)[0])


@pytest.mark.parametrize(("group", "expected"), [("certificates.example", False), ("apps", True)])
def test_a_long_timeout_counts_only_for_a_webhook_that_can_stop_workloads(group: str, expected: bool) -> None:
    webhook = {
        "name": "check",
        "timeoutSeconds": 30,
        "clientConfig": {"url": "https://check.example"},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}},
        "rules": [{"apiGroups": [group], "resources": ["*"]}],
    }
    version = "admissionregistration.k8s.io/v1"
    assert (
        counts("SYS-23", cluster_object("ValidatingWebhookConfiguration", "a", version, webhooks=[webhook])) is expected
    )


def test_a_prometheus_without_rules_needs_no_alertmanager() -> None:
    spec = {"replicas": 2, "topologySpreadConstraints": [{"topologyKey": "kubernetes.io/hostname"}]}
    assert not counts("LCM-12", shop_object("Prometheus", "main", MONITORING, spec=spec))
    assert counts("LCM-12", shop_object("Prometheus", "main", MONITORING, spec=spec | {"ruleSelector": {}}))


def test_an_unknown_impact_makes_only_those_findings_count_that_could_cause_an_outage() -> None:
    name = "Deployment shop/web"
    row = Row(name="shop/web", workloads=[name], cells=[Cell(scenario=Scenario.NODE, effect=Effect.UNKNOWN)])
    classifier = FindingClassifier(Matrix(rows=[row]))
    controls = catalogue.all_controls()
    assert classifier.severity(controls["LCM-06"], Finding(name, "", None, "shares an account")) == ADVICE
    assert classifier.severity(controls["APP-19"], Finding(name, "", None, "is not spread")) != ADVICE


def test_four_members_of_a_quorum_are_advice() -> None:
    cluster = shop_object("RabbitmqCluster", "queue", "rabbitmq.com/v1beta1", spec={"replicas": 4})
    control = catalogue.all_controls()["LCM-16"]
    findings = evaluate_alone(control, snapshot(cluster, live=False), profile.load("kubeadm")).findings
    assert [finding.minor for finding in findings] == [True]


def test_traces_in_memory_are_advice_unless_the_profile_requires_tracing() -> None:
    jaeger = shop_object("Jaeger", "traces", "jaegertracing.io/v1", spec={})
    assert not counts("LCM-15", jaeger)
    kubeadm = profile.load("kubeadm")
    strict = replace(kubeadm, lifecycle=replace(kubeadm.lifecycle, required=("tracing",)))
    findings = evaluate_alone(catalogue.all_controls()["LCM-15"], snapshot(jaeger, live=False), strict).findings
    assert {finding.minor for finding in findings} == {False}
