"""Installs a system of the reference architecture for the duration of a test."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import deploy
from evenkeel.lab.systems.catalogue import find
from tests.lab import condition
from tests.lab.killing import steady


@contextmanager
def installed_system(lab: Lab, name: str) -> Iterator[SystemAccess]:
    """Install a system and remove it when the block ends. Fail if it leaves objects behind."""
    access = deploy.system_access(lab)
    steady(lab)  # what an earlier test made is gone
    before = condition.objects(access.rest)
    deploy.add(lab, find(name), lambda _: None)
    try:
        yield access
    finally:
        deploy.remove(lab, find(name))
        steady(lab)
    left = condition.differences(before, condition.objects(access.rest))
    assert not left, left
