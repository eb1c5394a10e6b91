"""Pairs each environment of the work tree with the same environment in the base, even if it was renamed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.base.result.model import Run
from evenkeel.kube.objects.base import Object
from evenkeel.sources.model import Environment

_MIN_SHARED_FRACTION = 0.5


@dataclass(frozen=True)
class Audited:
    """An environment and its audit."""

    environment: Environment
    run: Run

    @property
    def gates(self) -> bool:
        """Whether the environment decides the verdict."""
        return self.run.cluster.gates


def objects_by_reference(environment: Environment) -> dict[str, Object]:
    """Return all objects of an environment."""
    groups = (*environment.snapshot.objects.values(), environment.snapshot.other_objects)
    return {obj.reference: obj for group in groups for obj in group}


def pair_environments(current: Sequence[Environment], base: Sequence[Environment]) -> dict[str, Environment]:
    """Return the environments of the base, keyed by their current names. A new environment has no entry.

    Environments with the same name are paired first. The rest are paired by how many objects and gaps they share,
    because a name changes when a directory is renamed, and also depends on which other environments exist. Such a
    pair must share at least half of the smaller environment, and the most similar pairs are formed first.
    """
    names = {environment.name for environment in current}
    pairs = {environment.name: environment for environment in base if environment.name in names}
    remaining = {environment.name: environment for environment in base if environment.name not in names}
    old_contents = {name: _contents(environment) for name, environment in remaining.items()}
    candidates = []
    for environment in (candidate for candidate in current if candidate.name not in pairs):
        new = _contents(environment)
        for old_name, old in old_contents.items():
            shared = len(new & old)
            if shared and shared >= _MIN_SHARED_FRACTION * min(len(new), len(old)):
                identical = _identical_documents(environment, remaining[old_name])
                similarity = shared / len(new | old)
                candidates.append((-similarity, -identical, environment.name, old_name))
    for *_, name, old_name in sorted(candidates):
        if name not in pairs and old_name in remaining:
            pairs[name] = remaining.pop(old_name)
    return pairs


def _contents(environment: Environment) -> set[str]:
    return {*objects_by_reference(environment), *(gap.name for gap in environment.snapshot.gaps)}


def _identical_documents(new: Environment, old: Environment) -> int:
    """Return how many objects have the same content in both. This tells apart overlays that have the same objects."""
    shared = new.documents.keys() & old.documents.keys()
    return sum(new.documents[reference].content == old.documents[reference].content for reference in shared)
