"""A system of the reference architecture for as long as a test needs it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import deploy
from evenkeel.lab.systems.catalogue import find
from evenkeel.lab.systems.system import Place
from tests.lab import condition
from tests.lab.killing import steady


@contextmanager
def added(lab: Lab, name: str) -> Iterator[Place]:
    """Add a system, and remove it when the block ends. Fails if something of it is left in the lab."""
    place = deploy.place_in(lab)
    steady(lab)  # what an earlier test made is gone
    before = condition.objects(place.rest)
    deploy.add(lab, find(name), lambda _: None)
    try:
        yield place
    finally:
        deploy.remove(lab, find(name))
        steady(lab)
    left = condition.differences(before, condition.objects(place.rest))
    assert not left, left
