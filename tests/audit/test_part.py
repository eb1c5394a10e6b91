"""`--owner` and `--namespace` narrow what is reported and judged, but not what is modelled."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.base.result.model import Part, Run, Verdict
from evenkeel.cli import suite_runner
from evenkeel.cli.main import build_app
from evenkeel.report import allure, junit, markdown, teams
from evenkeel.report.environments import rows_of
from evenkeel.report.exchange import csv, openmetrics, openreports, sarif
from evenkeel.report.terminal import short_text, text

TUTORIAL = Path(__file__).parents[2] / "examples" / "tutorial"
CONTROLS = "--controls=APP-01,APP-36"
RELEASE = {
    "apiVersion": "helm.toolkit.fluxcd.io/v2",
    "kind": "HelmRelease",
    "metadata": {"name": "cache", "namespace": "stock"},
}


def service(name: str, team: str, *, robust: bool, calls: str = "") -> list[dict[str, Any]]:
    """Return the tutorial's service under another `namespace/name`. Only its Deployment names the team."""
    namespace, _, short_name = name.partition("/")
    source = (TUTORIAL / ("web-fixed.yaml" if robust else "web.yaml")).read_text()
    objects = list(yaml.safe_load_all(source.replace("shop", namespace).replace("web", short_name)))
    [deployment] = [manifest for manifest in objects if manifest["kind"] == "Deployment"]
    deployment["metadata"]["labels"] = {"team": team} if team else {}
    if calls:
        deployment["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "API_URL", "value": calls}]
    return objects


def write(directory: Path, *objects: dict[str, Any]) -> Path:
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "all.yaml").write_text(yaml.safe_dump_all(objects))
    return directory


def audit(directory: Path, *options: str) -> Run:
    run = suite_runner.audit([f"--manifests={directory}", CONTROLS, *options]).run
    assert run is not None
    return run


def failing_objects(run: Run) -> set[str]:
    return {
        finding.object
        for control in run.controls
        for finding in control.findings
        if not finding.advice and not finding.waiver
    }


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write(
        tmp_path_factory.mktemp("shop"),
        *service("shop/front", "blue", robust=True),
        *service("shop/legacy", "", robust=False),
        *service("stock/ledger", "green", robust=False),
    )


@pytest.mark.parametrize(
    ("option", "rows", "failing"),
    [
        ("--owner=blue", ["shop/front"], set()),
        ("--owner=green", ["stock/ledger"], {"Deployment stock/ledger"}),
        ("--owner=(none)", ["shop/legacy"], {"Deployment shop/legacy"}),
        ("--namespace=shop", ["shop/front", "shop/legacy"], {"Deployment shop/legacy"}),
    ],
)
def test_rows_findings_and_exit_code_are_those_of_the_part(
    shop: Path, option: str, rows: list[str], failing: set[str]
) -> None:
    run = audit(shop, option)
    assert (sorted(row.name for row in rows_of(run)), failing_objects(run)) == (rows, failing)
    assert run.summary.exit_code == (1 if failing else 0)
    assert run.coverage is not None
    assert run.coverage.workloads == len(rows)


def test_a_narrowed_run_says_so_and_counts_what_it_leaves_out(shop: Path) -> None:
    run = audit(shop, "--owner=blue")
    assert run.cluster.part == Part(owners=("blue",))
    assert run.cluster.label.endswith("(owner blue)"), "so it is not compared with a run of the whole"
    for report in (short_text.render([run]), text.render(run), markdown.render(run)):
        assert report.count("Only owner blue: ") == 2
        assert "2 other services, of which 1 without an owner" in report


@pytest.mark.parametrize("waived", [False, True])
def test_a_team_fails_when_the_service_of_another_takes_its_own_down(tmp_path: Path, waived: bool) -> None:
    front = service("shop/front", "blue", robust=True, calls="http://ledger.stock.svc")
    write(tmp_path, *front, *service("stock/ledger", "green", robust=False))
    (tmp_path / "evenkeel.yaml").write_text(
        "dependencies: {shop/front: {stock/ledger: hard}}\n"
        + "waivers: [{control: APP-01, selector: {name: ledger}, justification: x, owner: a, expires: 2999-01-01}]\n"
        * waived
    )
    for option in ("--owner=blue", "--namespace=shop"):
        run = audit(tmp_path, option)
        assert [row.name for row in rows_of(run)] == ["shop/front"]
        assert (run.summary.exit_code, failing_objects(run)) == (
            (0, set()) if waived else (1, {"Deployment stock/ledger"})
        )


def test_a_broken_object_without_an_owner_counts_for_the_teams_in_its_namespace(tmp_path: Path) -> None:
    orphan = {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "orphan", "namespace": "shop"},
        "spec": {"maxReplicas": 3, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "typo"}},
    }
    write(tmp_path, orphan, *service("shop/front", "blue", robust=True), *service("stock/ledger", "green", robust=True))
    assert failing_objects(audit(tmp_path, "--owner=blue", "--controls=APP")) == {"HorizontalPodAutoscaler shop/orphan"}
    assert failing_objects(audit(tmp_path, "--owner=green", "--controls=APP")) == set()


def test_an_object_has_the_owner_of_its_namespace(tmp_path: Path) -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"team": "blue"}}}
    run = audit(write(tmp_path, namespace, *service("shop/front", "", robust=False)), "--owner=blue")
    assert [(team.name, team.failing, team.findings) for team in teams.totals([run])] == [("blue", 1, 1)]


def test_unread_input_stays_unknown_for_every_team(tmp_path: Path) -> None:
    run = audit(write(tmp_path, RELEASE, *service("shop/front", "blue", robust=True)), "--owner=blue")
    assert run.summary.verdict is Verdict.UNKNOWN
    assert [row.name for row in rows_of(run) if row.gap] == ["HelmRelease stock/cache"]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--owner=blue", "--owner=gren"], "--owner gren: no object has this owner (did you mean green?)"),
        (["--namespace=shops"], "--namespace shops: the input has no objects in this namespace (did you mean shop?)"),
        (["--owner=blue", "--namespace=stock"], "no object in namespace stock has this owner"),
        (["--owner=blue", "--allow-disruption"], "--owner does not limit what faults hit"),
    ],
)
def test_a_part_that_matches_nothing_or_would_not_be_respected_is_refused(
    shop: Path, options: list[str], message: str, capfd: pytest.CaptureFixture[str]
) -> None:
    assert suite_runner.audit([f"--manifests={shop}", *options]).exit_code == 4
    assert message in capfd.readouterr().err


def test_environments_without_the_team_are_left_out_of_the_common_summary(tmp_path: Path) -> None:
    for name, team, robust in (("prod-eu", "blue", True), ("prod-us", "blue", True), ("staging", "green", False)):
        write(tmp_path / "repo" / name, *service("shop/front", team, robust=robust))
    arguments = ["audit", str(tmp_path / "repo"), CONTROLS, "--owner=blue", f"--run-dir={tmp_path / 'out'}"]
    assert CliRunner().invoke(build_app(arguments), arguments).exit_code == 0
    summary = (tmp_path / "out" / "summary.md").read_text()
    assert summary.startswith("## ✅ PASS Only owner blue: In prod-eu, prod-us.")
    assert "staging" not in summary


def test_every_format_names_the_owner(shop: Path) -> None:
    run = audit(shop)
    assert "Failing by --owner: (none) 1 of 1 service, green 1 of 1 service." in short_text.render([run])
    assert "Deployment stock/ledger (owner green)" in text.render(run, width=300)
    assert "| green | 1 | 1 |  | 1 |  |" in markdown.render(run)
    assert '<property name="owner:green" value="1 of 1 services failing, 1 finding"/>' in junit.render(run)
    assert {"owner": "green"} in [
        result.get("properties") for result in json.loads(sarif.render(run))["runs"][0]["results"]
    ]
    assert "owner: green" in openreports.render(run)
    assert ',owner="green"} 1.0' in openmetrics.render(run)
    assert ",green\r\n" in csv.render(run)
    assert b'{"name":"owner","value":"green"}' in b"".join(allure.render(run).values())


@pytest.mark.parametrize(
    ("options", "exit_code", "phrase"),
    [
        ("--owner blue -n shop", 0, "Only owner blue in namespace shop: "),
        ("--owner blue --base main", 4, "--base judges the whole change"),
        ("-n shop --base main", 4, "--base judges the whole change"),
    ],
)
def test_the_command_narrows_an_audit_but_never_the_check_of_a_change(
    shop: Path, options: str, exit_code: int, phrase: str
) -> None:
    arguments = ["audit", str(shop), CONTROLS, *options.split()]
    result = CliRunner().invoke(build_app(arguments), arguments)
    assert (result.exit_code, phrase in result.output) == (exit_code, True), result.output
