"""In a whole audit, the controls and the failure matrix say the same about the same pods."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.base.result.model import Run, Verdict
from evenkeel.kube.node_matching import HOSTNAME_LABEL, ZONE_LABEL
from tests.audit.controls.test_broken_now import audit, failed, well_built
from tests.audit.controls.test_workload_kinds import rollout_with_lent_template
from tests.model.impact.clusters import Manifest, shop_object

REGION_LABEL = "topology.kubernetes.io/region"
OWN_PODS = {"labelSelector": {"matchLabels": {"app": "web"}}}


def verdict(run: Run, control: str) -> Verdict:
    return next(outcome.verdict for outcome in run.controls if outcome.id == control)


def cell(run: Run, scenario: Scenario) -> Cell:
    assert run.matrix is not None
    (row,) = run.matrix.rows
    return next(cell for cell in row.cells if cell.scenario is scenario)


def as_rollout(objects: list[Manifest], *, lender_replicas: int) -> list[Manifest]:
    deployment, service, budget, autoscaler = objects
    rollout, lender = rollout_with_lent_template(deployment)
    lender["spec"]["replicas"] = lender_replicas
    autoscaler["spec"]["scaleTargetRef"] |= {"apiVersion": rollout["apiVersion"], "kind": "Rollout"}
    return [lender, rollout, service, budget, autoscaler]


def test_a_rollout_fails_what_its_lent_template_fails_in_a_deployment(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    careless = {"containers": [{"name": "web", "image": "registry.example/web:latest"}]}
    of_deployment = failed(audit(tmp_path_factory.mktemp("deployment"), well_built(pod=careless)))
    run = audit(tmp_path, as_rollout(well_built(pod=careless), lender_replicas=0))
    assert failed(run) == of_deployment >= {"APP-04", "APP-22", "APP-23", "APP-28"}
    (finding,) = next(outcome.findings for outcome in run.controls if outcome.id == "APP-28")
    assert finding.object == "Rollout shop/web"
    assert "web:latest" in (tmp_path / "all.yaml").read_text().splitlines()[finding.line - 1]


def test_a_deployment_that_only_lends_its_template_is_not_told_to_grow(tmp_path: Path) -> None:
    run = audit(tmp_path, as_rollout(well_built(), lender_replicas=1))
    assert (run.summary.exit_code, verdict(run, "APP-01")) == (0, Verdict.PASS)
    assert "Deployment shop/web" not in {finding.object for outcome in run.controls for finding in outcome.findings}


def test_a_budget_without_a_limit_blocks_drains_and_keeps_all_pods(tmp_path: Path) -> None:
    deployment, service, budget, autoscaler = well_built()
    budget["spec"] = {"selector": budget["spec"]["selector"]}
    run = audit(tmp_path, [deployment, service, budget, autoscaler])
    assert cell(run, Scenario.DRAIN).causes[0].code is CauseCode.BUDGET_BLOCKS_EVICTIONS
    assert (failed(run), verdict(run, "APP-14")) == ({"APP-13"}, Verdict.PASS)


def spread(*keys: str) -> Manifest:
    rule = {"maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway", **OWN_PODS}
    return {"topologySpreadConstraints": [rule | {"topologyKey": key} for key in keys]}


def apart(key: str) -> Manifest:
    terms = [{"weight": 1, "podAffinityTerm": {"topologyKey": key, **OWN_PODS}}]
    affinity = {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": terms}}
    return {"affinity": affinity, "topologySpreadConstraints": []}


def node_terms(key: str, *values: str) -> Manifest:
    return {"nodeSelectorTerms": [{"matchExpressions": [{"key": key, "operator": "In", "values": list(values)}]}]}


def node_affinity(key: str, *values: str) -> Manifest:
    return {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": node_terms(key, *values)}}}


def with_claim(pod: Manifest, mode: str, *storage: Manifest, **spec: str) -> list[Manifest]:
    fields = {"accessModes": [mode], "resources": {"requests": {"storage": "1Gi"}}, **spec}
    volumes = {"volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}]}
    return [*well_built(pod=pod | volumes), shop_object("PersistentVolumeClaim", "files", spec=fields), *storage]


def with_volume(pod: Manifest, key: str, *values: str) -> list[Manifest]:
    spec = {
        "accessModes": ["ReadWriteMany"],
        "capacity": {"storage": "1Gi"},
        "nfs": {"server": "files.example", "path": "/"},
        "nodeAffinity": {"required": node_terms(key, *values)},
    }
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "files"}, "spec": spec}
    return with_claim(pod, "ReadWriteMany", volume, volumeName="files")


def with_class(pod: Manifest, *zones: str) -> list[Manifest]:
    storage_class = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "files"},
        "provisioner": "files.example",
        "allowedTopologies": [{"matchLabelExpressions": [{"key": ZONE_LABEL, "values": list(zones)}]}],
    }
    return with_claim(pod, "ReadWriteMany", storage_class, storageClassName="files")


BLUE = {"nodeSelector": {"pool": "blue"}}
BOTH = spread(HOSTNAME_LABEL, ZONE_LABEL)
ON_ONE_NODE = {
    "spread, node selector": well_built(pod=spread("pool") | BLUE),
    "spread, node affinity": well_built(pod=spread("pool") | node_affinity("pool", "blue")),
    "spread, volume": with_volume(spread("pool"), "pool", "blue"),
    "anti-affinity, node selector": well_built(pod=apart("pool") | BLUE),
    "one region": well_built(pod=spread(REGION_LABEL) | {"nodeSelector": {REGION_LABEL: "north"}}),
    "one zone": well_built(pod=spread(ZONE_LABEL) | {"nodeSelector": {ZONE_LABEL: "north-1"}}),
    "one node": well_built(pod=BOTH | {"nodeSelector": {HOSTNAME_LABEL: "a"}}),
    "a claim for one node": with_claim(BOTH, "ReadWriteOnce"),
}
IN_ONE_ZONE = {
    "no rule for zones": well_built(pod=spread(HOSTNAME_LABEL)),
    "node selector": well_built(pod=BOTH | {"nodeSelector": {ZONE_LABEL: "north-1"}}),
    "node affinity": well_built(pod=BOTH | node_affinity(ZONE_LABEL, "north-1")),
    "volume": with_volume(BOTH, ZONE_LABEL, "north-1"),
    "storage class": with_class(BOTH, "north-1"),
}
SPREAD = {
    "another label is fixed": well_built(pod=BOTH | BLUE),
    "one of three rules is void": well_built(pod=spread(HOSTNAME_LABEL, ZONE_LABEL, "pool") | BLUE),
    "two zones are allowed": well_built(pod=BOTH | node_affinity(ZONE_LABEL, "north-1", "north-2")),
    "a volume for two zones": with_volume(BOTH, ZONE_LABEL, "north-1", "north-2"),
    "a class for two zones": with_class(BOTH, "north-1", "north-2"),
}


@pytest.mark.parametrize("objects", ON_ONE_NODE.values(), ids=ON_ONE_NODE)
def test_a_rule_over_a_fixed_label_spreads_nothing(tmp_path: Path, objects: list[Manifest]) -> None:
    run = audit(tmp_path, objects)
    assert cell(run, Scenario.NODE).is_outage
    assert (verdict(run, "APP-19"), run.summary.exit_code) == (Verdict.FAIL, 1)


def test_a_required_anti_affinity_over_a_fixed_label_fails_beside_sound_rules(tmp_path: Path) -> None:
    terms = {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "pool", **OWN_PODS}]}
    run = audit(tmp_path, well_built(pod=BOTH | BLUE | {"affinity": {"podAntiAffinity": terms}}))
    assert verdict(run, "APP-19") is Verdict.FAIL


@pytest.mark.parametrize("objects", IN_ONE_ZONE.values(), ids=IN_ONE_ZONE)
def test_a_loss_without_a_limit_is_advice_and_not_a_pass(tmp_path: Path, objects: list[Manifest]) -> None:
    run = audit(tmp_path, objects)
    assert cell(run, Scenario.ZONE).is_outage
    assert (verdict(run, "APP-19"), run.summary.exit_code) == (Verdict.ADVICE, 0)


@pytest.mark.parametrize("objects", SPREAD.values(), ids=SPREAD)
def test_rules_that_leave_a_choice_pass(tmp_path: Path, objects: list[Manifest]) -> None:
    run = audit(tmp_path, objects)
    assert {cell(run, Scenario.NODE).effect, cell(run, Scenario.ZONE).effect} == {Effect.PART}
    assert (verdict(run, "APP-19"), run.summary.exit_code) == (Verdict.PASS, 0)


def test_a_control_does_not_pass_beside_the_lost_pods_of_an_operator(tmp_path: Path) -> None:
    prometheus = shop_object("Prometheus", "metrics", "monitoring.coreos.com/v1", spec={"replicas": 2})
    run = audit(tmp_path, [*well_built(pod=BOTH), prometheus])
    (outcome,) = (outcome for outcome in run.controls if outcome.id == "APP-19")
    assert (outcome.verdict, [finding.object for finding in outcome.findings]) == (
        Verdict.ADVICE,
        ["Prometheus shop/metrics"],
    )


def test_a_loss_that_another_control_reports_is_not_repeated(tmp_path: Path) -> None:
    deployment, service, *_ = well_built(replicas=1)
    deployment["spec"]["template"]["spec"]["containers"][0]["image"] = "redis:8.0"
    run = audit(tmp_path, [deployment, service])
    assert "LCM-17" in failed(run)
    assert verdict(run, "APP-01") is Verdict.NOT_APPLICABLE
