"""Turns the cells that a fault has measured over their limit into weaknesses."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from evenkeel.base.result.plan import Weakness, WeaknessKind
from evenkeel.chaos.prove.comparison import CellOutcome
from evenkeel.chaos.prove.model import Application
from evenkeel.chaos.prove.trial import Sighting, Trial

WAIVED_CELL = "the policy"  # it accepts one scenario's outage, and not that of another


def exceeded(
    application: Application, trial: Trial, outcomes: Sequence[CellOutcome], sightings: Collection[Sighting]
) -> Iterator[Sighting]:
    """Yield the services that were out for too long, unless a weakness or a service that they need explains it."""
    over = {each.subject.service: each for each in outcomes if each.measurement and each.measurement.over_limit}
    explained = {*over, *(each.weakness.service for each in sightings)}
    fault = trial.fault
    for name, outcome in over.items():
        if not application.is_root(name, explained) or any(each.weakness.service == name for each in sightings):
            continue
        limit_s = outcome.cell.allowed_s or 0.0
        assert outcome.measurement is not None
        impact, condition = outcome.measurement.impact, outcome.cell.scenario.traits.condition
        evidence = f"{impact.share:.0%} of its requests fail for {impact.seconds:.0f} s if {condition}"
        evidence += f"; the limit is {limit_s:g} s"
        targets = [each for each in fault.targets if fault.hits_nodes or name in application.affected(fault, each)]
        for target in targets:
            weakness = Weakness(
                WeaknessKind.LIMIT_EXCEEDED, name, "", evidence, application.services[name].row.workloads[0]
            )
            is_predicted = outcome.measurement.estimate.exceeds_limit
            yield Sighting(
                weakness=replace(weakness, accepted_by=WAIVED_CELL if is_predicted and outcome.cell.waived else ""),
                subject=outcome.subject if fault.hits_nodes else fault.subject_for(target, target),
                requests=max(trial.of([name]), key=lambda each: len(trial.failures(each)), default=None),
                is_ambiguous=len(targets) > 1,
                is_predicted=is_predicted,
                limit_s=limit_s,
            )
