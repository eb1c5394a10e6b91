"""The shell steps of each template's night, run against a stand-in for `evenkeel`."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest
import yaml

from tests.deploy.test_ci import CI, assert_options_exist

pytestmark = pytest.mark.integration

GITHUB = yaml.safe_load((CI / "github/nightly.yml").read_text())
GITLAB = yaml.safe_load((CI / "gitlab.yml").read_text())["evenkeel-nightly"]
JENKINS = (CI / "Jenkinsfile").read_text()
STAND_IN = """#!/bin/sh
echo "$*" >> "$HOME/commands"
case "$1 $2" in
    "cluster heal") exit "${HEAL_CODE:-0}";;
    run*|"report join") [ -n "$CODE" ] || exit 4;;
    *) exit 0;;
esac
for word; do case $word in --run-dir=*|--out=*) out=${word#*=};; esac; done
[ -n "$out" ] || { out=$EVENKEEL_RUNS/20990101T000000Z-abcd; ln -s "${out##*/}" "$EVENKEEL_RUNS/latest"; }
mkdir -p "$out" && cd "$out" && touch run.json summary.md junit.xml
exit "$CODE"
"""


@dataclass
class Runner:
    home: Path
    variables: dict[str, str] = field(default_factory=dict)

    def sh(self, script: str, **variables: str) -> int:
        environment = {
            "PATH": f"{self.home}:{os.environ['PATH']}",
            "HOME": str(self.home),
            "EVENKEEL_RUNS": str(self.home / "nights"),
            "EVENKEEL_KUBECONFIG": "kubeconfig",
            "GITHUB_STEP_SUMMARY": "summary",
            "NIGHT_ENVIRONMENT": "staging",
        }
        environment |= self.variables | variables
        return subprocess.run(["sh", "-ec", script], cwd=self.home, env=environment, check=False).returncode

    def commands(self, start: str) -> list[list[str]]:
        return [line.split() for line in (self.home / "commands").read_text().splitlines() if line.startswith(start)]

    def published(self) -> list[Path]:
        return [file for folder in ("report", "evenkeel-night") for file in self.home.glob(f"{folder}/junit.xml")]


@pytest.fixture
def runner(tmp_path: Path) -> Runner:
    (tmp_path / "evenkeel").write_text(STAND_IN)
    (tmp_path / "evenkeel").chmod(0o755)
    for year in range(2000, 2090):
        (tmp_path / f"nights/{year}0101T000000Z-abcd").mkdir(parents=True)
    return Runner(tmp_path)


def github_step(job: str, name: str) -> dict[str, str]:
    (step,) = (step for step in GITHUB["jobs"][job]["steps"] if step.get("name", "").startswith(name))
    return dict(step)


def github(runner: Runner, namespaces: tuple[str, ...] = ("",)) -> int:
    codes = []
    for number, namespace in enumerate(namespaces):
        codes.append(runner.sh(github_step("part", "Run")["run"], NAMESPACE=namespace))
        runner.sh(github_step("part", "Roll back")["run"])
        runner.sh(f"mkdir -p parts; mv -T nights/part parts{f'/part-{number}' if namespace else ''}")
    return max(runner.sh(github_step("night", "Join")["run"]), *codes)


def gitlab(runner: Runner) -> int:
    code = runner.sh("\n".join(GITLAB["script"]))
    runner.sh("\n".join(GITLAB["after_script"]))
    return code


def jenkins(runner: Runner) -> int:
    night, afterwards = re.findall(r"sh '''(.*?)'''", JENKINS, re.DOTALL)
    code = runner.sh(night)
    return max(runner.sh(afterwards), code)


Night = Callable[[Runner], int]
EACH_SYSTEM = pytest.mark.parametrize("night", [github, gitlab, jenkins])


@EACH_SYSTEM
@pytest.mark.parametrize(
    ("context", "cluster"), [("shop", {"--context=shop"}), ("", {"--cluster=kind", "--environment=staging"})]
)
def test_one_variable_chooses_the_cluster_to_disrupt_and_to_heal(
    night: Night, runner: Runner, context: str, cluster: set[str]
) -> None:
    runner.variables = {"NIGHT_CONTEXT": context, "CODE": "0"}
    assert night(runner) == 0
    (run,), (heal,) = runner.commands("run"), runner.commands("cluster heal")
    assert {word for word in run if word.startswith(("--context", "--cluster", "--environment"))} == cluster
    assert "--allow-disruption" in run
    assert ("--context=shop" in heal) is bool(context)
    for words in (run, heal, *runner.commands("report")):
        assert_options_exist(words)


@EACH_SYSTEM
@pytest.mark.parametrize("code", [0, 1, 5])
def test_a_night_ends_with_its_exit_code_and_is_published_and_kept_among_90(
    night: Night, runner: Runner, code: int
) -> None:
    runner.variables = {"CODE": str(code)}
    assert night(runner) == code
    kept = [path for path in (runner.home / "nights").iterdir() if not path.is_symlink()]
    assert (len(runner.published()), len(kept), min(kept).name[:4]) == (1, 90, "2001")
    assert sum((path / "run.json").exists() for path in kept) == 1


@EACH_SYSTEM
def test_a_night_without_a_result_fails_heals_and_publishes_no_earlier_report(night: Night, runner: Runner) -> None:
    (runner.home / "nights/20890101T000000Z-abcd/junit.xml").touch()
    if night is gitlab:  # only its cache keeps the link
        (runner.home / "nights/latest").symlink_to("20890101T000000Z-abcd")
    assert night(runner) == 4
    assert (len(runner.commands("cluster heal")), runner.published()) == (1, [])


@EACH_SYSTEM
def test_the_report_is_published_although_a_rollback_fails(night: Night, runner: Runner) -> None:
    runner.variables = {"CODE": "2", "HEAL_CODE": "1"}
    assert night(runner) == 2
    assert runner.published()


def test_the_parts_of_a_matrix_run_in_turn_and_become_one_night(runner: Runner) -> None:
    runner.variables = {"NIGHT_CONTEXT": "staging", "CODE": "0"}
    assert github(runner, ("shop", "billing")) == 0
    assert [run[-1] for run in runner.commands("run")] == ["--namespace=shop", "--namespace=billing"]
    assert runner.commands("report join")[0][2:-1] == ["parts/part-0", "parts/part-1"]
    assert GITHUB["jobs"]["part"]["strategy"]["max-parallel"] == 1


def test_a_cancelled_night_is_healed() -> None:
    assert "always()" in github_step("part", "Roll back")["if"]
    assert "evenkeel cluster heal" in GITLAB["after_script"][0]
    assert re.search(r"\} finally \{[^}]+evenkeel cluster heal", JENKINS)


def test_nights_never_overlap() -> None:
    assert isinstance(GITHUB["concurrency"], str)  # which does not cancel the running night
    assert GITLAB["resource_group"]
    assert "disableConcurrentBuilds()" in JENKINS


def test_only_the_default_branch_gets_the_kubeconfig() -> None:
    assert set(GITHUB[True]) == {"schedule", "workflow_dispatch"}  # YAML reads `on` as true
    assert GITHUB["jobs"]["part"]["environment"] == GITLAB["environment"]["name"]
    assert GITLAB["rules"] == [{"if": '$CI_PIPELINE_SOURCE == "schedule" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH'}]
    before, _, night = JENKINS.partition("stage('Night')")
    assert "withCredentials" not in before
    assert "expression { env.BRANCH_IS_PRIMARY }" in night
