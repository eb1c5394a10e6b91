"""Defines the results that a detector can add to the dependency graph, such as entry points and gaps."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass

from evenkeel.base.result.dependencies import Edge, OutsideCall
from evenkeel.base.wording import join_truncated


@dataclass(frozen=True, slots=True)
class EntryPoint:
    """A Service, by its reference, that clients outside the cluster reach."""

    service: str


@dataclass(frozen=True, slots=True)
class ProxyRoute:
    """An edge from a reverse proxy to a backend, to which the proxy only forwards requests."""

    edge: Edge


@dataclass(frozen=True, slots=True)
class Gap:
    """A reason why edges may be missing. Gaps with the same `problem` become one sentence that lists their subjects.

    `unresolved` has the dependencies that are known to exist although their target was not found.
    """

    problem: str
    subject: str
    unresolved: tuple[Edge, ...] = ()


Detection = Edge | EntryPoint | ProxyRoute | OutsideCall | Gap


def gap_sentences(gaps: Iterable[Gap]) -> list[str]:
    """Return one sentence for each distinct problem, which lists its subjects."""
    subjects: dict[str, set[str]] = defaultdict(set)
    for gap in gaps:
        subjects[gap.problem].add(gap.subject)
    return [f"{problem}: {join_truncated(sorted(names))}" for problem, names in subjects.items()]
