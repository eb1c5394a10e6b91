"""JUnit XML with a test case for each test of `results.of_run`, and a suite for each layer or kind of test.

The failure matrix comes first, as properties. Its cells are not test cases: a failing cell fails the controls that
report its causes.

The verdict `fail` is a failure, and so is an `unknown` control in a strict run. All other verdicts except `pass` are
reported as skipped, with their reason. An unfinished or inconclusive run gets an extra test case with an error, so that
it never appears to pass. So does an incomplete run of the HA core, whose result is a test case too.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct

from evenkeel.base.result.conformance import Conformance, Result
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.model import Run, State, Verdict
from evenkeel.report import conclusion, conformance_wording, coverage, matrix, page, results, teams, weaknesses, wording
from evenkeel.report.results import MAX_FINDINGS, TestKind, TestResult

_SUITES = {TestKind.WEAKNESS: "planned", TestKind.OWN: "tests", TestKind.FAULT: "experiments"}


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
    run, tests = matrix.only_tested(run), results.of_run(run)
    # The suite "losses" has no test cases. It holds the failure matrix as properties.
    suites: dict[str, list[Case]] = {"losses": []} if run.matrix is not None and run.matrix.rows else {}
    if run.conformance is not None:
        suites["conformance"] = [_conformance_case(run.conformance)]
    for test in tests:
        suite = (test.control.layer or "other") if test.control else _SUITES.get(test.kind, test.kind.value)
        suites.setdefault(suite, []).append(_test_case(test, strict=run.strict))
    found = weaknesses.of_run(run)
    if found.remarks:
        suites["remarks"] = []  # they are properties too
    if run.problems:
        message = wording.count(len(run.problems), "problem")
        lines = run.problems[:MAX_FINDINGS]
        suites["input"] = [Case("everything could be read", 0.0, "error", "unreadable", message, lines)]
    if run.coverage is not None and (cases := _coverage_cases(run, run.coverage)):
        suites["coverage"] = cases
    has_error = any(case.outcome == "error" for cases in suites.values() for case in cases)
    if run.state is not State.FINISHED:
        suites["run"] = [Case("the run came to its end", 0.0, "error", run.state.value, conclusion.headline(run))]
    elif not has_error and (lines := conclusion.other_obstacles(run, tests)):
        suites["run"] = [Case("the run is conclusive", 0.0, "error", "unknown", lines[0], lines[1:])]
    return str(
        page.render_fragment("junit.xml.j2", run=run, suites=suites, weaknesses=found, teams=teams.totals([run]))
    )


def _conformance_case(report: Conformance) -> Case:
    outcome = {Result.CONFORMANT: "", Result.NOT_CONFORMANT: "failure", Result.INCOMPLETE: "error"}[report.result]
    lines = [f"{test.id}: {test.status.value}: {test.reason}" for test in report.tests if test.reason]
    name = f"{report.core}, version {report.version}"
    return Case(name, 0.0, outcome, report.result.value, conformance_wording.headline(report), lines)


def _coverage_cases(run: Run, covered: Coverage) -> list[Case]:
    """Return an `unknown` case for each gap, and an error if there was no workload."""
    cases = [_case(gap.name, 0.0, Verdict.UNKNOWN, gap.reason, (), failed=run.strict) for gap in covered.gaps]
    if not covered.workloads:
        cases.append(Case("a workload was seen", 0.0, "error", "unknown", coverage.describe_coverage([run])))
    return cases


def _test_case(test: TestResult, *, strict: bool) -> Case:
    is_strict = strict and test.kind is TestKind.CONTROL
    failed = test.verdict is Verdict.FAIL or (is_strict and test.verdict is Verdict.UNKNOWN)
    message, *lines = test.message.split("\n")
    return _case(test.label, test.seconds, test.verdict, message, lines, failed=failed)


def _case(name: str, seconds: float, verdict: Verdict, message: str, lines: Sequence[str], *, failed: bool) -> Case:
    if verdict is Verdict.PASS:
        return Case(name, seconds)
    if failed:
        return Case(name, seconds, "failure", verdict.value, message, lines)
    return Case(name, seconds, "skipped", message=f"{wording.verdict_label(verdict)}: {message}")
