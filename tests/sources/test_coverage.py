"""Coverage gaps and several environments in results and reports."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.model import Run, Verdict
from evenkeel.cli import annotations, audit_output, environment_audits, suite_runner
from evenkeel.cli.audit import app
from evenkeel.report import environment_headline, html, junit, markdown
from evenkeel.report.coverage import describe_coverage
from evenkeel.report.environments import rows_of
from evenkeel.report.exchange import csv, sarif
from evenkeel.report.terminal import short_text, text
from evenkeel.sources.environments import read_environments
from evenkeel.sources.model import Environment
from evenkeel.sources.repository import RenderOptions
from tests.sources.files import write
from tests.sources.test_environments import deployment, service

CASES = Path(__file__).with_name("cases")
EXAMPLES = Path(__file__).parents[2] / "examples"
ROBUST = EXAMPLES / "tutorial" / "web-fixed.yaml"
FRAGILE = EXAMPLES / "tutorial" / "web.yaml"
GAP = CoverageGap(name="HelmRelease shop/redis", reason="allow downloads", file="redis.yaml", line=3)
ORPHAN_AUTOSCALER = (
    "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: redis, namespace: shop}\n"
    "spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: redis}}\n"
)


def environment(*paths: Path, gaps: tuple[CoverageGap, ...] = ()) -> Environment:
    (only,) = read_environments(paths, RenderOptions())
    only.snapshot.gaps += gaps
    return only


def declared(run: Run, name: str) -> Run:
    return replace(run, cluster=replace(run.cluster, environment=name, declared=True))


def audit(subject: Environment, *options: str) -> Run:
    run = suite_runner.audit_environment(subject, options).run
    assert run is not None
    return run


def test_no_report_of_a_run_with_a_gap_passes_or_reassures() -> None:
    assert audit(environment(ROBUST), "--controls=APP-01,APP-36").summary.verdict is Verdict.PASS
    run = audit(environment(ROBUST, gaps=(GAP,)), "--controls=APP-01,APP-36")
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.UNKNOWN, 5)
    assert text.render(run).splitlines()[1] == "Evaluated 1 workload. Not rendered or read: 1 HelmRelease."
    reports = [render(run) for render in (text.render, markdown.render, junit.render, csv.render, sarif.render)]
    for report in (*reports, html.render(run, ""), annotations.github([run], ""), str(annotations.gitlab([run]))):
        assert GAP.name in report
        assert "No single failure" not in report


def test_a_long_reason_keeps_what_to_do_next() -> None:
    gap = replace(GAP, reason=f"helm failed: {'so sorry ' * 60}; pass them with --set")
    run = audit(environment(ROBUST, gaps=(gap,)), "--controls=APP-36")
    for output in (short_text.render([run]), text.render(run)):
        assert "pass them with --set" in " ".join(output.split())


def test_workload_that_is_not_understood_prevents_a_pass_whichever_controls_are_selected(tmp_path: Path) -> None:
    model = "apiVersion: example.com/v1\nkind: Model\nmetadata: {name: m}\nspec: {replicas: 1, image: 'm:1'}\n"
    write(tmp_path, {"web.yaml": ROBUST.read_text(), "model.yaml": model})
    run = audit(environment(tmp_path), "--controls=APP-04")
    assert run.summary.verdict is Verdict.UNKNOWN
    assert text.render(run).splitlines()[1].startswith("Evaluated 1 of 2 workloads")


def test_gap_fails_a_strict_run_whichever_controls_are_selected() -> None:
    assert audit(environment(ROBUST, gaps=(GAP,)), "--controls=APP-01", "--strict-verdicts").summary.exit_code == 1


@pytest.mark.parametrize(("gaps", "verdict"), [((), Verdict.FAIL), ((GAP,), Verdict.UNKNOWN)])
def test_object_is_not_reported_missing_if_a_gap_may_supply_it(
    gaps: tuple[CoverageGap, ...], verdict: Verdict, tmp_path: Path
) -> None:
    write(tmp_path, {"all.yaml": f"{ROBUST.read_text()}\n---\n{ORPHAN_AUTOSCALER}"})
    controls = audit(environment(tmp_path, gaps=gaps), "--controls=APP").controls
    assert [control.verdict for control in controls if "redis does not exist" in str(control)] == [verdict]


def test_broken_file_is_a_row_and_the_rest_is_evaluated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(tmp_path, {"web.yaml": FRAGILE.read_text(), "broken.yaml": "apiVersion: v1\nkind: [Service\n"})
    monkeypatch.chdir(tmp_path)
    run = audit(environment(tmp_path), "--controls=APP-01")
    assert run.matrix is not None
    assert [(row.name.partition(":")[0], row.gap) for row in run.matrix.rows] == [
        ("shop/web", False),
        ("broken.yaml", True),
    ]
    assert (run.summary.exit_code, run.controls[0].findings[0].file) == (4, "web.yaml")


def test_broken_file_beside_gitops_resources_is_invalid_input_too(tmp_path: Path) -> None:
    release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: redis}\n"
    write(tmp_path, {"web.yaml": ROBUST.read_text(), "redis.yaml": release, "broken.yaml": "apiVersion: v1\nkind: [\n"})
    run = audit(environment(tmp_path), "--controls=APP-01")
    assert run.coverage is not None
    assert (run.summary.exit_code, len(run.problems), len(run.coverage.gaps)) == (4, 1, 2)


def test_environments_have_their_own_runs_and_the_worst_exit_code(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    write(tmp_path, {"repo/prod-eu/web.yaml": FRAGILE.read_text(), "repo/prod-us/web.yaml": ROBUST.read_text()})
    environments = read_environments([tmp_path / "repo"], RenderOptions())
    results = environment_audits.audit_all(environments, ["--controls=APP-01"], tmp_path / "out")
    assert environment_audits.exit_code(results) == 1
    assert sorted(file.parent.name for file in tmp_path.glob("out/*/report.html")) == ["prod-eu", "prod-us"]
    audit_output.print_results(results, "json")
    verdicts = {
        entry["name"]: entry["summary"]["verdict"] for entry in json.loads(capfd.readouterr().out)["environments"]
    }
    assert verdicts == {"prod-us": "pass", "prod-eu": "fail"}

    assert suite_runner.audit([f"--manifests={tmp_path / 'repo'}"]).exit_code == 4
    assert "choose one with --environment: prod-eu, prod-us" in capfd.readouterr().err


def test_what_forty_environments_share_is_printed_once_on_one_screen() -> None:
    gaps = tuple(replace(GAP, name=f"HelmRelease shop/chart-{number}") for number in range(60))
    run = audit(environment(EXAMPLES / "classic-mistakes", gaps=gaps))
    runs = [replace(run, cluster=replace(run.cluster, environment=f"region-{number}")) for number in range(40)]
    for shown in (runs[:1], runs):
        output = short_text.render(shown, width=80)
        assert len(output.splitlines()) <= short_text.MAX_LINES
        assert max(map(len, output.splitlines())) <= 80
        assert (output.count("Scenario:"), " ".join(output.split()).count(GAP.reason)) == (1, 1)
        assert "--all" in output
    assert annotations.gitlab(runs) == annotations.gitlab(runs[:1])


@pytest.mark.parametrize(
    ("path", "message"), [(CASES / "dump-counts-twice" / "in", "shop/web"), (FRAGILE, "manifests have no nodes")]
)
def test_simulate_reads_a_dump_but_not_manifests(path: Path, message: str) -> None:
    assert message in CliRunner().invoke(app, ["--node", "n1", str(path)]).output


def test_the_headline_makes_one_claim_for_environments_with_the_same_result(tmp_path: Path) -> None:
    probed = deployment("web", 2).replace(
        "image: web:1", "image: web:1\n        readinessProbe: {tcpSocket: {port: 80}}"
    )
    write(tmp_path, {"one.yaml": deployment("web", 1), "two.yaml": probed + service("web", "web")})
    certain = audit(environment(tmp_path / "one.yaml"))
    possible = audit(environment(tmp_path / "two.yaml"))
    runs = [declared(certain, "east"), declared(possible, "west"), declared(certain, "north")]
    assert environment_headline.headline(runs) == [
        "east, north (plain manifests): If a node dies, the only service goes down.",
        "west (plain manifests): If a node dies, the only service may go down.",
    ]
    assert describe_coverage(runs) == "Evaluated 1 workload in east; the table has the others."


@pytest.mark.parametrize(("ports", "effect"), [("[{containerPort: 9}]", Effect.OUT), ("[]", Effect.UNKNOWN)])
def test_another_program_behind_a_loose_selector_is_no_replica(tmp_path: Path, ports: str, effect: Effect) -> None:
    def program(name: str, declared_ports: str) -> str:
        container = (
            f"{{name: a, image: '{name}:1', ports: {declared_ports}, readinessProbe: {{exec: {{command: [a]}}}}}}"
        )
        labels = f"{{app: shop, part: {name}}}"
        template = f"{{metadata: {{labels: {labels}}}, spec: {{containers: [{container}]}}}}"
        spec = f"{{selector: {{matchLabels: {labels}}}, template: {template}}}"
        return f"---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}}}, spec: {spec}}}\n"

    loose = service("shop", "shop")
    write(tmp_path, {"all.yaml": program("web", "[{containerPort: 80}]") + program("worker", ports) + loose})
    rows = rows_of(audit(environment(tmp_path), "--controls=APP-36"))
    effects = {(row.name, cell.scenario): cell.effect for row in rows for cell in row.cells}
    assert effects["shop", Scenario.POD] is effect


def test_variants_are_said_to_be_guessed_and_are_not_added_up(tmp_path: Path) -> None:
    write(tmp_path, {f"{name}/web.yaml": FRAGILE.read_text() for name in ("aws", "gcp")})
    output = CliRunner().invoke(app, [str(tmp_path), "--controls=APP-36"]).output
    words = " ".join(output.replace("--environment", "").split("\n", 2)[2].split())
    assert "aws, gcp (plain manifests): If a node dies, the only service goes down." in words
    assert "No environment is declared" in words


@pytest.mark.parametrize("gaps", [(), (GAP,)])
def test_a_run_without_services_is_not_fully_evaluated_only_if_something_is_missing(
    tmp_path: Path, gaps: tuple[CoverageGap, ...]
) -> None:
    job = "{spec: {template: {spec: {containers: [{name: main, image: 'backup:1'}]}}}}"
    cron_job = "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: backup}\n"
    write(tmp_path, {"backup.yaml": f"{cron_job}spec: {{schedule: '0 3 * * *', jobTemplate: {job}}}\n"})
    web = declared(audit(environment(FRAGILE), "--controls=APP-01"), "prod")
    backup = declared(audit(environment(tmp_path, gaps=gaps)), "backup")
    remark = environment_headline.headline([web, backup])[-1]
    assert remark == "Also gating: backup." + (" It is not fully evaluated." if gaps else "")
