"""A pytest test that fails, raises an error or can't be collected fails the run, by name, in every format."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import TESTS_LAYER, Run, State, Verdict
from evenkeel.cli import annotations
from evenkeel.report import runs
from evenkeel.report.evidence import page, rows
from evenkeel.report.exchange import csv, openmetrics, openreports, sarif
from tests.packaging.test_custom_controls import run as run_module

pytestmark = pytest.mark.integration

HEALTHY = Path(__file__).parents[2] / "examples" / "tutorial" / "web-fixed.yaml"
CONTROL = """
import pytest
from evenkeel.audit.fixtures import control

def declared(id):
    return control(id, "A claim", severity="low", reason="r", remedy="r", source="s")
"""
BROKEN = {
    "test_plain.py": """
import pytest

@pytest.fixture
def no_setup():
    raise OSError("no setup")

@pytest.fixture
def no_teardown():
    yield
    raise OSError("no teardown")

def test_false(workloads):
    assert False

def test_setup(no_setup): ...
def test_teardown(no_teardown): ...
def test_fine(): ...

@pytest.mark.xfail(strict=True)
def test_unexpected_pass(): ...
""",
    "test_raises.py": f"{CONTROL}\n@declared('APP-901')\ndef raises(expect):\n    'How.'\n    raise KeyError('k')\n",
    "test_call.py": "from evenkeel.audit.fixtures import control\n\n@control('APP-902', 'A claim')\ndef test_it(): ...",
    "test_syntax.py": "\ndef test_it(:\n",
    "test_import.py": "import no_such_module\n",
}
FAILED = {
    *(f"own/test_plain.py::test_{name}" for name in ("false", "setup", "teardown", "unexpected_pass")),
    *(f"own/test_{name}.py" for name in ("call", "syntax", "import")),
    "own/test_raises.py::raises",
}
AUDIT = ("evenkeel", "audit", "deploy", "--suites=own")
PYTEST = ("pytest", "--evenkeel", "--manifests=deploy", "-p", "no:locust", "own")


def make_project(folder: Path, files: dict[str, str], environments: tuple[str, ...] = (".",)) -> Path:
    for environment in environments:
        (folder / "deploy" / environment).mkdir(parents=True)
        shutil.copy(HEALTHY, folder / "deploy" / environment)
    (folder / "own").mkdir()
    for name, text in files.items():
        (folder / "own" / name).write_text(text)
    return folder


def failed_tests(run: Run) -> set[str]:
    return {c.id for c in run.controls if c.layer == TESTS_LAYER and c.verdict is Verdict.FAIL}


@pytest.fixture(scope="module")
def audited(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, subprocess.CompletedProcess[str]]:
    project = make_project(tmp_path_factory.mktemp("project"), BROKEN)
    return project / "out", run_module(project, *AUDIT, "--run-dir=out")


def test_every_format_names_every_failed_test(audited: tuple[Path, subprocess.CompletedProcess[str]]) -> None:
    directory, result = audited
    run = runs.read_run(directory / "run.json")
    assert (result.returncode, run.state, run.summary.verdict) == (1, State.FINISHED, Verdict.FAIL)
    assert failed_tests(run) == FAILED
    junit = ElementTree.parse(directory / "junit.xml")
    allure = [json.loads(file.read_text()) for file in directory.glob("allure-results/*-result.json")]
    failures_by_format = {
        "terminal": result.stdout,
        "markdown": (directory / "summary.md").read_text().replace("&#95;", "_"),
        "html": (directory / "report.html").read_text(),
        "junit": [case.get("name") for case in junit.iterfind(".//testcase[failure]")],
        "allure": [allure_result["name"] for allure_result in allure if allure_result["status"] == "failed"],
        "sarif": [
            sarif_result
            for sarif_result in json.loads(sarif.render(run))["runs"][0]["results"]
            if sarif_result["level"] == "error"
        ],
        "csv": [line for line in csv.render(run).splitlines() if ",fail," in line],
        "openmetrics": [line for line in openmetrics.render(run).splitlines() if line.endswith(" 2.0")],
        "openreports": openreports.render(run),
        "github": annotations.github([run], ""),
        "gitlab": annotations.gitlab([run]),
        "evidence": page.render([run], {}, by="", now=run.started),
    }
    missing = [(form, name) for form, shown in failures_by_format.items() for name in FAILED if name not in str(shown)]
    assert missing == []


def test_a_failure_has_its_line_and_cause(audited: tuple[Path, subprocess.CompletedProcess[str]]) -> None:
    findings = {c.id: c.findings[0] for c in runs.read_run(audited[0] / "run.json").controls if c.id in FAILED}
    wrong_call = findings["own/test_call.py"]
    assert (wrong_call.file, wrong_call.line) == ("own/test_call.py", 3)
    assert wrong_call.message == "could not be collected: TypeError at `@control('APP-902', 'A claim')`"
    assert findings["own/test_syntax.py"].line == 2
    assert "ModuleNotFoundError (no_such_module)" in findings["own/test_import.py"].message
    assert findings["own/test_plain.py::test_false"].message == "failed: AssertionError at `assert False`"


def test_evidence_closes_a_failure_once_its_test_passes(audited: tuple[Path, subprocess.CompletedProcess[str]]) -> None:
    run = runs.read_run(audited[0] / "run.json")
    assert run.passed_tests == ["own/test_plain.py::test_fine"]
    passed = ["own/test_plain.py::test_false", "own/test_call.py::test_it"]
    later = replace(run, started="2999-01-01T00:00:00.000Z", controls=[], passed_tests=passed)
    closed = {row.name for row in rows.of_runs([run, later], later.started) if row.failures and not row.is_open}
    assert closed == {"own/test_plain.py::test_false", "own/test_call.py"}


@pytest.mark.parametrize("options", [("--strict-verdicts",), ("-n", "2")])
def test_pytest_records_the_same_failures(tmp_path: Path, options: tuple[str, ...]) -> None:
    result = run_module(make_project(tmp_path, BROKEN), *PYTEST, "--run-dir=out", "--alluredir=allure", *options)
    run = runs.read_run(tmp_path / "out" / "run.json")
    assert (result.returncode, run.state, failed_tests(run)) == (1, State.FINISHED, FAILED), result.stdout
    allure = [json.loads(file.read_text()) for file in tmp_path.glob("allure/*-result.json")]
    assert any("own/test_call.py" in allure_result["name"] for allure_result in allure)


def test_a_test_that_crashes_its_worker_fails_the_run(tmp_path: Path) -> None:
    project = make_project(tmp_path, {"test_crash.py": "import os\ndef test_it(): os._exit(0)"})
    run_module(project, *PYTEST, "--run-dir=out", "-n", "1")
    assert failed_tests(runs.read_run(tmp_path / "out" / "run.json")) == {"own/test_crash.py::test_it"}


def test_a_failed_test_is_named_in_the_summary_of_several_environments(tmp_path: Path) -> None:
    project = make_project(tmp_path, {"test_x.py": "def test_x(): assert False"}, ("prod-eu", "prod-us"))
    result = run_module(project, *AUDIT)
    assert result.returncode == 1
    assert "own/test_x.py::test_x" in result.stdout
    assert "FAIL  In prod-eu, prod-us." in result.stdout


def test_a_test_that_fails_in_the_base_too_fails_the_comparison(tmp_path: Path) -> None:
    project = make_project(tmp_path, {"test_x.py": "def test_x(): assert False", "test_y.py": "import no_such_module"})
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm base"):
        subprocess.run(["git", *command.split()], cwd=project, check=True)
    result = run_module(project, *AUDIT, "--base=HEAD", "--output=github")
    assert result.returncode == 1
    assert "::error file=own/test_x.py,line=1," in result.stdout
    assert "own/test_y.py: could not be collected" in result.stdout


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({}, "own: it has no controls"),
        ({"test_x.py": "def test_x(): ...", "team.py": "@control('APP-901')\ndef test_it(): ..."}, "in own/team.py"),
    ],
)
def test_a_suite_whose_controls_would_not_run_is_refused(tmp_path: Path, files: dict[str, str], message: str) -> None:
    result = run_module(make_project(tmp_path, files), *AUDIT)
    assert (result.returncode, result.stdout) == (4, "")
    assert message in result.stderr


@pytest.mark.parametrize("statement", ["raise KeyboardInterrupt", "pytest.exit('enough', returncode=0)"])
def test_a_run_that_a_test_interrupts_is_never_green(tmp_path: Path, statement: str) -> None:
    project = make_project(tmp_path, {"test_x.py": f"import pytest\ndef test_x(): {statement}"})
    result = run_module(project, *PYTEST, "--run-dir=out", "-k", "test_x or replicas")
    run = runs.read_run(tmp_path / "out" / "run.json")
    assert (result.returncode, run.state, run.summary.verdict) == (2, State.INTERRUPTED, Verdict.UNKNOWN)
    assert "result: error" in openreports.render(run)
    assert ",unknown," in csv.render(run)
