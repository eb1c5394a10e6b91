"""The Helm chart, linted and rendered by the real Helm."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from deploy.helm import table
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.experiment import role as disruptor
from evenkeel.chaos.load.runner import OBSERVE_PERMISSIONS
from evenkeel.kube.snapshot import role as auditor
from tests.deploy import helm

pytestmark = pytest.mark.integration


ROOT = Path(__file__).parents[2]
EVERYTHING = Path(__file__).with_name("everything.yaml")
VALUE_OPTIONS = {"defaults": (), "everything": (f"--values={EVERYTHING}",)}
ROLE_KINDS = ("Role", "ClusterRole")
Documents = list[dict[str, Any]]


@pytest.fixture(scope="module")
def program() -> Path:
    return helm.program()


def render(program: Path, *options: str) -> Documents:
    result = helm.run(program, "template evenkeel --namespace=ops", *options)
    assert result.returncode == 0, result.stderr
    return [document for document in yaml.safe_load_all(result.stdout) if document]


def role_rules(documents: Documents) -> dict[tuple[str, str, str], Any]:
    """Return the rules of each role by kind, name and namespace."""
    return {
        (resource["kind"], resource["metadata"]["name"], resource["metadata"].get("namespace", "")): resource["rules"]
        for resource in documents
        if resource["kind"] in ROLE_KINDS
    }


def namespace_role(namespace: str) -> str:
    faults = [fault for fault in disruptor.api_only_faults() if fault.requirements.namespaced]
    return disruptor.namespace_manifests(faults, namespace)


@pytest.mark.parametrize("options", VALUE_OPTIONS.values(), ids=VALUE_OPTIONS)
def test_helm_lint_passes(options: tuple[str, ...], program: Path) -> None:
    result = helm.run(program, "lint --strict", *options)
    assert result.returncode == 0, result.stdout


def test_chart_grants_exactly_the_permissions_that_the_code_needs(program: Path) -> None:
    faults = disruptor.api_only_faults()
    texts = (auditor.render(), disruptor.manifests(faults, parse("shop/web")))
    required = role_rules([document for text in texts for document in yaml.safe_load_all(text)])
    del required["Role", disruptor.NAME, "shop"]
    relay = {"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["create", "get"]}
    required["Role", "evenkeel-night", "evenkeel"] = [relay]
    for namespace in ("shop", "billing"):
        (planned,) = role_rules(list(yaml.safe_load_all(namespace_role(namespace)))).values()
        required["Role", "evenkeel-night", namespace] = [relay, *planned]
    assert role_rules(render(program, *VALUE_OPTIONS["everything"])) == required
    read_only = {key: rules for key, rules in required.items() if key[1] == auditor.NAME}
    assert role_rules(render(program)) == read_only


def test_the_shipped_role_for_a_namespace_is_current() -> None:
    file = "deploy/rbac/disruptor-namespace.yaml"
    text = namespace_role("reference")
    assert (ROOT / file).read_text() == text, f"run: evenkeel cluster role --fault api -n reference > {file}"


def test_the_night_may_read_what_the_load_test_of_an_autoscaler_reads(program: Path) -> None:
    roles = role_rules(render(program, *VALUE_OPTIONS["everything"]))
    rules = [rule for name in (auditor.NAME, disruptor.NAME) for rule in roles["ClusterRole", name, ""]]
    for needed in OBSERVE_PERMISSIONS:
        assert any(
            needed.group in rule["apiGroups"] and needed.resource in rule["resources"] and needed.verb in rule["verbs"]
            for rule in rules
        ), needed


def test_every_binding_subject_is_a_service_account_of_the_chart(program: Path) -> None:
    documents = render(program, *VALUE_OPTIONS["everything"])
    accounts = {resource["metadata"]["name"] for resource in documents if resource["kind"] == "ServiceAccount"}
    for resource in documents:
        for subject in resource.get("subjects", ()):
            assert (subject["name"] in accounts, subject["namespace"]) == (True, "ops")


@pytest.mark.parametrize("options", VALUE_OPTIONS.values(), ids=VALUE_OPTIONS)
def test_the_chart_passes_its_own_audit(options: tuple[str, ...], program: Path, tmp_path: Path) -> None:
    documents = render(program, *options)
    (tmp_path / "chart.yaml").write_text(yaml.safe_dump_all(documents))
    audit = [sys.executable, "-m", "evenkeel", "audit", f"{tmp_path}"]
    result = subprocess.run(audit, cwd=ROOT, capture_output=True, text=True, check=False)
    has_service = any(document["kind"] == "Service" for document in documents)
    assert result.returncode == (0 if has_service else 5), result.stdout + result.stderr  # by default it is one CronJob


def test_a_night_without_namespaces_is_refused(program: Path) -> None:
    result = helm.run(program, "template evenkeel", "--set=chaos.enabled=true")
    assert "policy.night.namespaces: name the namespaces" in result.stderr


def test_consent_to_disrupt_one_application_never_becomes_a_night(program: Path) -> None:
    result = helm.run(program, "template evenkeel", *VALUE_OPTIONS["everything"], "--set=chaos.app=shop/cart")
    assert (result.returncode, "app" in result.stderr) == (1, True)


def test_the_night_finds_the_teams_files_where_its_policy_names_them(program: Path) -> None:
    documents = render(program, *VALUE_OPTIONS["everything"])
    (job,) = (document for document in documents if document["metadata"]["name"] == "evenkeel-chaos")
    pod = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    places = {volume["configMap"]["name"]: mounts[volume["name"]] for volume in pod["volumes"] if "configMap" in volume}
    assert container["args"][:3] == ["run", "--context=in-cluster", "--allow-disruption"]
    assert f"--policy={places['evenkeel']}/evenkeel.yaml" in container["args"]
    assert places["our-tests"] == f"{places['evenkeel']}/tests"


def audit_pod(program: Path, *options: str) -> dict[str, Any]:
    (job,) = (document for document in render(program, *options) if document["kind"] == "CronJob")
    return job["spec"]["jobTemplate"]["spec"]["template"]["spec"]


def test_the_audit_runs_the_controls_of_a_config_map(program: Path, tmp_path: Path) -> None:
    pod = audit_pod(program, "--set=audit.suites=ours")
    (container,) = pod["containers"]
    (volume,) = (volume["name"] for volume in pod["volumes"] if volume.get("configMap") == {"name": "ours"})
    (mount,) = (mount["mountPath"] for mount in container["volumeMounts"] if mount["name"] == volume)
    assert f"--suites={mount}" in container["args"]
    # The kubelet keeps the files in a hidden directory, and links to them.
    example = ROOT / "examples/own-controls/test_team_label.py"
    (tmp_path / "..2026_01_31").mkdir()
    (tmp_path / "..2026_01_31" / example.name).write_text(example.read_text())
    (tmp_path / "..data").symlink_to("..2026_01_31")
    (tmp_path / example.name).symlink_to(f"..data/{example.name}")
    arguments = ["audit", "examples/tutorial/web.yaml", f"--suites={tmp_path}", "--controls=APP-901", "--output=json"]
    output = subprocess.run([sys.executable, "-m", "evenkeel", *arguments], cwd=ROOT, capture_output=True, check=False)
    assert [control["id"] for control in json.loads(output.stdout)["controls"]] == ["APP-901"]


@pytest.mark.parametrize(("of_run", "of_history", "of_job"), [(1, 0, 0), (1, 1, 1), (0, 1, 1), (4, 0, 4), (5, 0, 5)])
def test_with_fail_on_the_history_decides_unless_the_run_has_no_result(
    program: Path, tmp_path: Path, of_run: int, of_history: int, of_job: int
) -> None:
    (container,) = audit_pod(program, "--set=audit.failOn=regression")["containers"]
    stub = tmp_path / "evenkeel"
    stub.write_text(
        f'#!/bin/sh\ncase "$*" in run\\ *) exit {of_run};; "report history --fail-on=regression") exit {of_history};; '
        "esac; exit 99"
    )
    stub.chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    assert subprocess.run([*container["command"], *container["args"]], env=variables, check=False).returncode == of_job


def test_fail_on_without_earlier_runs_to_compare_is_refused(program: Path) -> None:
    result = helm.run(program, "template evenkeel", "--set=audit.failOn=new,reports.volume.enabled=false")
    assert "it needs reports.volume.enabled" in result.stderr


def test_misspelled_value_is_rejected(program: Path) -> None:
    result = helm.run(program, "template evenkeel", "--set=audit.shedule=@daily")
    assert result.returncode != 0
    assert "shedule" in result.stderr


def test_the_guide_pushes_the_tag_that_the_chart_pulls() -> None:
    version = yaml.safe_load((helm.CHART / "Chart.yaml").read_text())["appVersion"]
    assert f"--tag REGISTRY/evenkeel:{version} ." in (ROOT / "docs" / "how-to" / "scheduled-runs.md").read_text()


def test_every_value_is_described_and_in_the_documentation() -> None:
    schema = json.loads((helm.CHART / "values.schema.json").read_text())
    values = yaml.safe_load((helm.CHART / "values.yaml").read_text())
    assert set(_documented_keys(schema)) == set(_value_keys(schema, values))
    assert table.README.read_text() == table.updated_readme(), "run: python deploy/helm/table.py"


def _documented_keys(schema: dict[str, Any], prefix: str = "") -> Iterator[str]:
    for name, property_schema in schema["properties"].items():
        if "properties" in property_schema:
            yield from _documented_keys(property_schema, f"{prefix}{name}.")
        elif "description" in property_schema:
            yield f"{prefix}{name}"


def _value_keys(schema: dict[str, Any], values: dict[str, Any], prefix: str = "") -> Iterator[str]:
    for name, value in values.items():
        property_schema = schema["properties"][name]
        if "properties" in property_schema:
            yield from _value_keys(property_schema, value, f"{prefix}{name}.")
        else:
            yield f"{prefix}{name}"
