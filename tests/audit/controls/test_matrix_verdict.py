"""Every cell of the failure matrix counts for the verdict, and the headline agrees with the exit code."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.audit import catalogue
from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.expect import Expect
from evenkeel.audit.verdict import ControlOutcome, compute_outcome, evaluate_control
from evenkeel.audit.violations import MatrixAudit
from evenkeel.audit.waivers import Waivers
from evenkeel.base.profile.waivers import Selector, Waiver
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import MATRIX_CONTROL, Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.measurement import with_measurements
from evenkeel.base.result.model import NEEDS_CLUSTER, Experiment, Verdict
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.cli import suite_runner
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.report import junit, matrix, points
from evenkeel.report.exchange import sarif
from tests.report.measurements import CART, experiment, target

DATABASE = "StatefulSet shop/db"
ONE_POD = Cause(code=CauseCode.SINGLE_REPLICA, object=DATABASE, what="runs one pod", controls=["APP-01"])
OUT = Cell(scenario=Scenario.NODE, effect=Effect.OUT, seconds=358, allowed_s=5, causes=[ONE_POD])
OK = Cell(scenario=Scenario.NODE, effect=Effect.OK, allowed_s=5, fault="F-04")
DB = Row(name="shop/db", workloads=[DATABASE], cells=[OUT])
WEB = Row(name="shop/web", cells=[replace(OUT, possible=True, chain=["shop/web", "shop/db"])])


def waiver(control: str, name: str = "*") -> Waiver:
    return Waiver(
        control=control, justification="accepted", owner="ann", expires=date.max, selector=Selector(name=name)
    )


def audit(
    *rows: Row,
    findings: Sequence[tuple[str, str]] = (),
    waivers: Sequence[Waiver] = (),
    experiments: Sequence[Experiment] = (),
) -> tuple[ControlOutcome, Matrix]:
    """Return the matrix control's outcome and the final matrix. `findings` are earlier pairs of control and object."""
    estimates = Matrix(rows=list(rows))
    classifier = FindingClassifier(estimates)
    accepted = Waivers(list(waivers))
    controls = catalogue.all_controls()
    outcomes = []
    for control, subject in findings:
        expect = Expect()
        expect(subject, False, "is wrong", path="spec.replicas", value=1)
        outcomes.append(compute_outcome(controls[control], expect, None, waivers=accepted, classifier=classifier))
    snapshot = Snapshot({}, source="manifests")
    matrix_audit = MatrixAudit(with_measurements(estimates, experiments), snapshot, accepted, outcomes, experiments)
    outcome = evaluate_control(controls[MATRIX_CONTROL], snapshot, {"matrix_audit": matrix_audit}, waivers=accepted)
    return outcome, matrix_audit.with_waivers()


@pytest.mark.parametrize(
    ("row", "headline"),
    [
        (DB, "If a node dies, the only service goes down."),
        (replace(DB, cells=[replace(OUT, causes=[])]), "If a node dies, the only service goes down."),
        (replace(DB, cells=[replace(OUT, possible=True)]), "If a node dies, the only service may go down."),
        (
            replace(DB, cells=[replace(OUT, effect=Effect.PART, share=0.5, seconds=None)]),
            "If a node dies, some requests to the only service fail.",
        ),
        (
            replace(DB, cells=[replace(OUT, scenario=Scenario.DRAIN, effect=Effect.STUCK, blocked=True)]),
            "A drain is blocked for the only service.",
        ),
        (
            Row(name="API", shared=True, cells=[replace(OUT, scenario=Scenario.BALANCER)]),
            "If a load balancer dies, the Kubernetes API goes down.",
        ),
        (replace(DB, cells=[], down_reason="no pod is Ready"), "The only service is down now."),
    ],
)
def test_cell_over_its_limit_fails_although_no_control_reports_it(row: Row, headline: str) -> None:
    outcome, final = audit(row)
    assert outcome.verdict == "fail"
    assert matrix.headline(final) == headline


def test_root_cause_is_one_finding_however_many_services_inherit_it() -> None:
    outcome, _ = audit(WEB, DB)
    [finding] = outcome.findings
    assert finding.object == DATABASE
    assert finding.message == "runs one pod. shop/db: is out for 6 min if a node dies (5 s allowed), and 1 more cell"


def test_cause_that_another_control_fails_for_is_not_reported_twice() -> None:
    outcome, final = audit(WEB, DB, findings=[("APP-01", DATABASE)])
    assert outcome.verdict == "pass"
    assert all(cell.fails for row in final.rows for cell in row.cells)


def test_waived_finding_on_another_object_does_not_cover_the_cause() -> None:
    outcome, _ = audit(DB, findings=[("APP-01", "Deployment shop/other")], waivers=[waiver("APP-01", "other")])
    assert outcome.verdict == "fail"


@pytest.mark.parametrize(
    ("findings", "waived_control", "verdict"),
    [
        ([("APP-01", DATABASE)], "APP-01", "pass"),
        ([], "APP-01", "pass"),  # APP-01 was not selected
        ([("APP-33", DATABASE), ("APP-01", DATABASE)], "APP-33", "pass"),  # APP-01 repeats the waived finding
        ([], MATRIX_CONTROL, "waived"),
    ],
)
def test_waived_cause_does_not_come_back(findings: list[tuple[str, str]], waived_control: str, verdict: str) -> None:
    outcome, final = audit(WEB, DB, findings=findings, waivers=[waiver(waived_control, "db")])
    assert outcome.verdict == verdict
    assert matrix.headline(final).endswith(". 2 cells over the limit are waived.")


def test_cause_that_is_no_kubernetes_object_is_waived_by_its_full_name() -> None:
    row = replace(
        DB,
        cells=[
            replace(
                OUT,
                causes=[Cause(code=CauseCode.SLOW_NODE_FAILURE_DETECTION, object="the control plane", what="is slow")],
            )
        ],
    )
    assert audit(row, waivers=[waiver(MATRIX_CONTROL, "the control plane")])[0].verdict == "waived"
    assert audit(row, waivers=[waiver(MATRIX_CONTROL, "db")])[0].verdict == "fail"


def test_unknown_cell_is_never_a_pass_and_is_counted_in_the_headline() -> None:
    confined = replace(
        OK, scenario=Scenario.ZONE, effect=Effect.UNKNOWN, reason=NEEDS_CLUSTER, reason_code=ReasonCode.NEEDS_CLUSTER
    )
    outcome, final = audit(replace(DB, cells=[replace(OK, effect=Effect.UNKNOWN, reason="schedulerName"), confined]))
    assert (outcome.verdict, outcome.reason) == ("unknown", "shop/db: schedulerName")
    assert matrix.headline(final) == "No known impact exceeds its limit. Some impacts on 1 service are unknown."


def test_measurement_decides_instead_of_the_estimate() -> None:
    pessimistic = replace(CART, cells=[replace(OUT, fault="F-04", scenario=Scenario.BALANCER)])
    assert audit(pessimistic, experiments=[experiment(target(2), target="Balancer lb-1")])[0].verdict == "pass"
    assert audit(replace(CART, cells=[OK]), experiments=[experiment(target(60))])[0].verdict == "fail"


def test_an_outage_on_a_starved_machine_is_in_the_matrix_but_has_no_verdict() -> None:
    starved = [experiment(target(600), verdict=Verdict.UNKNOWN, starvation="the machine was starved")]
    outcome, final = audit(replace(CART, cells=[OK]), experiments=starved)
    assert (outcome.verdict, final.rows[0].cells[0].effect) == ("unknown", Effect.OUT)
    assert audit(replace(CART, cells=[replace(OUT, fault="F-04")]), experiments=starved)[0].verdict == "fail"


def test_measured_outage_is_waived_with_the_control_of_its_fault() -> None:
    outcome, final = audit(replace(CART, cells=[OK]), experiments=[experiment(target(60), verdict=Verdict.WAIVED)])
    assert (outcome.verdict, matrix.headline(final)) == ("pass", WAIVED_OUTAGE)


WAIVED_OUTAGE = "If a node dies, the only service goes down. 1 cell over the limit is waived."
SINGLE_REPLICA = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, labels: {tier: front}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "registry.example/web:1"}]
"""
WAIVER = """
waivers:
- {control: APP-01, selector: {labels: {tier: front}}, justification: accepted, owner: ann, expires: 2999-01-01}
"""


@pytest.mark.integration
@pytest.mark.parametrize(
    ("controls", "waived", "exit_code", "headline"),
    [
        (MATRIX_CONTROL, False, 1, "If a node dies, the only service goes down."),
        (MATRIX_CONTROL, True, 0, WAIVED_OUTAGE),
        (f"APP-01,{MATRIX_CONTROL}", True, 0, WAIVED_OUTAGE),
        ("APP-01", False, 1, "If a node dies, the only service goes down."),
        ("APP-28", False, 0, f"Not in this verdict: 1 cell over the limit ({MATRIX_CONTROL} did not run)."),
    ],
)
def test_headline_exit_code_and_reports_agree(
    tmp_path: Path, controls: str, waived: bool, exit_code: int, headline: str
) -> None:
    files = {"manifests": SINGLE_REPLICA, "policy": "tiers: {standard: {survive: [node]}}"}
    files["policy"] += f"\n{WAIVER}" if waived else ""
    for name, content in files.items():
        (tmp_path / f"{name}.yaml").write_text(content)
    result = suite_runner.audit([f"--controls={controls}", *(f"--{name}={tmp_path / name}.yaml" for name in files)])
    run = result.run
    assert run is not None
    assert (result.exit_code, matrix.run_headline(run)) == (exit_code, headline)
    failed = exit_code == 1
    assert (run.summary.verdict is Verdict.FAIL) == failed
    assert ("<failure" in junit.render(run)) == failed
    assert any(point.verdict is Verdict.FAIL for point in points.extract(run)) == failed
    if failed:
        assert "manifests.yaml" in sarif.render(run)


def test_causes_that_one_change_removes_are_one_finding() -> None:
    def election(scenario: Scenario, seconds: int) -> Cell:
        cause = Cause(
            code=CauseCode.LEADER_ELECTION,
            object=DATABASE,
            what=f"elects a leader in {seconds} s",
            remedy="Lower the timeout",
        )
        return replace(OUT, scenario=scenario, causes=[cause])

    outcome, _ = audit(replace(DB, cells=[election(Scenario.POD, 35), election(Scenario.NODE, 60)]))
    assert len(outcome.open_findings) == 1
