"""Turns the results of a run into those of the core. A test that was not shown to pass never counts as passed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib import metadata
from math import inf

from evenkeel.audit.expect import Expect
from evenkeel.base.result import ha_core
from evenkeel.base.result.conformance import Conformance, ConformanceFigure, ConformanceTest, Result, Status
from evenkeel.base.result.ha_core import CoreTest
from evenkeel.base.result.model import TESTS_LAYER, Control, Run, Verdict
from evenkeel.conformance.limits import Limits
from evenkeel.conformance.preview import PROVIDERS_PART


@dataclass
class Observed:
    """What is known of the core's tests beyond their verdicts. The mappings are by the id of a test."""

    limits: Mapping[str, Limits]
    is_control_plane_hidden: bool = False
    application: str = ""
    deviations: list[str] = field(default_factory=list)
    names: dict[str, str] = field(default_factory=dict)  # in pytest
    collectors: dict[str, Expect] = field(default_factory=dict)


def assess(observed: Observed, run: Run) -> Conformance:
    tests = [_result_of(test, observed, run) for test in ha_core.TESTS]
    deviations = [*observed.deviations, *_deviations(observed, run)]
    crashes = [control for control in run.controls if control.layer == TESTS_LAYER]
    reported = {observed.names.get(test.id) for test in tests if test.status is not Status.PASSED}
    problems = [*run.problems, *(_reason(control) for control in crashes if control.id not in reported)]
    statuses = {test.status for test in tests}
    result = Result.INCOMPLETE if Status.INCOMPLETE in statuses or deviations or problems else Result.CONFORMANT
    return Conformance(
        core=ha_core.NAME,
        version=ha_core.VERSION,
        result=Result.NOT_CONFORMANT if Status.FAILED in statuses else result,
        deviations=deviations,
        problems=problems,
        started=run.started,
        cluster=run.cluster.name,
        versions={"evenkeel": run.tool.version, "kubernetes": run.cluster.version, **_tool_versions()},
        application=observed.application,
        command=run.origin.command,
        tests=tests,
    )


@cache
def _tool_versions() -> dict[str, str]:
    return {name: metadata.version(name) for name in ("pytest", "locust")}


def _deviations(observed: Observed, run: Run) -> Iterator[str]:
    for control in run.controls:
        if any(finding.waiver for finding in control.findings):
            yield f"a waiver or the baseline accepts a finding of {control.id}"
    if observed.is_control_plane_hidden and any(node.role == "control-plane" for node in run.cluster.nodes):
        yield f"the profile {run.profile.name} leaves out the control plane, although its nodes are visible"


def _result_of(test: CoreTest, observed: Observed, run: Run) -> ConformanceTest:
    status, reason = _status(test, observed, run)
    return ConformanceTest(
        id=test.id,
        group=test.group.value,
        requirement=test.requirement,
        status=status,
        reason=reason,
        figures=list(_figures(test, observed)),
        bears_on=[clause.name for clause in ha_core.CLAUSES if test.group in clause.groups],
    )


def _status(test: CoreTest, observed: Observed, run: Run) -> tuple[Status, str]:
    """Return the worst of the control's verdict and those of its faults, which are also checked after the test."""
    if test.is_of_control_plane and observed.is_control_plane_hidden:
        return Status.PROVIDER, PROVIDERS_PART
    control = next((control for control in run.controls if control.id == test.id), None)
    if control is None:
        return Status.INCOMPLETE, "it was not selected"
    if control.verdict is Verdict.FAIL:
        return Status.FAILED, _reason(control)
    if control.verdict is not Verdict.PASS:
        return Status.INCOMPLETE, _reason(control)
    for fault in run.experiments:
        if fault.test == observed.names[test.id] and fault.verdict is not Verdict.PASS:
            return Status.FAILED if fault.verdict is Verdict.FAIL else Status.INCOMPLETE, fault.reason
    for name, limit in vars(observed.limits[test.id]).items():
        if limit.measured is None:
            return (
                Status.INCOMPLETE,
                f"{name} was never compared with its limit; undo any change to the test or its fixtures",
            )
    return Status.PASSED, ""


def _reason(control: Control) -> str:
    findings = (
        finding.message if finding.object == control.title else f"{finding.object}: {finding.message}"
        for finding in control.findings
    )
    return "; ".join(dict.fromkeys(findings)) or control.reason


def _figures(test: CoreTest, observed: Observed) -> Iterator[ConformanceFigure]:
    for name, limit in vars(observed.limits[test.id]).items():
        timed_out = limit.measured == inf
        measured = None if timed_out or limit.measured is None else round(limit.measured, 2)
        yield ConformanceFigure(name=name, measured=measured, limit=float(limit), timed_out=timed_out)
    if collector := observed.collectors.get(test.id):
        for unit, (count, minimum) in collector.lowest_counts.items():
            yield ConformanceFigure(name=unit, measured=count, limit=minimum, is_minimum=True)
