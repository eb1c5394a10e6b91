"""Adds to a weakness what helps a person to understand it. None of it changes a verdict."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator

from msgspec.structs import replace

from evenkeel.chaos.prove.judge.trial import Occurrence, Trial


def with_evidence(trial: Trial, occurrence: Occurrence) -> Occurrence:
    """Return the occurrence with its service's new Events and log lines, and with a timeline."""
    first: dict[str, float] = {}
    for at, event in sorted(_events(trial, occurrence), key=lambda entry: entry[0]):
        if trial.injected <= at <= trial.ended:
            first.setdefault(event, at - trial.injected)
    timeline = [f"{seconds:.1f} s: {event}" for event, seconds in first.items()]
    output = list(trial.output.get(occurrence.weakness.service, ()))
    return dataclasses.replace(occurrence, weakness=replace(occurrence.weakness, timeline=timeline, output=output))


def _events(trial: Trial, occurrence: Occurrence) -> Iterator[tuple[float, str]]:
    yield trial.injected, "the fault begins"
    yield trial.lifted, "the fault ends"
    for name in (occurrence.weakness.service, occurrence.weakness.dependency):
        for pod in trial.pods_of(name):
            which = f"{'a new' if pod.created > trial.injected else 'an old'} pod of {name}"
            yield pod.created, f"{which} is created"
            yield pod.deleted, f"{which} is deleted"
            yield from ((at, f"{which} is Ready") for at in pod.ready)
            yield from ((at, f"{which} turns unready") for at in pod.unready)
            yield from ((at, f"a container restarts in {which}") for at in pod.restarts)
    if occurrence.requests and (failed := trial.failures(occurrence.requests)):
        yield failed[0].end, f"the first call fails ({failed[0].error})"
        last = "calls still fail" if occurrence.lasts else "the last call fails"
        yield min(failed[-1].end, trial.ended), f"{last} ({failed[-1].error})"
