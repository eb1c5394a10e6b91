"""Combines subjects into as few faults as possible, such that each result still has one possible cause."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cache
from itertools import permutations

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Subject
from evenkeel.chaos.prove.model import Application, PlannedFault

MAX_TARGETS = 10
"""The most workloads or calls that share a fault. It bounds the blast radius, and the pods that start at once."""

Options = Mapping[Subject, Sequence[str]]


def group(
    application: Application, scenario: Scenario | None, options: Options, alone: Collection[Subject] = ()
) -> list[PlannedFault]:
    """Return faults of one scenario that test every subject on one of its `options`.

    The subjects in `alone` share their fault with no other target.
    """
    if scenario is None:
        return _group_calls(application, options, alone)
    if scenario.traits.hits_one_workload:
        return _group_services(application, scenario, options, alone)
    return _cover(scenario, options)


def _by_target(options: Options) -> dict[str, list[Subject]]:
    subjects = defaultdict(list)
    for subject, targets in options.items():
        for target in targets:
            subjects[target].append(subject)
    return subjects


def _cover(scenario: Scenario, options: Options) -> list[PlannedFault]:
    """Return a greedy set cover. Targets without an alternative come first, because they may make others needless."""
    remaining = dict(options)
    faults = []
    while remaining:
        by_target = _by_target(remaining)
        unavoidable = {targets[0] for targets in remaining.values() if len(targets) == 1}
        target = max(sorted(unavoidable or by_target), key=lambda name: len(by_target[name]))
        faults.append(PlannedFault(scenario, (target,), tuple(by_target[target])))
        for subject in by_target[target]:
            del remaining[subject]
    return faults


def _group_services(
    application: Application, scenario: Scenario, options: Options, alone: Collection[Subject]
) -> list[PlannedFault]:
    """Return faults in which no tested service needs a target other than its own, and no workload is hit twice."""
    by_target = _by_target(options)
    needs = cache(application.needs)

    def independent(targets: Sequence[str]) -> bool:
        workloads = [workload for target in targets for workload in application.services[target].row.workloads]
        return len(set(workloads)) == len(workloads) and not any(
            subject in alone or other in needs(subject.service)
            for target, other in permutations(targets, 2)
            for subject in by_target[target]
        )

    dependencies_first = sorted(by_target, key=lambda name: (len(needs(name)), name))
    return _first_fit(scenario, by_target, dependencies_first, independent)


def _group_calls(application: Application, options: Options, alone: Collection[Subject]) -> list[PlannedFault]:
    """Return faults in which no caller can reach another one, except through a call that is blocked itself."""
    by_target = _by_target(options)

    def independent(targets: Sequence[str]) -> bool:
        calls = [by_target[target][0] for target in targets]
        reachable = {call: application.needs(call.service, blocked=calls, with_soft=True) for call in calls}
        return not any(call in alone or other.service in reachable[call] for call, other in permutations(calls, 2))

    callers = {subject.service for subject in options}

    def blocks_way_to_caller_first(target: str) -> tuple[bool, str]:
        return by_target[target][0].dependency not in callers, target

    return _first_fit(None, by_target, sorted(by_target, key=blocks_way_to_caller_first), independent)


def _first_fit(
    scenario: Scenario | None,
    by_target: Mapping[str, Sequence[Subject]],
    targets: Sequence[str],
    independent: Callable[[Sequence[str]], bool],
) -> list[PlannedFault]:
    groups: list[list[str]] = []
    for target in targets:
        fitting = next((each for each in groups if len(each) < MAX_TARGETS and independent([*each, target])), None)
        if fitting is None:
            groups.append([target])
        else:
            fitting.append(target)
    return [
        PlannedFault(scenario, tuple(each), tuple(subject for target in each for subject in by_target[target]))
        for each in map(sorted, groups)
    ]
