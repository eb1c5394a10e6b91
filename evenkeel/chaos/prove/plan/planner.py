"""Makes the plan: choose the victims, share faults, put the most urgent first, and keep what fits into the time."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, PlannedTest, Stage, Tested, Untested
from evenkeel.chaos.prove.plan import durations, grouping, measurable
from evenkeel.chaos.prove.plan.model import Aim, Application, FaultKind, Lane, Plan, PlannedFault, ends_s, hits_nodes
from evenkeel.chaos.prove.plan.urgency import urgency
from evenkeel.chaos.prove.plan.victims import UnsupportedError, beyond_cluster, victims_for

NO_TIME_REASON = "the fault would not end within --time"
NO_DEFAULT_TIME_REASON = "the fault would not end within the default time; set --time to allow more, or to accept this"

_Options = dict[tuple[FaultKind, str, Lane], dict[PlannedTest, list[str]]]  # the text is `PlannedTest.workload`


@dataclass(frozen=True, kw_only=True)
class Constraints:
    seconds: float = inf
    is_default_time: bool = False  # the user has not set `seconds`, and so has not agreed to leave anything out
    refused: Mapping[Aim, tuple[Omission, str]] = field(default_factory=dict)
    unavailable: Mapping[FaultKind, str] = field(default_factory=dict)  # why the cluster has no such fault
    alone: Collection[PlannedTest] = ()  # these must not share a fault
    lanes: Sequence[Lane] = ()
    exclusive: Collection[PlannedTest] = ()  # no other lane may have a fault beside theirs
    busy_s: Mapping[Lane, float] = field(default_factory=dict)  # as in `Plan`
    first: Collection[PlannedTest] = ()  # their faults are repetitions, which come first
    confirming: Collection[PlannedTest] = ()  # their faults may spare a repetition, so they precede it, and alone
    required: Collection[FaultKind] = ()  # a repetition of such a fault is outside the time limit
    due: Collection[FaultKind] = ()  # one fault of each of these kinds is outside the time limit
    slowdowns: Mapping[FaultKind, float] = field(default_factory=dict)  # measured over estimated duration
    results: Mapping[PlannedTest, Tested] = field(default_factory=dict)  # of earlier runs, and not expired


def make_plan(application: Application, tests: Iterable[PlannedTest], constraints: Constraints) -> Plan:
    """Return a plan in which each of `tests` is either covered by exactly one fault, or listed as untested.

    Repetitions get their time first, then the most urgent faults, and then those that take the least time per test.
    """
    options, untested = _options(application, tests, constraints)
    alone = {*constraints.alone, *constraints.confirming}
    faults = [
        durations.with_duration(application, replace(fault, lane=lane), constraints.slowdowns.get(kind, 1.0))
        for (kind, workload, lane), victims_by_test in options.items()
        for fault in grouping.group(application.about(workload), kind, victims_by_test, alone)
    ]

    def is_repetition(fault: PlannedFault) -> bool:
        return any(test in constraints.first for test in fault.tests)

    def may_confirm(fault: PlannedFault) -> bool:
        return any(test in constraints.confirming for test in fault.tests)

    def priority(fault: PlannedFault) -> tuple[bool, bool, object, float]:
        most_urgent = min(urgency(application, test, constraints.results) for test in fault.tests)
        return not is_repetition(fault), not may_confirm(fault), most_urgent, fault.seconds / len(fault.tests)

    fitting = []
    due = set(constraints.due)
    busy_s = constraints.busy_s
    for fault in sorted(faults, key=priority):
        if fault.kind in due or (fault.kind in constraints.required and is_repetition(fault)):
            fitting.append(replace(fault, is_required=True))
            due.discard(fault.kind)
        elif (later_s := ends_s(busy_s, [fault]))[fault.lane] <= constraints.seconds:
            fitting.append(fault)
            busy_s = later_s
        else:
            untested += [_without_time(application, test, constraints) for test in fault.tests]
    fitting.sort(key=lambda fault: not may_confirm(fault))
    return Plan(_with_lanes_first(fitting, constraints), untested, constraints.busy_s)


def _with_lanes_first(faults: list[PlannedFault], constraints: Constraints) -> list[PlannedFault]:
    """Move the faults of exclusive tests behind those of the lanes, which would otherwise all stand still for each."""

    def is_exclusive(fault: PlannedFault) -> bool:
        return not fault.hits_nodes and all(test in constraints.exclusive for test in fault.tests)

    def can_wait(fault: PlannedFault) -> bool:
        """The later faults on a call need the result of its first blackhole."""
        has_result = all(test in constraints.first for test in fault.tests)
        return is_exclusive(fault) and (fault.kind is not Stage.BLACKHOLE or has_result)

    end = next((at for at, fault in enumerate(faults) if not (fault.lane or is_exclusive(fault))), len(faults))
    return [*sorted(faults[:end], key=can_wait), *faults[end:]]


def _lane(test: PlannedTest, constraints: Constraints) -> Lane:
    """A prerequisite may serve any lane."""
    if hits_nodes(test.kind) or test.kind is Stage.RESTARTED or test in constraints.exclusive:
        return frozenset()
    return next((lane for lane in constraints.lanes if test.service in lane), frozenset())


def _without_time(application: Application, test: PlannedTest, constraints: Constraints) -> Untested:
    if constraints.is_default_time and not _may_stay_untested(application, test):
        return Untested(test, Omission.NOT_MEASURED, NO_DEFAULT_TIME_REASON)
    return Untested(test, Omission.NO_TIME, NO_TIME_REASON)


def _may_stay_untested(application: Application, test: PlannedTest) -> bool:
    accepted = application.clients.accepted if application.clients else ()
    return test.service in accepted or (test.kind is Stage.GONE and test.dependency in accepted)


def _options(
    application: Application, tests: Iterable[PlannedTest], constraints: Constraints
) -> tuple[_Options, list[Untested]]:
    """Return the permitted victims of each test, grouped by what may share a fault, and those that have none."""
    options: _Options = defaultdict(dict)
    untested = []
    refused = constraints.refused
    for test in tests:
        if test.kind is Scenario.ZONE and not application.zones and Scenario.NODE in constraints.unavailable:
            # An account that may not read the nodes knows no zone, for the same reason that it can't stop a node.
            untested.append(Untested(test, Omission.NOT_APPLICABLE, constraints.unavailable[Scenario.NODE]))
            continue
        try:
            victims = victims_for(application.about(test.workload) if test.workload else application, test)
        except UnsupportedError as error:
            omission = Omission.REFUSED if _awaits_repair(application, test.service) else Omission.UNSUPPORTED
            untested.append(Untested(test, omission, str(error)))
            continue
        if reason := constraints.unavailable.get(test.kind):
            untested.append(Untested(test, Omission.NOT_APPLICABLE, reason))
        elif application.clients and (omitted := measurable.unmeasurable(application, application.clients, test)):
            untested.append(omitted)
        elif permitted := [victim for victim in victims if Aim.of(test, victim) not in refused]:
            options[test.kind, test.workload, _lane(test, constraints)][test] = permitted
        elif reason := beyond_cluster(application, test, victims):
            untested.append(Untested(test, Omission.NOT_APPLICABLE, reason))
        else:
            untested.append(Untested(test, *refused[Aim.of(test, victims[0])]))
    # A refusal makes the run incomplete, which it must not do for a service that the policy allows to stay untested.
    return options, [
        Untested(omitted.test, Omission.UNSUPPORTED, omitted.reason)
        if omitted.omission is Omission.REFUSED and _may_stay_untested(application, omitted.test)
        else omitted
        for omitted in untested
    ]


def _awaits_repair(application: Application, name: str) -> bool:
    """A workload that has neither a Service nor a known call is not considered a part of the application."""
    service = application.services.get(name)
    if service is None or not (service.row.down_reason or service.degraded_reason):
        return False
    return service.row.probed_as != "" or any(name in call.ends for call in application.calls)
