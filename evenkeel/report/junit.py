"""JUnit XML: one test suite a layer and one for the faults, one test case a control or experiment; before them the
failure matrix, as properties: an estimate is no test that could pass.

`fail` is a failure; all others but `pass` are skipped with their reason, as they don't fail a run;
in a strict run an unknown control is a failure too. A run that did not finish has one more case, an error, so that a
half-judged cluster never looks green.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct

from evenkeel.report import page, wording
from evenkeel.result.model import Control, Experiment, Run, State, Verdict

MOST_FINDINGS = 200


class Case(Struct, frozen=True):
    """`outcome`: the element that says why it did not pass; empty when it did."""

    name: str
    seconds: float
    outcome: str = ""
    type: str = ""
    message: str = ""
    lines: Sequence[str] = ()


def render(run: Run) -> str:
    """The document, valid for any names: what XML can't hold is written as an escape."""
    suites: dict[str, list[Case]] = {"losses": []} if run.matrix is not None and run.matrix.rows else {}
    for name, controls in wording.layers(run.controls).items():
        suites[name or "other"] = [_control(control, strict=run.strict) for control in controls]
    if run.experiments:
        suites["experiments"] = [_experiment(experiment) for experiment in run.experiments]
    if run.problems:
        said = wording.count(len(run.problems), "problem")
        lines = run.problems[:MOST_FINDINGS]
        suites["input"] = [Case("everything could be read", 0.0, "error", "unreadable", said, lines)]
    if run.state is not State.FINISHED:
        suites["run"] = [
            Case("the run came to its end", 0.0, "error", run.state.value, wording.headline(run)),
        ]
    return str(page.fill("junit.xml.j2", run=run, suites=suites))


def _control(control: Control, *, strict: bool) -> Case:
    findings = wording.counting(control) or control.findings
    lines = wording.listed(findings, MOST_FINDINGS) + ([f"Remedy: {control.remedy}"] if control.remedy else [])
    message = control.reason or wording.count(len(findings), "finding")
    failed = control.verdict is Verdict.FAIL or (strict and control.verdict is Verdict.UNKNOWN)
    name = f"{control.id} {control.title}"
    return _case(name, control.duration_s, control.verdict, message, lines, failed=failed)


def _experiment(experiment: Experiment) -> Case:
    e = experiment
    lines = [
        f"{t.name}: {t.verdict.value}: longest outage {wording.longest_outage(t)} of"
        f" {wording.duration(t.budget_s)}, {t.failed} of {t.requests} requests failed"
        for t in e.targets
    ]
    lines += [f"{c.name}: {c.verdict.value if c.judged else 'not judged'}: {c.message}" for c in e.checks]
    name = " ".join(filter(None, (e.fault, e.name, e.target)))
    seconds = wording.elapsed(e.started, e.finished) or 0.0
    return _case(name, seconds, e.verdict, wording.outcome(e), lines, failed=e.verdict is Verdict.FAIL)


def _case(name: str, seconds: float, verdict: Verdict, message: str, lines: Sequence[str], *, failed: bool) -> Case:
    if verdict is Verdict.PASS:
        return Case(name, seconds)
    if failed:
        return Case(name, seconds, "failure", verdict.value, message, lines)
    return Case(name, seconds, "skipped", message=f"{wording.word(verdict)}: {message}")
