"""The rule for tests marked `lab`: skipped with the reason where it can't run; under CI=true that is a failure."""

from __future__ import annotations

import os
from collections.abc import Generator, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from hypothesis import settings

from evenkeel.lab.artifacts import ArtifactError
from evenkeel.lab.artifacts.needs import refuse_unless_possible
from tests import disturbance

settings.register_profile("shared-machine", deadline=None)  # how long an example takes says more about the neighbours
settings.load_profile("shared-machine")


def lab_required() -> bool:
    """A check that silently leaves out half of its tests is none."""
    return os.environ.get("CI") == "true" or os.environ.get("EVENKEEL_REQUIRE_LAB", "0") not in ("", "0")


MEASURING = (
    "prober",
    "chaos",
    "lies/measurement",
    "lies/observers",
    "lies/guard",
    "lies/heal",
    "portability/test_without_linux.py",
)
"""Folders below tests/ in which whole experiments run, and seconds are compared with the clock."""

watch = disturbance.Watch()


def disturbed() -> bool:
    """Run a test that failed once more only if it was measured that other work kept the machine from running it."""
    return watch.share() > disturbance.LIMIT


def exhausted() -> bool:
    """The same for the lab, whose own processes wait for each other on any machine: only if nothing was left over."""
    return watch.idle() < disturbance.IDLE


@pytest.hookimpl(tryfirst=True)  # before `-m` leaves anything out
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    here = Path(__file__).parent
    for item in items:
        if item.path.is_relative_to(here) and item.path.relative_to(here).as_posix().startswith(MEASURING):
            item.add_marker(pytest.mark.timed)
            item.add_marker(pytest.mark.flaky(reruns=1, condition=disturbed))
        elif item.get_closest_marker("lab"):
            item.add_marker(pytest.mark.flaky(reruns=1, reruns_delay=20, condition=exhausted))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, None, None]:
    watch.start()
    if item.get_closest_marker("kind") and item.config.option.markexpr != "kind":
        pytest.skip("it breaks a kind cluster, which may be yours: make test-kind")
    with no_silent_skip(item):
        if item.get_closest_marker("lab"):
            try:
                refuse_unless_possible()
            except ArtifactError as reason:
                pytest.skip(str(reason))
        return (yield)


@contextmanager
def no_silent_skip(item: pytest.Item) -> Iterator[None]:
    """Changing the report instead would hide it: pytest-rerunfailures drops a failure that no exception stands for."""
    try:
        yield
    except pytest.skip.Exception as reason:
        if item.get_closest_marker("lab") and lab_required():
            pytest.fail(
                f"skipped, but this run requires the lab (CI=true or EVENKEEL_REQUIRE_LAB): {reason}", pytrace=False
            )
        raise


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    with no_silent_skip(item):
        return (yield)
