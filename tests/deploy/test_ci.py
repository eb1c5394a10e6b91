"""The files for CI: workflows that the linter accepts, commands and options that exist, and findings at their lines."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import click
import pytest
import yaml

from evenkeel.cli import annotations
from evenkeel.lab.artifacts import pypi
from evenkeel.result.model import Control, Finding, Run, Verdict
from tests.deploy import helm
from tests.deploy.test_chart import EVERYTHING
from tests.documentation.test_documents import command_line

ROOT = Path(__file__).parents[2]
CI = ROOT / "deploy" / "ci"
FILES = [CI / "github/action.yml", CI / "github/nightly.yml", CI / "gitlab.yml", CI / "Jenkinsfile"]
SCHEMAS = {"github-actions": "github/action.yml", "gitlab-ci": "gitlab.yml"}
ACTIONLINT = "github.com/rhysd/actionlint/cmd/actionlint@v1.7.12"


def options_exist(words: list[str]) -> None:
    command: click.Command = command_line()
    rest = list(words)
    while rest and (commands := getattr(command, "commands", None)):
        assert rest[0] in commands, words
        command = commands[rest.pop(0)]
    known = {option for parameter in command.params for option in parameter.opts}
    given = {word.partition("=")[0] for word in rest if word.startswith("--")}
    assert given <= known, f"{words}: {given - known}"


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.name)
def test_every_command_and_its_options_exist(file: Path) -> None:
    text = file.read_text().replace("\\\n", " ")
    said = re.findall(r"(?:^|[/ ;'])evenkeel\"? ((?:audit|run|report|chaos) [^\n#>|;']*)", text, re.MULTILINE)
    assert said
    for one in said:
        options_exist([word.strip("\"'") for word in one.split() if not word.startswith('"${')])


def test_what_the_chart_runs_exists() -> None:
    program = helm.program()
    for options in ((), (f"--values={EVERYTHING}",)):
        for document in yaml.safe_load_all(helm.run(program, "template evenkeel", *options).stdout):
            for pod in pods(document):
                for container in (*pod.get("initContainers", ()), *pod["containers"]):
                    options_exist(container["args"])


def test_the_chart_dismisses_the_journal_entries_that_its_values_name() -> None:
    options = (f"--values={EVERYTHING}", "--set=chaos.dismiss={run-1:4}")
    documents = yaml.safe_load_all(helm.run(helm.program(), "template evenkeel", *options).stdout)
    first = [one["args"] for document in documents for pod in pods(document) for one in pod.get("initContainers", ())]
    assert ["chaos", "heal", "--dismiss=run-1:4"] in first


def pods(part: Any) -> list[dict[str, Any]]:
    """The pods' specs in a document."""
    if isinstance(part, dict):
        return [part] if "containers" in part else [found for value in part.values() for found in pods(value)]
    return []


@pytest.mark.nightly
def test_the_steps_of_the_action_do_their_work(tmp_path: Path) -> None:
    """As a runner does them, but without one: the commands are GitHub's for `shell: bash`. Installs from PyPI."""
    checkout = tmp_path / "checkout"
    shutil.copytree(ROOT, checkout, ignore=shutil.ignore_patterns(".*", "__pycache__", "runs"))
    step = yaml.safe_load((CI / "github/action.yml").read_text())["runs"]["steps"][-1]
    given = {"MANIFESTS": "examples/classic-mistakes\n", "ARGUMENTS": "--profile=managed", "PACKAGE": str(checkout)}
    assert set(step["env"]) == set(given)
    (tmp_path / "step.sh").write_text(step["run"])
    files = {name: str(tmp_path / name) for name in ("GITHUB_OUTPUT", "GITHUB_STEP_SUMMARY", "RUNNER_TEMP")}
    (tmp_path / "RUNNER_TEMP").mkdir()
    done = subprocess.run(
        ["bash", "--noprofile", "--norc", "-e", "-o", "pipefail", tmp_path / "step.sh"],
        cwd=checkout,
        env={**os.environ, **given, **files, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 1, done.stdout + done.stderr
    assert "\n::error file=examples/classic-mistakes/" in done.stdout
    assert "| node dies |" in (tmp_path / "GITHUB_STEP_SUMMARY").read_text()
    report = (tmp_path / "GITHUB_OUTPUT").read_text().strip().removeprefix("report=")
    assert (Path(report) / "report.html").exists()


def test_the_workflows_have_no_mistake() -> None:
    lint = [found] if (found := shutil.which("actionlint")) else ["go", "run", ACTIONLINT]
    if shutil.which(lint[0]) is None:
        pytest.skip("there is neither actionlint nor Go on this machine")
    workflows = [CI / "github/pull-request.yml", CI / "github/nightly.yml"]
    done = subprocess.run([*lint, *workflows], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture(scope="module")
def checkers(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A directory of packages: check-jsonschema, which has the schemas of CI systems, and a parser of Groovy."""
    folder = tmp_path_factory.mktemp("checkers")
    trouble = pypi.install(Path(__file__).with_name("requirements-ci.lock"), folder)
    assert not trouble, trouble
    return folder


def python(checkers: Path, *arguments: str | Path) -> None:
    given = {**os.environ, "PYTHONPATH": str(checkers)}
    done = subprocess.run([sys.executable, *arguments], env=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("schema", "file"), SCHEMAS.items(), ids=SCHEMAS)
def test_a_file_has_the_schema_of_its_system(schema: str, file: str, checkers: Path) -> None:
    python(checkers, "-m", "check_jsonschema", "--builtin-schema", f"vendor.{schema}", CI / file)


def test_the_jenkinsfile_is_groovy(checkers: Path) -> None:
    parse = "import sys; from groovy_parser.parser import parse_groovy_content as p; p(open(sys.argv[1]).read())"
    python(checkers, "-c", parse, CI / "Jenkinsfile")


def judged(file: str, message: str, severity: str = "high", **more: Any) -> Control:
    finding = Finding(object="Deployment shop/web", path="spec.replicas", message=message, file=file, line=5, **more)
    title = "Two replicas, at least"
    return Control(id="APP-01", title=title, severity=severity, verdict=Verdict.FAIL, findings=[finding])


def run(*controls: Control) -> Run:
    return Run(id="20260131T030000Z-aaaa", started="2026-01-31T03:00:00.000Z", controls=list(controls))


def test_github_gets_the_worst_first_and_no_orders_from_manifests() -> None:
    hostile = judged("a,b:c.yaml", "runs 1%\n::error file=x::y", "medium")
    said = annotations.github(run(hostile, judged("./deploy/web.yaml", "runs one pod")), "::warning::from a name")
    stop, text, go_on, *commands = said.splitlines()
    assert (stop.removeprefix("::stop-commands::"), text) == (go_on.strip(":"), "::warning::from a name")
    assert [command.partition(" ")[0] for command in commands] == ["::error", "::warning"]
    assert commands[0].startswith("::error file=deploy/web.yaml,line=5,title=APP-01 Two replicas%2C at least::")
    assert "file=a%2Cb%3Ac.yaml," in commands[1]
    assert "runs 1%25 ::error" in commands[1], "one line, so that it is no command"


def test_gitlab_knows_a_finding_again_that_has_moved() -> None:
    (one,) = annotations.gitlab(run(judged("web.yaml", "runs one pod")))
    assert (one["check_name"], one["severity"]) == ("APP-01", "major")
    assert one["location"] == {"path": "web.yaml", "lines": {"begin": 5}}
    (moved,) = annotations.gitlab(run(judged("other.yaml", "runs one pod")))
    assert moved["fingerprint"] == one["fingerprint"]


def test_advice_is_no_annotation() -> None:
    assert annotations.gitlab(run(judged("web.yaml", "runs one pod", advice=True))) == []
