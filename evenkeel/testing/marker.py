"""Reads the marker `under_fault`. This does not import the engine, because it also runs without disruption."""

from __future__ import annotations

import math
import unittest
from typing import NamedTuple

import pytest

from evenkeel.testing.pod_selector import PodSelector

NAME = "under_fault"
HELP = f"{NAME}(name, app=, on=, target=, max_outage_s=): with --allow-disruption, repeat the test during this fault"


class Mark(NamedTuple):
    """The arguments of one marker."""

    name: str
    app: str | None
    on: str | PodSelector | None
    target: str
    max_outage_s: float


def under_fault(
    name: str, *, app: str | None = None, on: str | PodSelector | None = None, target: str = "", max_outage_s: float = 0
) -> Mark:
    """Run an existing test again and again, as the client of a fault.

    The test runs once first, and nothing is injected unless it passes. It then runs up to ten times a second until
    Kubernetes has recovered, the fault is rolled back and the cluster is healthy. The rollback waits until runs pass
    despite the fault, or have failed for too long. The last run must pass, and one that skips itself has failed. So has
    one that takes twice as long as the first, plus 2 seconds, plus `max_outage_s`. All runs share the same fixtures.
    With several markers, including those of its class and its module, the test meets each fault in turn.

    Without `--allow-disruption`, the test runs once.

    Args:
        name: The fault. It, `app`, `on` and `target` are as for `Chaos.fault`.
        max_outage_s: For how many seconds runs may keep failing. By default, none may fail.
    """
    if not 0 <= max_outage_s < math.inf:
        raise ValueError(f"max_outage_s={max_outage_s} is not a limit: give a finite number of seconds, at least 0")
    return Mark(name, app, on, target, max_outage_s)


def marks_of(item: pytest.Item) -> list[Mark]:
    """Return the markers of a test, the closest first. The test fails if one is invalid."""
    try:
        return [under_fault(*mark.args, **mark.kwargs) for mark in item.iter_markers(NAME)]
    except (TypeError, ValueError) as error:
        raise pytest.fail.Exception(f"the marker {NAME} is invalid: {error}", pytrace=False) from None


def require_repeatable(item: pytest.Item) -> pytest.Function:
    """Return the test, or fail it if it reports its failures in another way than by raising them."""
    if not isinstance(item, pytest.Function):
        kind = f"a {type(item).__name__}"
    elif isinstance(item.instance, unittest.TestCase):
        kind = "a unittest.TestCase"
    elif "subtests" in item.fixturenames:
        kind = "a test with subtests"
    elif hasattr(item.function, "evenkeel_control"):
        kind = "a control"
    else:
        return item
    pytest.fail(f"{NAME} can't repeat {kind}: use `with chaos.fault(...)` in a test instead", pytrace=False)
