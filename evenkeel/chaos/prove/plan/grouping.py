"""Combines tests into as few faults as possible, such that each result still has one possible cause."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cache, partial
from itertools import permutations

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, PlannedTest, Stage
from evenkeel.chaos.prove.plan.model import MAX_VICTIMS, Application, FaultKind, PlannedFault, hits_nodes
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES, Hits

Options = Mapping[PlannedTest, Sequence[str]]  # for each test, the victims of which any one would cover it
TestsByVictim = Mapping[str, Sequence[PlannedTest]]  # for each victim, the tests that it covers
Rule = Callable[[Sequence[str]], bool]  # whether these victims may share a fault


def group(
    application: Application, kind: FaultKind, options: Options, alone: Collection[PlannedTest] = ()
) -> list[PlannedFault]:
    """Return faults of one kind that cover every test on one of its `options`.

    The tests in `alone` share their fault with no other victim.
    """
    if hits_nodes(kind):
        return _cover(kind, options)
    by_victim = _by_victim(options)
    if kind is Stage.RESTARTED:
        return [PlannedFault(kind, (victim,), tuple(tests)) for victim, tests in by_victim.items()]
    is_on_calls = PROCEDURES[kind].hits is Hits.CALL
    order_and_rule = _of_calls if is_on_calls else _of_services
    victims, independent = order_and_rule(application, kind, by_victim)
    max_size = MAX_VICTIMS if PROCEDURES[kind].is_held else application.max_starts

    def may_share(shared: Sequence[str]) -> bool:
        tests = [test for victim in shared for test in by_victim[victim]]
        size = len(tests if kind is Stage.AWAY_AT_START else shared)  # that stage starts a pod of each caller
        # Work that one of them is known to lose would put the others under suspicion.
        loses_work = any(Invariant.INTEGRITY in application.services[test.service].violates for test in tests)
        return size <= max_size and not (loses_work or any(test in alone for test in tests)) and independent(shared)

    groups: list[list[str]] = []
    for victim in victims:
        if (fitting := next((members for members in groups if may_share([*members, victim])), None)) is None:
            groups.append([victim])
        else:
            fitting.append(victim)
    return [
        PlannedFault(kind, tuple(members), tuple(test for victim in members for test in by_victim[victim]))
        for members in map(sorted, groups)
    ]


def _by_victim(options: Options) -> dict[str, list[PlannedTest]]:
    tests = defaultdict(list)
    for test, victims in options.items():
        for victim in victims:
            tests[victim].append(test)
    return tests


def _cover(kind: FaultKind, options: Options) -> list[PlannedFault]:
    """Return few faults on nodes or zones that together cover all tests, by a greedy set cover.

    A victim that is the only option of some test is chosen first, because it may make other victims unnecessary.
    """
    remaining = dict(options)
    faults = []
    while remaining:
        by_victim = _by_victim(remaining)
        unavoidable = {victims[0] for victims in remaining.values() if len(victims) == 1}
        victim = max(sorted(unavoidable or by_victim), key=lambda name: len(by_victim[name]))
        faults.append(PlannedFault(kind, (victim,), tuple(by_victim[victim])))
        for test in by_victim[victim]:
            del remaining[test]
    return faults


def _of_services(application: Application, kind: FaultKind, by_victim: TestsByVictim) -> tuple[list[str], Rule]:
    """Return the services in the order in which to group them, and the rule for which may share a fault.

    A service and its dependency are never hit together, because a fault on one can hide or heal the damage to the
    other.
    """
    needs = cache(partial(application.needs, with_soft=True))

    def hit(victim: str) -> set[str]:
        return {victim, *(test.service for test in by_victim[victim] if kind is Stage.AWAY_AT_START)}

    def independent(victims: Sequence[str]) -> bool:
        services = [application.services[victim] for victim in victims]
        workloads = [workload for service in services for workload in service.row.workloads]
        if kind is Scenario.ROLLOUT and len({service.kind for service in services}) > 1:
            return False  # each kind needs other permissions
        if PROCEDURES[kind].restarts_container and _share_journey(application, victims):
            return False  # a kill can break the journey for good, and then no repetition can find the culprit
        if len(set(workloads)) < len(workloads):
            return False  # two of the services have the same workload
        return all(
            hit(other).isdisjoint(needs(name)) for victim, other in permutations(victims, 2) for name in hit(victim)
        )

    return sorted(by_victim, key=lambda name: (len(needs(name)), name)), independent


def _share_journey(application: Application, victims: Sequence[str]) -> bool:
    journeys = application.clients.journeys if application.clients else ()
    return any(sum(application.may_need(entries, [victim]) for victim in victims) > 1 for entries in journeys)


def _of_calls(application: Application, kind: FaultKind, by_victim: TestsByVictim) -> tuple[list[str], Rule]:
    """Return the calls in the order in which to group them, and the rule for which may share a fault.

    Calls may share a fault if none of their callers can reach another of the callers. In a blackhole, a path through
    one of the blocked calls does not count.
    """
    calls = {victim: application.call(tests[0]) for victim, tests in by_victim.items()}

    def independent(victims: Sequence[str]) -> bool:
        shared = [calls[victim] for victim in victims]
        blocked = shared if kind is Stage.BLACKHOLE else []
        reachable = {call: application.needs(call.caller, blocked=blocked, with_soft=True) for call in shared}
        return not any(other.caller in reachable[call] for call, other in permutations(shared, 2))

    callers = {call.caller for call in calls.values()}
    return sorted(calls, key=lambda victim: (calls[victim].dependency not in callers, victim)), independent
