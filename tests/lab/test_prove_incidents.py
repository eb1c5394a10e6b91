"""`evenkeel prove` names the cause of public incidents, blames no fixed one, and writes tests for them."""

from __future__ import annotations

import re
from collections.abc import Collection
from pathlib import Path

import pytest

from evenkeel.lab.lab import Lab
from tests.lab import incidents, team
from tests.lab.incidents import CAUSES, IN_BOTH_VARIANTS
from tests.lab.incidents.proving import ON_PODS, failed_tests, prove

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="incidents")]

NEEDS_SHELL = "dependency-|pod-cut-off|container-kill|process-kill|dns-failure"
GROUPS = {  # two cores carry about six cases, and fewer with databases and overlapping calls
    "calls": (
        "liveness-checks-shared-cache",
        "nginx-stale-pod-ips",
        "nginx-upstream-missing-at-start",
        "pool-keeps-dead-connections",
        "readiness-checks-shared-cache",
        "ready-before-warm-up",
    ),
    "clients": (
        "haproxy-hard-stop",
        "logins-kept-in-memory",
        "no-timeout-after-node-loss",
        "redis-script-cache-lost",
        "two-leaders-after-db-restart",
        "worker-loses-job",
    ),
    "resources": ("slow-store-drains-db-pool", "socket-left-after-kill"),
    "state": ("boot-migration-locks-table", "failed-lookup-cached", "signing-keys-not-refetched"),
}
SCENARIOS = {
    "calls": "dependency,pod,rollout",
    "clients": "dependency,pod,rollout",
    "resources": ON_PODS,
    "state": ON_PODS,
}


def failed_with_least_rights(lab: Lab, directory: Path, tests: Collection[Path], disruptor: list[str]) -> set[str]:
    """Run the generated tests with the role `edit`, except those whose fault needs a shell on the nodes."""
    on_nodes = [file for file in tests if re.search(NEEDS_SHELL, file.read_text())]
    with team.editor(lab, incidents.NAMESPACE, directory) as editor:
        failed = failed_tests(directory, [file for file in tests if file not in on_nodes], team.options(editor))
    return failed | failed_tests(directory, on_nodes, disruptor)


@pytest.mark.parametrize("group", GROUPS)
def test_only_the_broken_variants_have_their_weakness_and_fail_its_test(lab: Lab, tmp_path: Path, group: str) -> None:
    cases = GROUPS[group]
    causes = {CAUSES[case] for case in cases}
    in_both = {IN_BOTH_VARIANTS[case] for case in cases if case in IN_BOTH_VARIANTS}
    broken, fixed = tmp_path / "broken", tmp_path / "fixed"
    with incidents.installed(lab, cases, "broken"), team.disruptor(lab, incidents.NAMESPACE, tmp_path) as account:
        proof = prove(broken, cases, SCENARIOS[group], account=account)
        assert (proof.code, set(proof.confirmed)) == (1, causes | in_both), proof.output
        tests = [broken / "run" / proof.confirmed[cause].test_file for cause in sorted(causes)]
        assert failed_with_least_rights(lab, broken, tests, account) == {file.stem for file in tests}
    with incidents.installed(lab, cases, "fixed"), team.disruptor(lab, incidents.NAMESPACE, tmp_path) as account:
        proof = prove(fixed, cases, SCENARIOS[group], account=account)
        assert set(proof.confirmed) == in_both, proof.output
        assert failed_with_least_rights(lab, fixed, tests, account) == set()


def test_an_overloaded_cluster_blames_no_healthy_service(lab: Lab, tmp_path: Path) -> None:
    cases = GROUPS["calls"]
    with incidents.installed(lab, cases, "fixed"), incidents.overloaded(lab):
        proof = prove(tmp_path / "run", cases, "pod,rollout", time="8m")
    assert any(each.injected for each in proof.run.experiments), proof.output
    assert (proof.plan.weaknesses, proof.plan.unconfirmed) == ([], []), proof.output
    assert proof.code in (0, 5), proof.output
