"""JUnit XML with a test suite per layer and one for the faults, and a test case per control or experiment.

The failure matrix comes first, as properties. Its cells are not test cases: a failing cell fails the controls that
report its causes.

A run with a plan of faults has a test case for each weakness. That case fails unless the weakness is accepted, is not
confirmed, or is only advice.

The verdict `fail` is a failure, and so is an `unknown` control in a strict run. All other verdicts except `pass` are
reported as skipped, with their reason. An unfinished run gets an extra test case with an error, so that a partly
evaluated cluster never appears to pass. So does an incomplete run of the HA core, whose result is a test case too.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct

from evenkeel.base.result.conformance import Conformance, Result
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.model import Control, Experiment, Run, State, Verdict
from evenkeel.base.result.plan import Weakness
from evenkeel.report import conformance_wording, coverage, page, plan, services, teams, weaknesses, wording

MAX_FINDINGS = 200


class Case(Struct, frozen=True):
    """A test case. `outcome` is the name of its failure, error or skipped element, and empty if it passed."""

    name: str
    seconds: float
    outcome: str = ""
    type: str = ""
    message: str = ""
    lines: Sequence[str] = ()


def render(run: Run) -> str:
    """Return the XML document. Characters that XML does not allow are escaped."""
    # The suite "losses" has no test cases. It holds the failure matrix as properties.
    suites: dict[str, list[Case]] = {"losses": []} if run.matrix is not None and run.matrix.rows else {}
    if run.conformance is not None:
        suites["conformance"] = [_conformance_case(run.conformance)]
    for name, controls in wording.group_by_layer(services.with_controls(run)).items():
        suites[name or "other"] = [_control_case(control, strict=run.strict) for control in controls]
    if cases := _plan_cases(weaknesses.of_run(run)):
        suites["weaknesses"] = cases
    if run.experiments:
        suites["experiments"] = [_experiment_case(experiment) for experiment in run.experiments]
    if run.problems:
        message = wording.count(len(run.problems), "problem")
        lines = run.problems[:MAX_FINDINGS]
        suites["input"] = [Case("everything could be read", 0.0, "error", "unreadable", message, lines)]
    if run.coverage is not None and (cases := _coverage_cases(run, run.coverage)):
        suites["coverage"] = cases
    if run.state is not State.FINISHED:
        suites["run"] = [
            Case("the run came to its end", 0.0, "error", run.state.value, wording.headline(run)),
        ]
    return str(
        page.render_fragment(
            "junit.xml.j2", run=run, suites=suites, weaknesses=weaknesses.of_run(run), teams=teams.totals([run])
        )
    )


def _conformance_case(report: Conformance) -> Case:
    outcome = {Result.CONFORMANT: "", Result.NOT_CONFORMANT: "failure", Result.INCOMPLETE: "error"}[report.result]
    lines = [f"{test.id}: {test.status.value}: {test.reason}" for test in report.tests if test.reason]
    name = f"{report.core}, version {report.version}"
    return Case(name, 0.0, outcome, report.result.value, conformance_wording.headline(report), lines)


def _plan_cases(found: weaknesses.Weaknesses) -> list[Case]:
    """Return a case for each weakness, and one for everything that was not tested."""
    cases = [_weakness_case(weakness, Verdict.FAIL) for weakness in found.to_fix]
    cases += [
        _weakness_case(weakness, Verdict.WAIVED, f"Accepted by {weakness.accepted_by}.") for weakness in found.accepted
    ]
    cases += [_weakness_case(advice, Verdict.WAIVED, "This is advice.") for advice in found.advice]
    cases += [_weakness_case(weakness, Verdict.UNKNOWN, weaknesses.doubt(weakness)) for weakness in found.unconfirmed]
    if found.untested:
        cases.append(Case("everything was tested", 0.0, "skipped", message=f"not tested: {'; '.join(found.untested)}"))
    return cases


def _weakness_case(weakness: Weakness, verdict: Verdict, remark: str = "") -> Case:
    name = f"{weakness.kind} {' -> '.join(filter(None, (weakness.service, weakness.dependency)))}"
    facts = {
        "Measured": weakness.evidence,
        "Revealed by": weakness.fault,
        "Remedy": plan.remedy(weakness),
        "Test": weakness.test_file,
    }
    lines = [f"{label}: {text}" for label, text in facts.items() if text]
    message = f"{plan.describe_weakness(weakness)} {remark}".strip()
    return _case(name, 0.0, verdict, message, lines, failed=verdict is Verdict.FAIL)


def _coverage_cases(run: Run, covered: Coverage) -> list[Case]:
    """Return an `unknown` case for each gap, and an error if there was no workload."""
    cases = [_case(gap.name, 0.0, Verdict.UNKNOWN, gap.reason, (), failed=run.strict) for gap in covered.gaps]
    if not covered.workloads:
        cases.append(Case("a workload was seen", 0.0, "error", "unknown", coverage.describe_coverage([run])))
    return cases


def _control_case(control: Control, *, strict: bool) -> Case:
    findings = wording.blocking_findings(control) or control.findings
    lines = wording.finding_lines(findings, MAX_FINDINGS) + ([f"Remedy: {control.remedy}"] if control.remedy else [])
    message = control.reason or wording.count(len(findings), "finding")
    failed = control.verdict is Verdict.FAIL or (strict and control.verdict is Verdict.UNKNOWN)
    name = f"{control.id} {control.title}"
    return _case(name, control.duration_s, control.verdict, message, lines, failed=failed)


def _experiment_case(experiment: Experiment) -> Case:
    e = experiment
    lines = [
        f"{t.name}: {t.verdict.value}: longest outage {wording.longest_outage(t)} of"
        f" {wording.duration(t.budget_s)}, {t.failed} of {t.requests} requests failed"
        for t in e.targets
    ]
    lines += [f"{c.name}: {c.verdict.value if c.affects_verdict else 'not evaluated'}: {c.message}" for c in e.checks]
    name = " ".join(filter(None, (e.fault, e.name, e.target)))
    seconds = wording.elapsed(e.started, e.finished) or 0.0
    return _case(name, seconds, e.verdict, wording.outcome(e), lines, failed=e.verdict is Verdict.FAIL)


def _case(name: str, seconds: float, verdict: Verdict, message: str, lines: Sequence[str], *, failed: bool) -> Case:
    if verdict is Verdict.PASS:
        return Case(name, seconds)
    if failed:
        return Case(name, seconds, "failure", verdict.value, message, lines)
    return Case(name, seconds, "skipped", message=f"{wording.verdict_label(verdict)}: {message}")
