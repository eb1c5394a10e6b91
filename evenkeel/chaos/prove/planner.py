"""Makes the plan: choose the targets, share faults, put the most urgent first, and keep what fits into the time."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from math import inf

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, Subject, Tested, Untested
from evenkeel.chaos.prove import durations, grouping
from evenkeel.chaos.prove.model import Aim, Application, Plan, PlannedFault
from evenkeel.chaos.prove.targets import UnsupportedError, targets_for
from evenkeel.chaos.prove.urgency import urgency

NO_TIME_REASON = "the fault would not end within --time"


@dataclass(frozen=True, kw_only=True)
class Constraints:
    """What limits a plan, beyond the application itself."""

    seconds: float = inf
    refused: Mapping[Aim, tuple[Omission, str]] = field(default_factory=dict)
    unavailable: Mapping[Scenario | None, str] = field(default_factory=dict)  # why the cluster has no such fault
    alone: Collection[Subject] = ()  # these must not share a fault
    slowdowns: Mapping[Scenario | None, float] = field(default_factory=dict)  # measured over estimated duration
    results: Mapping[Subject, Tested] = field(default_factory=dict)  # of earlier runs, and not expired


def make_plan(application: Application, subjects: Iterable[Subject], constraints: Constraints) -> Plan:
    """Return the plan for `subjects`. Each is either tested by exactly one fault, or listed as untested."""
    options, untested = _options(application, subjects, constraints)
    faults = [
        durations.with_duration(application, fault, constraints.slowdowns.get(scenario, 1.0))
        for scenario, of_scenario in options.items()
        for fault in grouping.group(application, scenario, of_scenario, constraints.alone)
    ]

    def priority(fault: PlannedFault) -> tuple[object, bool, float]:
        most_urgent = min(urgency(application, subject, constraints.results) for subject in fault.subjects)
        # The first fault on a node packs the pods onto the others, so that each later one tests more of them.
        # A new pod in between would spread them out again.
        hits_nodes = fault.scenario is not None and not fault.scenario.traits.hits_one_workload
        return most_urgent, hits_nodes, fault.seconds / len(fault.subjects)

    fitting = []
    remaining_s = constraints.seconds
    for fault in sorted(faults, key=priority):
        if fault.seconds <= remaining_s:
            fitting.append(fault)
            remaining_s -= fault.seconds
        else:
            untested += [Untested(subject, Omission.NO_TIME, NO_TIME_REASON) for subject in fault.subjects]
    return Plan(fitting, untested)


def _options(
    application: Application, subjects: Iterable[Subject], constraints: Constraints
) -> tuple[dict[Scenario | None, dict[Subject, list[str]]], list[Untested]]:
    """Return the permitted targets of each subject by scenario, and the subjects that have none."""
    options: dict[Scenario | None, dict[Subject, list[str]]] = defaultdict(dict)
    untested = []
    refused = constraints.refused
    for subject in subjects:
        try:
            targets = targets_for(application, subject)
        except UnsupportedError as error:
            is_down = application.services[subject.service].row.down_reason
            untested.append(Untested(subject, Omission.REFUSED if is_down else Omission.UNSUPPORTED, str(error)))
            continue
        if reason := constraints.unavailable.get(subject.scenario):
            untested.append(Untested(subject, Omission.NOT_APPLICABLE, reason))
        elif permitted := [target for target in targets if Aim(subject.scenario, target) not in refused]:
            options[subject.scenario][subject] = permitted
        else:
            untested.append(Untested(subject, *refused[Aim(subject.scenario, targets[0])]))
    return options, untested
