"""Reads the marker `under_fault`.

This module does not import the engine, because it is also used in pytest runs without `--allow-disruption`.
"""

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
    variant: str
    max_outage_s: float


def under_fault(
    name: str, *, app: str | None = None, on: str | PodSelector | None = None, target: str = "", max_outage_s: float = 0
) -> Mark:
    """Run an existing test repeatedly during a fault, as if the test were a client.

    The test first runs once without the fault, and nothing is injected unless that run passes. The test then runs up to
    ten times a second until Kubernetes has recovered, the fault is rolled back and the cluster is healthy. The rollback
    waits until the runs pass despite the fault, or have failed for longer than `max_outage_s`. The last run must pass.

    A run counts as failed if the test skips itself. It also counts as failed if it takes longer than twice the duration
    of the first run, plus 2 seconds, plus `max_outage_s`. All runs share the same fixtures.

    If the test has several markers, including those of its class and its module, the faults run one after another.
    Without `--allow-disruption`, the test runs once, without a fault.

    Args:
        name: The name of the fault. This argument, `app`, `on` and `target` are the same as for `Chaos.fault`.
        max_outage_s: The time in seconds for which runs may keep failing. By default, no run may fail.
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
    """Return `item` as a test function that can be repeated, or fail the test.

    A test can be repeated only if it reports a failure by raising an exception. Controls, subtests and
    `unittest.TestCase` report failures in other ways.
    """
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
