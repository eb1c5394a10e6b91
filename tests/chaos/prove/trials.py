"""Builds what a fault of `prove` records, and runs a plan on such records instead of a cluster.

A fault is injected at 0 s, is in place from 1 s, and is lifted at 20 s. The pods are Ready at 25 s, and it ends at 40.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Collection, Iterable
from math import inf
from typing import Any, NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Run, State, timestamp
from evenkeel.base.result.plan import PlannedTest, Stage, Untested
from evenkeel.base.result.verdict import summarize
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.clients.probes.probes import HANG_S
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.path_gaps import PathGaps
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.record import ExperimentRecord, Influence, Interference
from evenkeel.chaos.history.sample import Content, ProbeOutcome, Sample
from evenkeel.chaos.prove.judge import fault_history
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.trial import Requests, Trial
from evenkeel.chaos.prove.plan.model import Application, FaultKind, PlannedFault, own_victim
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan
from evenkeel.chaos.result import FAIL, UNKNOWN, Result
from tests.chaos.prove.applications import FAULTS
from tests.report.measurements import experiment

START, END = -6, 40
RATE = 4


class Failing(NamedTuple):
    """The requests that begin from `start` until before `end` have this outcome."""

    start: float
    end: float = inf
    outcome: ProbeOutcome = ProbeOutcome.STATUS
    status: int = 503
    duration_s: float = 0.01


def hanging(start: float, end: float = inf) -> Failing:
    return Failing(start, end, ProbeOutcome.TIMEOUT, 0, HANG_S)


def refused(start: float, end: float = inf) -> Failing:
    return Failing(start, end, ProbeOutcome.REFUSED, 0)


def requests(
    service: str,
    *periods: Failing,
    stalls: Iterable[tuple[float, float]] = (),
    drops: Collection[float] = (),
    end: int = END,
    content: Content = Content.TEXT,
    **fields: Any,
) -> Requests:
    """Return `GET /` to a service. `fields` are those of its `Target`."""
    name = f"GET / to {service}" + "".join(f" ({manner})" for manner in ("reuse", "cookies") if fields.get(manner))
    defaults: dict[str, Any] = {"url": "http://10.0.0.1/", "probe": "GET /", "timeout_s": 2, "interval_s": 1 / RATE}
    probe = Probe(name=name, service=service, **defaults | {"application": f"Deployment {service}"} | fields)
    samples = []
    for seq in range((end - START) * RATE):
        at = START + seq / RATE
        period = next(
            (candidate for candidate in periods if candidate.start <= at < candidate.end),
            Failing(at, at, ProbeOutcome.OK, 200),
        )
        samples.append(Sample.of(name, seq, at, at, at + period.duration_s, period.outcome, period.status))
    samples = [
        replace(sample, error="late") if sample.ok and sample.duration_s > probe.timeout_s else sample
        for sample in samples
    ]
    samples = [replace(sample, content=content, follows_drop=sample.start in drops) for sample in samples]
    return Requests(name, CallHistory(samples, START, end, stalls=list(stalls)), service, probe)


def health_checks(service: str, *periods: Failing) -> Requests:
    return requests(service, *periods, url="tcp://10.0.0.1:5432", probe="TCP connect")


def journey(*periods: Failing) -> Requests:
    calls = [
        Call("buy", sample.start, sample.duration_s, sample.error) for sample in requests("", *periods).history.calls
    ]
    return Requests("buy", CallHistory(calls, START, END), journey="journeys.py::buy")


def old_pod(service: str, **fields: Any) -> PodLife:
    return PodLife(f"{service}-old", f"{service}-old", (service,), ready=[-inf], **fields)


def new_pod(service: str, *ready: float, **fields: Any) -> PodLife:
    return PodLife(f"{service}-new", f"{service}-new", (service,), created=1, ready=list(ready), **fields)


def fault(kind: FaultKind, *names: str) -> PlannedFault:
    """Return a fault on some services, or for a stage on calls such as `web>db`. One on nodes hits the node `a`."""
    if isinstance(kind, Stage):
        tests = [PlannedTest(name.partition(">")[0], None, name.partition(">")[2], kind) for name in names]
    else:
        tests = [PlannedTest(name, kind) for name in names]
    on_node = isinstance(kind, Scenario) and not kind.traits.hits_one_workload
    return PlannedFault(kind, ("a",) if on_node else tuple(dict.fromkeys(map(own_victim, tests))), tuple(tests))


def trial(planned: PlannedFault, *sent: Requests, **fields: Any) -> Trial:
    """Return a trial in which the services of the requests that still fail at the end are `failing`."""
    times: dict[str, Any] = {"injected": 0, "in_place": 1, "lifted": 20, "healthy": 25, "ended": END}
    failing = {traffic.service for traffic in sent if traffic.service and traffic.is_failing}
    return Trial(fault=planned, requests=sent, **times | {"failing": failing} | fields)


def result_of(application: Application, recorded: Trial, **fields: Any) -> Result:
    """Return the result of a block that has passed, with the trial's requests as its targets."""
    planned = recorded.fault
    hit = [name for target in planned.victims for name in application.origins(planned, target)]
    defaults = {
        "fault": FAULTS[planned.scenario] if planned.scenario else "F-60",
        "target": f"Node {planned.victims[0]}" if planned.hits_nodes else "Pods",
        "hit": [reference for name in hit for reference in (str(application.services[name].app), f"Service {name}")],
        "healed": "2026-01-31T09:30:20Z",
    }
    if planned.kind is Scenario.CONTROL_PLANE:  # it hits no pod, but its block has probes of its own
        recorded = dataclasses.replace(recorded, fault=fault(Scenario.NODE))
    return experiment(*fault_history.request_results(application, recorded, WallClock()), **defaults | fields)


def concluded(result: Result) -> Conclusion:
    """Return a conclusion with the measurements of `result`, and a record that leads to its verdict."""
    record = ExperimentRecord(
        injected=True,
        proven=result.proof.proven,
        healthy=result.verdict != FAIL or result.healthy is not None,
        needs_limit=False,
        problems=(result.reason,) if result.verdict == UNKNOWN else (),
        request_results=tuple(result.targets) if result.verdict == FAIL else (),
        checks=tuple(result.checks),
        interference=(Interference(result.interference, Influence.DISTURBS),) if result.interference else (),
    )
    return Conclusion(replace(result, finished=result.injected), record)


class Rehearsal:
    """A run in which a function says what each fault shows."""

    def __init__(self, application: Application, *kinds: FaultKind, findings: Findings | None = None) -> None:
        self.application = application
        self.findings = findings or Findings()
        self.faults: list[PlannedFault] = []
        self.untested: list[Untested] = []
        self._subjects = [test for test in application.tests() if not kinds or test.kind in kinds]

    def run(self, record: Callable[[PlannedFault], Trial | None], *, time_for: int = 200, **fields: Any) -> Rehearsal:
        """Plan again after each fault, until none is left or `time_for` faults have run. `fields` go to `result_of`."""
        findings = self.findings
        while True:
            application = findings.with_lessons(self.application)
            constraints = Constraints(
                alone=findings.weaknesses.alone,
                first=findings.weaknesses.suspected,
                confirming=findings.weaknesses.confirming,
                seconds=inf if len(self.faults) < time_for else 0,
            )
            plan = make_plan(application, findings.pending(self._subjects), constraints)
            if not plan.faults:
                self.untested = [*findings.unmeasured.values(), *plan.untested]
                return self
            self.faults.append(planned := plan.faults[0])
            application = application.about(planned.workload)
            recorded = record(planned)
            result = result_of(application, recorded or trial(planned), **fields)
            findings.add(application, planned, concluded(result), recorded)

    @property
    def exit_code(self) -> int:
        return finished_run(self.findings, self.untested).summary.exit_code


def finished_run(findings: Findings, untested: list) -> Run:
    planned = findings.plan_result(untested)
    run = Run(id="", started=timestamp(), state=State.FINISHED, plan=planned, experiments=findings.experiments)
    summarize(run, 0)
    return run


def interrupted(start: float, end: float) -> Requests:
    """Return a journey that failed while its relay was away."""
    failed = journey(Failing(start, end))
    calls, unmeasured = PathGaps(delays=[(start, end)]).split(failed.history.calls)
    return dataclasses.replace(failed, history=replace(failed.history, calls=calls, unmeasured=unmeasured))
