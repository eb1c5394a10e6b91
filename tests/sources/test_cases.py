"""Small inputs, each of which once got a wrong result, with the right one."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

import pytest

from evenkeel.base.result.model import Verdict
from evenkeel.cli import environment_audits
from evenkeel.report import environments, matrix
from evenkeel.report.terminal import short_text
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions

CASES = Path(__file__).with_name("cases")
REASSURANCE = "No single failure"


@dataclass
class Expected:
    """`node` is each row's cell for a node failure. `prints` and `omits` are phrases of the output."""

    exit_code: int
    node: dict[str, str] = field(default_factory=dict)
    prints: tuple[str, ...] = ()
    omits: tuple[str, ...] = (REASSURANCE,)
    failed: tuple[str, ...] = ()
    not_failed: tuple[str, ...] = ()


EXPECTED = {
    "anchor-reused/in": Expected(5, prints=("No workload was seen.",), omits=("Not rendered or read",)),
    "csi-socket-is-no-state/in": Expected(0, {"disk-controller": "ok"}, omits=("tied to the node",)),
    "dump-counts-twice/in": Expected(1, {"shop/web": "OUT"}, omits=("STUCK", REASSURANCE), failed=("APP-01",)),
    "dump-json-stream/in": Expected(1, {"shop/web": "OUT"}),
    "dump-operator-pod/in": Expected(5, {"shop/web": "?"}, omits=("STUCK", REASSURANCE)),
    "encrypted-prod-values-unmentioned/in": Expected(5, prints=("values-prod.yaml ? ? ?", "it is encrypted")),
    "exit-0-when-only-a-job-was-read/in": Expected(5, prints=("in/shop ? ? ?",)),
    "forty-pods-may-share-a-node/in": Expected(0, {"site": "¼ fail"}, omits=(), not_failed=("APP-19",)),
    "helmfile-defaults-are-counted/in": Expected(5, prints=("helmfile.yaml ? ? ?",), not_failed=("APP-13", "APP-28")),
    "job-skeleton-fails-audit/in": Expected(5, not_failed=("APP-33",)),
    "one-cluster-split-in-two/in": Expected(1, prints=("Both services",)),
    "openshift-template-unread/in": Expected(1, {"query": "OUT?"}),
    "vendored-sample-values-exit-4/in": Expected(4, prints=("helmfile.yaml ? ? ?",)),  # until `init`: test_helmfile.py
    "worker-gets-requests/in": Expected(1, {"mailer": "OUT"}, omits=("OUT 2 s", REASSURANCE)),
    "flux-passes-unseen/in": Expected(5, {"HelmRelease web": "?"}, ("No workload was seen.", "1 HelmRelease")),
    "gitops-false-failures/in": Expected(5, {"HelmRelease ops/web": "?"}, not_failed=("APP-33", "LCM-22")),
    "headline-drops-maybe/in": Expected(1, prints=("1 of 3 services goes down, and 2 more may.",)),
    "helm-test-pod/in": Expected(1, {"web": "OUT"}, omits=("STUCK", REASSURANCE), failed=("APP-01",)),
    "lease-guess/in": Expected(1, {"planner": "OUT"}, ("it may be a controller",)),
    "needs-single-database/in": Expected(1, {"web": "OUT?"}, ("goes down, and 1 more may.", "web → db")),
    "operator-has-no-row/in": Expected(1, {"db-rw": "STUCK", "queue": "STUCK", "search-es-http": "STUCK"}),
    "overlay-flood/in": Expected(0, prints=("Matrix of a, b, c",), omits=("Failed controls",)),
    "overlay-ignored/in": Expected(1, {"prod/web": "OUT"}),
    "overlay-ignored/in/prod": Expected(1, {"prod/web": "OUT"}),
    "own-budget-fails/in": Expected(1, {"web": "OUT?"}, not_failed=("APP-16",)),
    "raw-chart/in": Expected(1, {"pay": "OUT"}, ("Evaluated 2 workloads.",)),
    "rollout-has-no-row/in": Expected(1, {"pay": "OUT"}),
    "second-pod-splits-data/in": Expected(1, prints=(", then add a pod (it runs",), omits=("Run two pods",)),
}
WITHOUT_RENDERERS = {
    "overlay-flood/in": Expected(5, prints=("No workload was seen", "3 kustomizations")),
    "overlay-ignored/in": Expected(5, prints=("No workload was seen.",)),
    "raw-chart/in": Expected(5, prints=("No workload was seen.", "1 chart")),
}


def check(case: str, expected: Expected) -> str:
    results = environment_audits.audit_all(read_environments([CASES / case], RenderOptions()), [])
    runs = [result.run for result in results if result.run is not None]
    output = short_text.render(runs, width=80)
    words = " ".join(output.split())
    node_cells = {
        row.name: matrix.format_effect(cell)
        for run in runs
        for row in environments.rows_of(run)
        for cell in row.cells
        if cell.scenario == "node"
    }
    failed = {control.id for run in runs for control in run.controls if control.verdict is Verdict.FAIL}
    assert environment_audits.exit_code(results) == expected.exit_code, output
    assert node_cells.items() >= expected.node.items(), output
    assert [phrase for phrase in expected.prints if phrase not in words] == [], output
    assert [phrase for phrase in expected.omits if phrase in words] == [], output
    assert failed >= set(expected.failed), output
    assert failed.isdisjoint(expected.not_failed), output
    assert len(output.splitlines()) <= short_text.MAX_LINES
    return words


@pytest.mark.integration
@pytest.mark.usefixtures("renderers")
@pytest.mark.parametrize("case", EXPECTED)
def test_case_gets_its_right_result(case: str) -> None:
    check(case, EXPECTED[case])


@pytest.mark.parametrize("case", WITHOUT_RENDERERS)
def test_missing_program_is_said_once_and_nothing_is_claimed(
    case: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("EVENKEEL_CACHE", str(tmp_path))
    assert check(case, WITHOUT_RENDERERS[case]).count("is not installed") == 1


def test_every_case_has_an_expected_result() -> None:
    assert {case.partition("/")[0] for case in EXPECTED} == {directory.name for directory in CASES.iterdir()}
