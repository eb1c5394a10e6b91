"""`evenkeel prove` names the cause of public incidents, blames no fixed one, and writes tests for them.

This runs the cases that have no recording. `tests/chaos/replay` judges the recordings of all others.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from pathlib import Path

import pytest

from evenkeel.lab.lab import Lab
from tests.lab import incidents, team
from tests.lab.incidents import CAUSES
from tests.lab.incidents.proving import failed_tests, prove

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="incidents")]

NEEDS_SHELL = "dependency-|pod-cut-off|container-kill|process-kill|dns-failure"
CASES = ("liveness-checks-shared-cache", "shell-swallows-sigterm", "two-leaders-after-db-restart")
SCENARIOS = "dependency,pod,rollout"


def failed_with_least_rights(lab: Lab, directory: Path, tests: Collection[Path], disruptor: list[str]) -> set[str]:
    """Run the generated tests with the role `edit`, except those whose fault needs a shell on the nodes."""
    on_nodes = [file for file in tests if re.search(NEEDS_SHELL, file.read_text())]
    with team.editor(lab, incidents.NAMESPACE, directory) as editor:
        failed = failed_tests(directory, [file for file in tests if file not in on_nodes], team.options(editor))
    return failed | failed_tests(directory, on_nodes, disruptor)


def test_only_the_broken_variants_have_their_weakness_and_fail_its_test(lab: Lab, tmp_path: Path) -> None:
    causes = {CAUSES[case] for case in CASES}
    broken, fixed = tmp_path / "broken", tmp_path / "fixed"
    with incidents.installed(lab, CASES, "broken"), team.disruptor(lab, incidents.NAMESPACE, tmp_path) as account:
        proof = prove(broken, CASES, SCENARIOS, account=account)
        assert (proof.code, set(proof.confirmed)) == (1, causes), proof.output
        tests = [broken / "run" / proof.confirmed[cause].test_file for cause in sorted(causes)]
        assert failed_with_least_rights(lab, broken, tests, account) == {file.stem for file in tests}
    with incidents.installed(lab, CASES, "fixed"), team.disruptor(lab, incidents.NAMESPACE, tmp_path) as account:
        proof = prove(fixed, CASES, SCENARIOS, account=account)
        assert not proof.confirmed, proof.output
        assert failed_with_least_rights(lab, fixed, tests, account) == set()
