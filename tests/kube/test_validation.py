"""Manifests are judged as the API server judges them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from benchmarks.validation import oracle
from benchmarks.validation.__main__ import MAX_MISSED_SHARE
from benchmarks.validation.mutants import FieldPath, Mutant
from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.validation import fields
from evenkeel.kube.validation.manifest import MAX_ERRORS, validate
from evenkeel.kube.validation.object_rules import OBJECT_RULES
from evenkeel.kube.validation.pod_rules import POD_RULES
from evenkeel.kube.validation.schema import schema

SEEDS = list(oracle.read_seeds(oracle.SEEDS))
RECORDING = Path(__file__).with_name("validation_verdicts.jsonl.gz")
POD = ("spec", "template", "spec")
CONTAINER = (*POD, "containers", 0)


def errors(path: FieldPath, value: Any, kind: str = "Deployment") -> list[FieldError]:
    seed = next(index for index, seed in enumerate(SEEDS) if seed["kind"] == kind)
    return validate(Mutant(seed, (), path, value).apply(SEEDS))


def test_verdicts_agree_with_those_recorded_from_an_api_server() -> None:
    recorded = oracle.load(RECORDING)
    wrong = [(m, rejected) for m, rejected in recorded if bool(oracle.audit_verdict(m.apply(SEEDS))) != rejected]
    assert [mutant for mutant, rejected in wrong if not rejected] == []
    assert len(wrong) <= MAX_MISSED_SHARE * sum(rejected for _, rejected in recorded), wrong


def test_the_seeds_have_no_errors() -> None:
    assert [error for seed in SEEDS for error in validate(seed)] == []


def test_every_rule_names_a_type_and_field_of_the_schema() -> None:
    named = {name: set(required.split()) for name, required in fields.REQUIRED.items()}
    for name, checks in (*fields.VALUES.items(), *fields.KEYS.items()):
        named.setdefault(name, set()).update(checks)
    assert [(name, field) for name in named for field in named[name] if field not in schema().types[name]] == []
    assert {*POD_RULES, *OBJECT_RULES} <= schema().types.keys()
    assert not POD_RULES.keys() & OBJECT_RULES.keys()


@pytest.mark.parametrize(
    ("path", "hint"),
    [
        (("spec", "replica"), "did you mean replicas?"),
        ((*CONTAINER, "readinesProbe"), "did you mean readinessProbe?"),
        ((*CONTAINER, "nodeSelector"), "further out"),
        ((*POD, "readinessProbe"), "further in"),
        (("spec", "selector", "app"), "matchLabels"),
        (("spec", "updateStrategy"), "DaemonSetSpec"),
        ((*CONTAINER, "readinessProbe", "initialDelay"), "did you mean initialDelaySeconds?"),
        ((*CONTAINER, "healthCheck"), "did you mean readinessProbe?"),
    ],
)
def test_a_misspelt_or_misplaced_field_is_rejected(path: FieldPath, hint: str) -> None:
    (error,) = errors(path, "any")
    assert error.certain
    assert hint in error.message


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ((*POD, "hibernation"), {"after": 5}),
        ((*POD, "tolerationsPolicy"), "Merge"),
        ((*CONTAINER, "readinessProbe"), {"quic": {"port": 443}}),
        ((*CONTAINER, "readinessProbe", "httpGet", "port"), "${PORT}"),
        ((*POD, "volumes", 0, "name"), "${VOLUME}"),
        (("spec", "strategy", "type"), "${STRATEGY:=Recreate}"),
    ],
)
def test_a_possibly_newer_field_or_a_variable_is_uncertain(path: FieldPath, value: Any) -> None:
    assert [error.certain for error in errors(path, value)] == [False]


@pytest.mark.parametrize("path", [(*CONTAINER, "env"), (*CONTAINER, "resources", "limits", "cpu"), (*POD, "affinity")])
def test_a_null_is_no_error_of_type(path: FieldPath) -> None:
    assert not [error for error in errors(path, None) if "must be" in error.message]


@pytest.mark.parametrize("value", ["hunter2!", 7250431, ["hunter2"]])
def test_no_error_has_the_value_of_a_secret(value: Any) -> None:
    (error,) = errors(("data", "password"), value, "Secret")
    assert (error.path, error.value) == ("data.password", None)
    assert "hunter2" not in error.message
    assert "7250431" not in error.message


def test_a_secret_that_sops_encrypted_is_valid() -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "sops": {"version": "3.9.0"}}
    assert validate(secret | {"data": {"password": "ENC[AES256_GCM,data:YQ==,type:str]"}}) == []


def test_many_uncertain_errors_do_not_hide_a_certain_one() -> None:
    found = errors(("spec", "strategy"), {f"future{number}": 1 for number in range(2 * MAX_ERRORS)} | {"tpye": "a"})
    assert len(found) == MAX_ERRORS + 1
    assert found[0].certain


@pytest.mark.parametrize(
    ("version", "kind", "is_rejected"),
    [
        ("Policy/v1", "PodDisruptionBudget", True),
        ("app/v1", "Deployment", True),
        ("apps/v1", "deploy", True),
        ("apps/v1", "Statefulset", True),
        ("v1", "Endpoint", True),
        ("v1", "Template", False),
        ("apps/v1", "DeploymentGroup", False),
        ("serving.knative.dev/v1", "Service", False),
        ("${VERSION}", "Ingress", False),
    ],
)
def test_a_misspelt_type_is_told_from_a_custom_or_newer_one(version: str, kind: str, is_rejected: bool) -> None:
    assert bool(validate({"apiVersion": version, "kind": kind, "metadata": {"name": "a"}})) is is_rejected


@pytest.mark.parametrize(
    ("kind", "path", "value"),
    [
        ("Deployment", ("metadata", "finalizers"), ["cleanup"]),
        ("Deployment", (*POD, "resources"), {"requests": {"cpu": "1m"}}),
        ("Deployment", (*POD, "schedulingGates"), [{"name": "a"}, {"name": "a"}]),
        ("Deployment", (*CONTAINER, "securityContext"), {"procMount": "Unmasked"}),
        ("Deployment", (*CONTAINER, "resources"), {"limits": {"cpu": 1, "hugepages-2Mi": "3Mi"}}),
        ("Service", ("spec", "externalIPs"), ["127.0.0.1"]),
        ("Service", ("spec", "ipFamilies"), ["IPv4", "IPv4"]),
    ],
)
def test_a_value_that_the_recorded_mutants_lack_is_rejected(kind: str, path: FieldPath, value: Any) -> None:
    assert any(error.certain for error in errors(path, value, kind))


@pytest.mark.parametrize(("claim", "is_rejected"), [("data", False), ("other", True)])
def test_a_volume_that_a_claim_template_replaces_need_not_be_complete(claim: str, is_rejected: bool) -> None:
    pod = {"volumes": [{"name": "data", "persistentVolumeClaim": {}}]}
    spec = {"template": {"spec": pod}, "volumeClaimTemplates": [{"metadata": {"name": claim}}]}
    found = validate({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec})
    assert any(error.path.endswith("claimName") for error in found) is is_rejected


def test_a_restart_policy_that_one_version_drops_is_not_certainly_invalid() -> None:
    assert [error.certain for error in errors((*CONTAINER, "restartPolicy"), "Sometimes")] == [False]


@pytest.mark.parametrize("others", [{}, {"secretKeyRef": {"name": "db", "key": "password"}}])
def test_a_source_that_a_feature_gate_may_drop_conflicts_with_no_other(others: dict[str, object]) -> None:
    source = {"fileKeyRef": {"volumeName": "env", "path": "env", "key": "A"}, **others}
    assert not errors((*CONTAINER, "env"), [{"name": "A", "valueFrom": source}])
