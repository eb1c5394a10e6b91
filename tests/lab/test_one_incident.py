"""`evenkeel prove` finds the bug of a real application, and writes a test that fails until it is fixed."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.replay import replay
from evenkeel.lab.lab import Lab
from evenkeel.report import runs
from tests.lab import incidents
from tests.lab.incidents.proving import ADMINISTRATOR, failed_tests, prove

pytestmark = pytest.mark.lab

CASE = "logins-kept-in-memory"


def test_the_generated_test_fails_before_the_fix_and_passes_after_it(lab: Lab, tmp_path: Path) -> None:
    directory = tmp_path / "proof"
    with incidents.installed(lab, [CASE], "broken"):
        proof = prove(directory, [CASE], "rollout")
        assert (proof.code, list(proof.confirmed)) == (1, [incidents.CAUSES[CASE]]), proof.output
        test = directory / "run" / proof.plan.weaknesses[0].test_file
        assert failed_tests(directory, [test], ADMINISTRATOR) == {test.stem}
    with incidents.installed(lab, [CASE], "fixed"):
        assert failed_tests(directory, [test], [*ADMINISTRATOR, "--run-dir=test"]) == set()
    for saved in (directory / "run", directory / "test"):
        live = runs.read_run(saved / runs.RUN_FILE)
        for fault, again in zip(live.experiments, replay(live, saved).experiments, strict=True):
            assert again.verdict == fault.verdict
            assert again.corroboration.observations == fault.corroboration.observations != []
