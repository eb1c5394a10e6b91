"""Which findings fail an audit, and which are advice."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.advice import ADVICE, FindingClassifier
from evenkeel.audit.expect import Expect, Finding
from evenkeel.audit.verdict import ControlOutcome, compute_outcome
from evenkeel.base import profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.reasons import ReasonCode
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import Manifest, container, shop_object, snapshot, web

CART = "Deployment shop/cart"
SINGLE_REPLICA = Cause(code=CauseCode.SINGLE_REPLICA, object=CART, what="runs one pod", controls=["APP-01"])
HEALTHY_ROW = Row(
    name="shop/cart", workloads=[CART], cells=[Cell(scenario=Scenario.POD, effect=Effect.OK, allowed_s=5)]
)


def outage_row(effect: Effect = Effect.OUT, **overrides: object) -> Row:
    fields = {"seconds": 358.0, "allowed_s": 5.0, "causes": [SINGLE_REPLICA]} | overrides
    return Row(name="shop/cart", workloads=[CART], cells=[Cell(scenario=Scenario.NODE, effect=effect, **fields)])


def outcome(control: str, *rows: Row, classifier: FindingClassifier | None = None) -> ControlOutcome:
    expect = Expect()
    expect(CART, False, "is wrong", path="spec.replicas", value=1)
    effective_classifier = classifier or FindingClassifier(Matrix(rows=list(rows)))
    return compute_outcome(catalogue.all_controls()[control], expect, None, classifier=effective_classifier)


def test_finding_fails_the_audit_only_if_it_causes_an_outage() -> None:
    assert (outcome("APP-01", outage_row()).verdict, outcome("APP-01", HEALTHY_ROW).verdict) == ("fail", "advice")


def test_outage_within_the_objective_is_advice() -> None:
    assert outcome("APP-01", outage_row(seconds=3.0)).verdict == "advice"
    assert outcome("APP-01", outage_row(allowed_s=None)).verdict == "advice", "the policy does not ask to survive it"


@pytest.mark.parametrize(
    ("row", "severity"),
    [(outage_row(), "high"), (outage_row(possible=True), "medium"), (outage_row(Effect.PART, share=0.5), "medium")],
)
def test_severity_follows_the_impact_of_the_scenario(row: Row, severity: str) -> None:
    assert outcome("APP-01", row).severity == severity


def test_control_that_is_not_advisory_always_fails() -> None:
    assert outcome("APP-33", HEALTHY_ROW).verdict == "fail"


@pytest.mark.parametrize(
    "row",
    [
        Row(name="shop/cart", workloads=[CART], down_reason="no pod is Ready"),
        Row(
            name="shop/cart",
            workloads=[CART],
            cells=[Cell(scenario=Scenario.NODE, effect=Effect.UNKNOWN, reason="no nodes")],
        ),
    ],
)
def test_finding_is_not_advice_when_the_impact_is_unknown(row: Row) -> None:
    assert outcome("APP-01", row).verdict == "fail"


def test_without_a_matrix_nothing_is_advice() -> None:
    assert outcome("APP-01", classifier=FindingClassifier()).verdict == "fail"
    assert (
        outcome("APP-01", classifier=FindingClassifier(Matrix(reason="services could not be read"))).verdict == "fail"
    )


def test_advice_stays_advice_where_only_jobs_run() -> None:
    assert (
        outcome("APP-32", classifier=FindingClassifier(Matrix(reason_code=ReasonCode.NO_WORKLOAD))).verdict == "advice"
    )


def test_same_cause_fails_only_the_first_control_that_reports_it() -> None:
    classifier = FindingClassifier(Matrix(rows=[outage_row()]))
    assert outcome("APP-01", classifier=classifier).verdict == "fail"
    assert outcome("LCM-17", classifier=classifier).verdict == "advice"
    other = Finding("Deployment shop/web", "spec.replicas", 1, "is wrong")
    assert classifier.severity(catalogue.all_controls()["LCM-17"], other) != ADVICE


def test_one_field_can_be_wrong_in_two_ways() -> None:
    classifier = FindingClassifier(Matrix(rows=[HEALTHY_ROW]))
    controls = catalogue.all_controls()
    for control, seconds in (("APP-05", 31), ("APP-06", 10)):  # too slow, and too fast
        finding = Finding(CART, "spec.template.spec.containers[0].livenessProbe", seconds, "is wrong")
        assert classifier.severity(controls[control], finding) != ADVICE


def test_cluster_wide_cause_applies_to_any_object_that_shows_it() -> None:
    slow_detection = Cause(
        code=CauseCode.SLOW_NODE_FAILURE_DETECTION,
        object="the control plane",
        what="notices dead nodes late",
        controls=["SYS-30"],
    )
    classifier = FindingClassifier(Matrix(rows=[outage_row(causes=[slow_detection])]))
    finding = Finding("Pod kube-system/kube-controller-manager-a", "--node-monitor-grace-period", None, "50 s")
    assert classifier.severity(catalogue.all_controls()["SYS-30"], finding) == "high"


def test_duplicate_finding_is_advice_when_the_matrix_names_the_other_control() -> None:
    webhook = Finding(CART, "spec.replicas", 1, "1 replica to answer a webhook", same_as="APP-01")
    control = catalogue.all_controls()["SYS-23"]
    assert FindingClassifier(Matrix(rows=[outage_row()])).severity(control, webhook) == ADVICE
    assert FindingClassifier(Matrix(rows=[HEALTHY_ROW])).severity(control, webhook) == "high"


def test_minor_finding_is_advice_unless_it_causes_an_outage() -> None:
    finding = Finding(CART, "spec.replicas", 1, "is wrong", minor=True)
    controls = catalogue.all_controls()
    assert FindingClassifier(Matrix(rows=[HEALTHY_ROW])).severity(controls["APP-05"], finding) == ADVICE
    assert FindingClassifier(Matrix(rows=[outage_row()])).severity(controls["APP-01"], finding) == "high"


def test_minor_finding_does_not_count_along_with_the_cause_that_its_control_reports() -> None:
    classifier = FindingClassifier(Matrix(rows=[outage_row()]))
    control = catalogue.all_controls()["APP-01"]
    assert classifier.severity(control, Finding(CART, "spec.replicas", 1, "runs once")) == "high"
    assert classifier.severity(control, Finding(CART, "args", None, "has no limit", minor=True)) == ADVICE


def counts(control_id: str, *objects: Manifest) -> bool:
    """Return whether a finding of the control fails the audit although it causes no outage."""
    control = catalogue.all_controls()[control_id]
    expect = Expect()
    expect.findings += evaluate_alone(control, snapshot(*objects, live=False), profile.load("kubeadm")).findings
    assert expect.findings
    classifier = FindingClassifier(Matrix(rows=[HEALTHY_ROW]))
    return compute_outcome(control, expect, None, classifier=classifier).verdict == "fail"


def test_following_a_git_branch_and_syncing_by_hand_are_advice_but_a_range_of_chart_versions_fails() -> None:
    def application(**source: str) -> Manifest:
        return shop_object("Application", "web", "argoproj.io/v1alpha1", spec={"source": source})

    assert not counts("LCM-01", application(path="web", targetRevision="main"))
    assert counts("LCM-01", application(chart="web", targetRevision="1.x"))


def test_the_cautious_eviction_policy_is_advice() -> None:
    spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "web"}}}
    budget = shop_object("PodDisruptionBudget", "web", "policy/v1", spec=spec)
    assert not counts("APP-16", budget, *web(3))
    assert not counts("APP-16", budget, *web(3, "StatefulSet"))


def test_on_delete_is_advice_also_where_the_impact_is_unknown() -> None:
    assert not counts("APP-09", *web(3, "StatefulSet", {"schedulerName": "own"}, updateStrategy={"type": "OnDelete"}))


def test_a_missing_pre_stop_hook_is_advice_for_one_pod_or_if_an_update_stops_all_pods_anyway() -> None:
    backend = {"defaultBackend": {"service": {"name": "web"}}}
    ingress = shop_object("Ingress", "web", "networking.k8s.io/v1", spec=backend)
    assert counts("APP-20", ingress, *web(2))
    assert not counts("APP-20", ingress, *web(1))
    assert not counts("APP-20", ingress, *web(2, strategy={"type": "Recreate"}))


def running(replicas: int = 2, kind: str = "Deployment", **fields: object) -> list[Manifest]:
    return web(replicas, kind, {"containers": [{"name": "web", "image": "registry.example/web:1", **fields}]})


def test_a_missing_readiness_probe_is_advice_if_no_other_pod_could_serve() -> None:
    assert counts("APP-04", *running(1))
    assert not counts("APP-04", *running(1, "StatefulSet"))


def test_a_shared_probe_counts_if_it_checks_readiness_and_restarts_several_pods() -> None:
    def probes(path: str) -> Manifest:
        return {field: {"httpGet": {"port": 80, "path": path}} for field in ("livenessProbe", "readinessProbe")}

    assert counts("APP-05", *running(**probes("/ready")))
    assert not counts("APP-05", *running(1, **probes("/ready")))
    assert not counts("APP-05", *running(**probes("/healthz")))


def test_an_early_liveness_probe_counts_only_with_a_sign_of_a_slow_start() -> None:
    liveness = {"httpGet": {"port": 80}, "periodSeconds": 5}
    assert not counts("APP-06", *running(livenessProbe=liveness))
    assert counts("APP-06", *running(livenessProbe=liveness, readinessProbe=liveness | {"initialDelaySeconds": 60}))
    assert counts("APP-06", *running(livenessProbe=liveness, env=[{"name": "JAVA_OPTS", "value": "-server"}]))


def test_an_address_counts_in_manifests_only_if_it_looks_like_that_of_a_pod() -> None:
    assert counts("APP-35", *running(env=[{"name": "DB", "value": "10.244.1.7"}]))
    assert not counts("APP-35", *running(env=[{"name": "DB", "value": "192.168.1.7"}]))


def test_missing_requests_count_once_per_workload_and_not_for_the_defaults_of_a_chart() -> None:
    containers = [{"name": name, "image": "registry.example/web:1"} for name in ("web", "sidecar")]
    for chart_defaults, expected in ((set(), [False, True]), ({"Deployment shop/web"}, [True, True])):
        objects = snapshot(*web(2, spec={"containers": containers}), live=False)
        objects.chart_defaults = frozenset(chart_defaults)
        findings = evaluate_alone(catalogue.all_controls()["APP-22"], objects, profile.load("kubeadm")).findings
        assert [finding.minor for finding in findings] == expected


def test_what_needs_a_second_node_is_advice_while_there_is_only_one() -> None:
    one_node = outage_row(
        causes=[Cause(code=CauseCode.SINGLE_NODE, object="the cluster", what="has only one node", controls=["SYS-19"])]
    )
    assert [outcome(control, one_node).verdict for control in ("SYS-19", "SYS-21")] == ["fail", "advice"]
    assert outcome("SYS-21", outage_row()).verdict == "fail"


def test_a_workload_that_cannot_be_rolled_back_counts() -> None:
    assert counts("APP-34", *web(2, revisionHistoryLimit=0))
    assert counts("APP-34", *web(2, paused=True))


def test_a_sidecar_to_which_no_route_leads_needs_neither_a_readiness_probe_nor_a_pre_stop_hook() -> None:
    main = container() | {"ports": [{"containerPort": 80}], "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}
    sidecar = {"name": "jmx", "image": "registry.example/jmx:1", "ports": [{"containerPort": 5556}]}
    workload, service = web(2, spec={"containers": [main, sidecar]})
    service["spec"]["ports"] = [{"name": "web", "port": 80}, {"name": "jmx", "port": 5556}]

    def ingress(port: int) -> Manifest:
        backend = {"service": {"name": "web", "port": {"number": port}}}
        return shop_object("Ingress", "web", "networking.k8s.io/v1", spec={"defaultBackend": backend})

    assert not counts("APP-04", workload, service)
    routed_to_main = snapshot(workload, service, ingress(80), live=False)
    assert not evaluate_alone(catalogue.all_controls()["APP-20"], routed_to_main, profile.load("kubeadm")).findings
    assert counts("APP-20", workload, service, ingress(5556))


@pytest.mark.parametrize(
    ("tolerated", "cordoned", "fails"), [("pool", False, False), ("gpu", False, True), ("pool", True, True)]
)
def test_a_tainted_worker_counts_only_for_workloads_that_can_run_there(
    tolerated: str, cordoned: bool, fails: bool
) -> None:
    spec = {"taints": [{"key": "pool", "effect": "NoSchedule"}], "unschedulable": cordoned}
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "spec": spec,
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }
    nodes = [node | {"metadata": {"name": name}} for name in "abc"]
    objects = snapshot(*nodes, *web(2, spec={"tolerations": [{"key": tolerated, "operator": "Exists"}]}))
    assert bool(evaluate_alone(catalogue.all_controls()["SYS-19"], objects, profile.load("kubeadm")).findings) is fails
