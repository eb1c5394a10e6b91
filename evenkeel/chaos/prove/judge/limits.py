"""Turns the outages that a fault has measured over their limit into weaknesses."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from math import inf

from msgspec.structs import replace

from evenkeel.base.result.baseline_line import OUTAGE_JITTER_S
from evenkeel.base.result.impact import Impact
from evenkeel.base.result.matrix import Cell, Scenario
from evenkeel.base.result.plan import Invariant, PlannedTest, Weakness, WeaknessKind
from evenkeel.chaos.checks.outage_limit import Comparison, compare
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.traffic.outages import is_failing
from evenkeel.chaos.prove.judge.comparison import CellOutcome
from evenkeel.chaos.prove.judge.scene import own_clients, suspects
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.model import Application, PlannedFault


def exceeded(
    application: Application, trial: Trial, outcomes: Sequence[CellOutcome], occurrences: Collection[Occurrence]
) -> Iterator[Occurrence]:
    """Yield an occurrence for each outage that was longer than the policy allows.

    `outcomes` has the measured cells of the failure matrix, and
    `occurrences` has what the fault has shown otherwise. An outage is left out if one of `occurrences`, or the outage
    of a dependency, already explains it.
    """
    occurrences = [occurrence for occurrence in occurrences if not occurrence.is_advice]  # advice explains no outage
    over_limit = {cell.test.service: cell for cell in outcomes if cell.measurement and cell.measurement.over_limit}
    explained = {*over_limit, *(occurrence.weakness.service for occurrence in occurrences)}
    fault = trial.fault
    if fault.scenario is not None:
        yield from _of_journeys(application, trial, fault.scenario, explained)
    for name, outcome in over_limit.items():
        if not application.is_root(name, explained) or any(
            occurrence.weakness.service == name for occurrence in occurrences
        ):
            continue
        limit_s = outcome.cell.allowed_s or 0.0
        assert outcome.measurement is not None
        impact, condition = outcome.measurement.impact, outcome.cell.scenario.traits.condition
        evidence = f"{_longest(outcome, impact, limit_s)} if {condition}"
        evidence += f"; the limit is {limit_s:g} s"
        is_predicted = outcome.measurement.estimate.exceeds_limit
        seconds = None if impact.cut_short else impact.seconds
        measured = replace(outcome.cell, effect=impact.effect, seconds=seconds, share=impact.share, blocked=False)
        is_in_baseline = _is_in_baseline(application, name, measured)
        # A fault on nodes blames the service that was out. A fault on pods blames each victim that may be the cause.
        victims = application.suspects(fault, "" if fault.hits_nodes else name)
        for victim in sorted(victims):
            blamed = name if fault.hits_nodes else victim
            if blamed != name and blamed in explained:
                continue  # they call each other
            text = evidence if blamed == name else f"through {name}, {evidence}"
            weakness = _weakness(application, blamed, text, {outcome.test.column: seconds})
            yield Occurrence(
                weakness=replace(weakness, accepted_by="the baseline" if blamed == name and is_in_baseline else ""),
                test=outcome.test if fault.hits_nodes else fault.test_for(victim, victim),
                requests=max(trial.of([name]), key=lambda requests: len(trial.failures(requests)), default=None),
                rivals=victims - {victim},
                is_predicted=is_predicted and blamed == name,
                limit_s=limit_s,
            )


def _longest(outcome: CellOutcome, impact: Impact, limit_s: float) -> str:
    """Describe the outage that is over the limit. The cell shows the most severe one, which may be shorter."""
    own = (request for request in outcome.result.targets if request.service == outcome.test.service)
    longest = max(own, key=lambda request: request.affected_s, default=None)
    if longest is None or impact.seconds > limit_s or longest.affected_s <= impact.seconds:
        return f"{impact.share:.0%} of its requests fail for {_length(impact.seconds, impact.cut_short)}"
    share = f"{longest.partial_share:.0%} of the" if longest.partial_outage_s > longest.longest_outage_s else "the"
    return f"{share} requests {longest.name} fail for {_length(longest.affected_s, longest.cut_short)}"


def _of_journeys(
    application: Application, trial: Trial, scenario: Scenario, explained: set[str]
) -> Iterator[Occurrence]:
    """Yield an occurrence for each journey whose outage exceeded its limit, once for each victim that may be the cause.

    `explained` has the services that already have a weakness or a long outage. Their effect on a journey is not
    reported again.
    """
    fault = trial.fault
    for requests in (client for client in trial.requests if client.journey and trial.failures(client)):
        cured_by = trial.resumed.get(requests.name)  # the service whose restart made the journey work again
        if cured_by in explained:
            continue
        outage = compute_outage(trial.calls(requests))
        # The outage has no known length if it lasted until the end, or until the nodes were brought back.
        cut_short = requests.is_failing or (fault.hits_nodes and is_failing(trial.calls(requests), trial.lifted, 0))
        seconds = None if cut_short else outage.proven_s
        victims = suspects(application, fault, requests)
        for victim in sorted(victim for victim in victims if requests in own_clients(application, trial, victim)):
            tested = _tested(fault, victim)
            if not explained.isdisjoint(application.affected(fault, victim).union(tested)):
                continue
            blamed, *_ = application.origins(fault, victim) or tested
            limit_s = journey_limit_s(application, fault, victim)
            if compare(outage, limit_s) is Comparison.OVER:
                evidence = (
                    f"{requests.name} fails for {_length(outage.proven_s, cut_short)} if {scenario.traits.condition}"
                )
                yield Occurrence(
                    weakness=_weakness(
                        application, blamed, f"{evidence}; the limit is {limit_s:g} s", {scenario.label: seconds}
                    ),
                    test=fault.test_for(victim, blamed),
                    requests=requests,
                    rivals=victims - {victim},
                    limit_s=limit_s,
                )


def journey_limit_s(application: Application, fault: PlannedFault, victim: str) -> float:
    """Return the longest outage, in seconds, that a journey may have when the fault hits `victim`.

    The policy has no limits for journeys, so this is the highest limit of the services that the victim disturbs. It is
    infinite if one of them has no limit.
    """
    affected = application.affected(fault, victim).union(_tested(fault, victim)) if fault.scenario else ()
    cells = [application.cell(PlannedTest(name, fault.scenario)) for name in affected]
    return max((inf if cell.allowed_s is None else cell.allowed_s for cell in cells if cell), default=inf)


def _tested(fault: PlannedFault, victim: str) -> list[str]:
    return [test.service for test in fault.tests] if fault.hits_nodes else [victim]


def _length(seconds: float, cut_short: bool) -> str:
    return f"at least {seconds:.1f} s, without an end in sight," if cut_short else f"{seconds:.1f} s"


def is_accepted_doubt(application: Application, outcome: CellOutcome) -> bool:
    """Return whether the cell may still exceed its limit, but the baseline accepts that estimate."""
    is_estimated = bool(outcome.doubt) and outcome.measurement is not None and outcome.cell.exceeds_limit
    return is_estimated and _is_in_baseline(application, outcome.test.service, outcome.cell)


def _is_in_baseline(application: Application, service: str, cell: Cell) -> bool:
    """Return whether an audit has recorded this outage, also if it only thought it possible.

    The baseline accepts an outage that is no worse than the recorded one. So the cell is first made as mild as it may
    really be: shorter by the usual variation between measurements, and only possible instead of certain.
    """
    at_least_s = None if cell.seconds is None else max(0.0, cell.seconds - OUTAGE_JITTER_S)
    lower_bound = replace(cell, seconds=at_least_s, allowed_s=None, possible=True, chain=[])
    return application.acceptance.debt.for_cell(service, lower_bound) is not None


def _weakness(application: Application, service: str, evidence: str, seconds: dict[str, float | None]) -> Weakness:
    workload = application.services[service].culprit
    return Weakness(
        WeaknessKind.LIMIT_EXCEEDED, service, "", evidence, workload, outages=seconds, invariant=Invariant.AVAILABILITY
    )
