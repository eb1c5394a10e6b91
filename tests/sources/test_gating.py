"""Every environment is audited and gates, unless the policy says otherwise. The JSON output is always one run."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from typer.testing import CliRunner, Result

from evenkeel.cli.audit import app
from evenkeel.kube.objects.policy import PodDisruptionBudget
from tests.sources.test_environments import BUDGET, CHART, deployment, read, replicas, write

TUTORIAL = Path(__file__).parents[2] / "examples" / "tutorial"
ROBUST = (TUTORIAL / "web-fixed.yaml").read_text()
FRAGILE = (TUTORIAL / "web.yaml").read_text()
STAGES = {"staging/web.yaml": FRAGILE, "prod/web.yaml": ROBUST}


STAGING_IS_REPORTED = "{prod: {files: prod}, staging: {files: staging, gate: false}}"
DEV_IS_REPORTED = STAGING_IS_REPORTED.replace("staging", "dev")


def policy(directory: Path, environments: str) -> list[str]:
    """Write a policy with this `environments` section, and return the options that select it."""
    file = directory / "policy.yaml"
    file.write_text(f"environments: {environments}\n")
    return [f"--policy={file}"]


def audit(directory: Path, files: dict[str, str], *options: str, path: str = ".") -> Result:
    repository = write(directory / "repo", files | {".git/HEAD": ""})
    return CliRunner().invoke(app, [str(repository / path), "--controls=APP-01,APP-36", *options])


def as_json(directory: Path, files: dict[str, str], *options: str) -> Any:
    return json.loads(audit(directory, files, "--output=json", *options).stdout)


@pytest.mark.parametrize("directory", ["staging", "examples", "prod/lab-tests", "archive", "templates", "base"])
def test_a_fragile_service_fails_whatever_its_directory_is_called(tmp_path: Path, directory: str) -> None:
    assert audit(tmp_path, {"prod/api/web.yaml": ROBUST, f"{directory}/web.yaml": FRAGILE}).exit_code == 1


@pytest.mark.parametrize(
    "file", [".db.yaml", ".private/db.yaml", "node_modules/db.yaml", "vendor/db.yaml", "site-packages/db.yaml"]
)
def test_no_name_hides_a_manifest(tmp_path: Path, file: str) -> None:
    write(tmp_path, {"web.yaml": deployment("web"), file: deployment("db")})
    assert replicas(read(tmp_path)) == {".": {"web": 1, "db": 1}}


@pytest.mark.parametrize(
    ("directory", "marker"),
    [("env", "env/pyvenv.cfg"), ("node_modules", "package.json"), ("vendor", "vendor/modules.txt")],
)
def test_a_directory_that_a_tool_has_filled_is_skipped(tmp_path: Path, directory: str, marker: str) -> None:
    write(tmp_path, {"web.yaml": deployment("web"), f"{directory}/db.yaml": deployment("db"), marker: "{}"})
    assert replicas(read(tmp_path)) == {".": {"web": 1}}


def test_the_settings_of_a_ci_system_are_not_broken_manifests(tmp_path: Path) -> None:
    files = {".gitlab-ci.yml": "test-kind:\n  script: !reference [.a, b]\n", ".drone.yml": "kind: pipeline\nname: {{ a"}
    (environment,) = read(write(tmp_path, files | {"web.yaml": deployment("web")}))
    assert (environment.snapshot.problems, environment.snapshot.gaps) == ([], [])


@pytest.mark.parametrize("directory", ["examples", "tests"])
def test_no_name_hides_a_gap(tmp_path: Path, directory: str) -> None:
    write(tmp_path, {"web.yaml": deployment("web"), f"{directory}/values.yaml": "replicaCount: 1"})
    assert [gap.name for environment in read(tmp_path) for gap in environment.snapshot.gaps] == [
        f"file {directory}/values.yaml"
    ]


def test_a_budget_among_the_samples_is_evaluated_with_the_workloads_but_does_not_protect_them(tmp_path: Path) -> None:
    environments = read(write(tmp_path, {"deploy/web.yaml": deployment("web"), "examples/budget.yaml": BUDGET}))
    assert replicas(environments) == {"deploy": {"web": 1}, "examples": {"web": 1}}
    assert [len(environment.snapshot.list_objects(PodDisruptionBudget)) for environment in environments] == [0, 1]


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize("file", ["eu.yaml", "values-schema-registry.yaml", "prod.yaml", "env/prod.yaml"])
def test_no_name_hides_the_values_of_a_chart(tmp_path: Path, file: str) -> None:
    files = {
        "Chart.yaml": CHART,
        "templates/web.yaml": deployment("web", "{{ .Values.count }}"),
        "values.yaml": "count: 3",
        "values-prod.yaml": "count: 2",
        "values.schema.yaml": "{type: object, properties: {}}",
        "artifacthub-repo.yml": "owners: []",
    }
    environments = read(write(tmp_path, files | {file: "count: 1"}))
    assert sorted(counts["web"] or 0 for counts in replicas(environments).values()) == [1, 2, 3]


def test_a_failing_run_names_what_init_would_only_report(tmp_path: Path) -> None:
    assert audit(tmp_path, STAGES).stderr == "`evenkeel init` proposes to only report staging.\n"


def test_a_report_only_environment_is_shown_but_does_not_fail(tmp_path: Path) -> None:
    result = audit(tmp_path, STAGES, *policy(tmp_path, STAGING_IS_REPORTED))
    words = " ".join(result.output.split())
    assert result.exit_code == 0
    assert "Report only, by the policy: staging. It has outages over the limit." in words
    assert "staging (fail)" in words
    assert words.endswith("Failed, but only reported: staging.")


def test_an_environment_that_the_user_chooses_gates(tmp_path: Path) -> None:
    options = policy(tmp_path, STAGING_IS_REPORTED)
    assert audit(tmp_path, STAGES, *options, "--environment=staging").exit_code == 1
    assert audit(tmp_path, STAGES, *options, path="staging").exit_code == 1


@pytest.mark.parametrize("files", [{"web.yaml": ROBUST}, {"a/web.yaml": ROBUST, "b/web.yaml": ROBUST}])
def test_nothing_passes_if_no_environment_gates(tmp_path: Path, files: dict[str, str]) -> None:
    options = policy(tmp_path, json.dumps({name: {"files": name, "gate": False} for name in files}))
    result = audit(tmp_path, files, *options)
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (5, "UNKNOWN  No environment gates.")
    summary = as_json(tmp_path, files, *options)["summary"]
    assert (summary["verdict"], summary["exit_code"]) == ("unknown", 5)


def test_the_json_output_has_the_same_keys_for_one_environment_and_for_several(tmp_path: Path) -> None:
    one, several = as_json(tmp_path / "one", {"web.yaml": FRAGILE}), as_json(tmp_path / "several", STAGES)
    assert one.keys() == several.keys()
    assert [environment.keys() for environment in several["environments"]] == [
        environment.keys() for environment in one["environments"]
    ] * 2
    assert one["summary"] == several["summary"]


@pytest.mark.parametrize(("gate", "verdict", "exit_code"), [("true", "fail", 1), ("false", "pass", 0)])
def test_the_json_output_has_the_facts_of_all_environments_and_the_verdict_of_those_that_gate(
    tmp_path: Path, gate: str, verdict: str, exit_code: int
) -> None:
    run = as_json(tmp_path, STAGES, *policy(tmp_path, STAGING_IS_REPORTED.replace("false", gate)))
    control = next(candidate for candidate in run["controls"] if candidate["id"] == "APP-01")
    assert (run["summary"]["verdict"], run["summary"]["exit_code"], control["verdict"]) == (verdict, exit_code, verdict)
    (finding,) = control["findings"]
    assert (finding["environment"], finding.get("report_only", False)) == ("staging", verdict == "pass")
    assert {row["environment"] for row in run["matrix"]["rows"]} == {"prod", "staging"}
    assert {environment["name"]: environment["verdicts"]["APP-01"] for environment in run["environments"]} == {
        "prod": "pass",
        "staging": "fail",
    }


def test_what_the_unknown_namespace_of_a_robust_service_may_lack_is_only_advice(tmp_path: Path) -> None:
    repository = write(tmp_path, {"web.yaml": ROBUST.replace(", namespace: shop", "")})
    run = json.loads(CliRunner().invoke(app, [str(repository), "--output=json"]).stdout)
    verdicts = {control["id"]: control["verdict"] for control in run["controls"]}
    assert (run["summary"]["verdict"], verdicts["SYS-38"], verdicts["LCM-06"]) == ("pass", "advice", "advice")
