"""Runs `evenkeel prove`, and the tests that it writes, on the installed cases."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from evenkeel.base.result import model
from evenkeel.base.result.plan import PlanResult, Weakness
from tests.lab import incidents

ADMINISTRATOR = ("--cluster=lab",)
OPTIONS = ("--allow-disruption", "--accept-outage")
ON_PODS = "rollout,pod,dependency,crash,process,dns"
TIMEOUT_S = 3900


class Proof(NamedTuple):
    code: int
    output: str
    run: model.Run
    plan: PlanResult

    @property
    def confirmed(self) -> dict[tuple[str, str, str], Weakness]:
        """The weaknesses, by keys as in `CAUSES`."""
        return {
            (weakness.kind, weakness.service.rpartition("/")[2], weakness.dependency.rpartition("/")[2]): weakness
            for weakness in self.plan.weaknesses
        }


def prove(
    directory: Path,
    cases: Collection[str],
    scenarios: str = ON_PODS,
    time: str = "60m",
    account: Sequence[str] = ADMINISTRATOR,
) -> Proof:
    directory.mkdir()
    incidents.write_policy(directory, cases, node_pods=account != ADMINISTRATOR)
    options = f"-n{incidents.NAMESPACE}", f"--scenario={scenarios}", f"--time={time}", "--run-dir=run"
    done = _run("evenkeel", directory, "prove", *options, *account)
    run = model.decode((directory / "run" / "run.json").read_bytes())
    assert run.plan is not None, done.stdout
    return Proof(done.returncode, done.stdout, run, run.plan)


def failed_tests(directory: Path, files: Collection[Path], account: Sequence[str]) -> set[str]:
    """Run tests that `prove` wrote, and return the names of those that failed. None may be skipped or have an error."""
    if not files:  # pytest would collect the whole directory
        return set()
    done = _run("pytest", directory, "-pevenkeel.testing", "--junitxml=junit.xml", *map(os.fspath, files), *account)
    cases = list(ElementTree.parse(directory / "junit.xml").iter("testcase"))
    assert len(cases) == len(files), done.stdout
    assert not any(case.find(tag) is not None for case in cases for tag in ("error", "skipped")), done.stdout
    return {case.attrib["name"] for case in cases if case.find("failure") is not None}


def _run(module: str, directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", module, *arguments, *OPTIONS, f"--policy={directory}/policy.yaml"]
    log = directory / f"{module}.log"
    with log.open("w") as output:
        code = subprocess.call(command, cwd=directory, stdout=output, stderr=output, timeout=TIMEOUT_S)
    return subprocess.CompletedProcess(command, code, log.read_text())
