"""The rules behind the markers of Evenkeel's own tests, which pyproject.toml lists."""

from __future__ import annotations

import gc
import os
import re
from collections.abc import Generator, Iterator
from contextlib import contextmanager, nullcontext
from functools import cache
from pathlib import Path

import pytest
from hypothesis import settings

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.safety.rollback import EXTRA_PACKAGES_VARIABLE
from evenkeel.kube.snapshot import gc_pause
from evenkeel.lab.artifacts import ArtifactError
from evenkeel.lab.artifacts.requirements import check_host
from evenkeel.report.recorder import MEASUREMENT_PROPERTIES
from tests import cpu_contention
from tests.bare_machine import bare_machine, is_unit_test
from tests.clocks import THREADS, ManualClock
from tests.nightly_parts import PARTS

# Watchdogs that tests start must find the rollback actions that tests define.
os.environ[EXTRA_PACKAGES_VARIABLE] = "tests"

# With the default of 700 new objects, the garbage collector takes a tenth of this process's time.
gc.set_threshold(50_000)

# The time that one example takes depends more on the machine's other work than on the code.
settings.register_profile("shared-machine", deadline=None)
settings.load_profile("shared-machine")

NEVER_RERUN = re.compile(r"^chaos/safety/|rollback|roll(ed|s)?_back|watchdog|(?<![a-z])heal(s|ed|ing)?(?![a-z])")
"""The ids of rollback and watchdog tests. CPU contention exposes real races in them, so a failure always counts."""

meter = cpu_contention.Meter()


@pytest.fixture(autouse=True)
def private_text() -> Iterator[None]:
    """Keep a test's `quote_logs` and its private file from the next test."""
    yield
    free_text.reset()


@pytest.fixture(autouse=True)
def _simulated_time(request: pytest.FixtureRequest) -> Iterator[None]:
    """Simulate time if the test's closest `integration` marker asks for it. Without Linux's /proc, time stays real."""
    marker = request.node.get_closest_marker("integration")
    if not (marker and marker.kwargs.get("simulated") and THREADS.is_dir()):
        yield
        return
    from tests.simulated_time import simulated_time

    with simulated_time():
        yield


@pytest.fixture
def manual_clock(monkeypatch: pytest.MonkeyPatch) -> ManualClock:
    """Replace the clock by one that starts at 0, and on which a pause takes no time. It suits a single thread."""
    manual = ManualClock()
    monkeypatch.setattr(clock, "current", manual)
    return manual


def lab_required() -> bool:
    """Return whether a skipped lab test counts as a failure."""
    return os.environ.get("CI") == "true" or os.environ.get("EVENKEEL_REQUIRE_LAB", "0") not in ("", "0")


def cpu_was_contended() -> bool:
    """Return whether other work kept the current test waiting for a CPU."""
    return meter.waiting_share() > cpu_contention.MAX_WAITING_SHARE


def cpu_was_saturated() -> bool:
    """Return whether the CPUs had no idle time. The lab needs this test, because its processes always contend."""
    return meter.idle_share() < cpu_contention.MIN_IDLE_SHARE


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Hide the collected tests from the garbage collector. Each scan of them stalls the fake servers of a test."""
    with gc_pause.paused():
        return (yield)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if (text := _phase_marker(item)) and text not in _source(item.path):
            raise pytest.UsageError(f"{item.nodeid}: write `{text}` in its own file, or `make test` would not find it")
        if item.get_closest_marker("flaky"):
            raise pytest.UsageError(f"{item.nodeid}: use `rerun_if_cpu_starved(reason=...)` instead of `flaky`")
        if item.get_closest_marker("rerun_if_cpu_starved"):
            _allow_rerun(item)
        if (nightly := item.get_closest_marker("nightly")) and nightly.kwargs.get("part") not in PARTS:
            raise pytest.UsageError(f"{item.nodeid}: give `nightly` a part, one of {', '.join(PARTS)}")


_source = cache(Path.read_text)


def _phase_marker(item: pytest.Item) -> str:
    """Return the text by which the Makefile finds the files of this test's phase, if it does so."""
    if item.get_closest_marker("nightly"):
        return ""
    for name in ("lab", "timed"):
        if item.get_closest_marker(name):
            return f"mark.{name}"
    return "waits=True" if any(mark.kwargs.get("waits") for mark in item.iter_markers("integration")) else ""


def _allow_rerun(item: pytest.Item) -> None:
    marker = next((mark for mark in item.own_markers if mark.name == "rerun_if_cpu_starved"), None)
    if marker is None or not marker.kwargs.get("reason"):
        raise pytest.UsageError(f"{item.nodeid}: put `rerun_if_cpu_starved` on the test itself, with a reason")
    if NEVER_RERUN.search(item.nodeid.removeprefix("tests/").partition("[")[0]):
        raise pytest.UsageError(f"{item.nodeid}: rollback and watchdog tests never rerun; find the race instead")
    if item.get_closest_marker("lab"):
        item.add_marker(pytest.mark.flaky(reruns=1, reruns_delay=20, condition=cpu_was_saturated))
    else:
        item.add_marker(pytest.mark.flaky(reruns=1, condition=cpu_was_contended))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Run a unit test on a bare machine. Unlike a fixture, this also covers the fixtures of its module."""
    with bare_machine() if is_unit_test(item) else nullcontext():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    meter.start()
    if item.get_closest_marker("kind") and item.config.option.markexpr != "kind":
        pytest.skip("it disrupts a kind cluster, which may be yours: run `make test-kind`")
    with no_silent_skip(item):
        if item.get_closest_marker("lab"):
            try:
                check_host()
            except ArtifactError as reason:
                pytest.skip(str(reason))
        return (yield)


@contextmanager
def no_silent_skip(item: pytest.Item) -> Iterator[None]:
    """Turn the skip of a required lab test into a failure.

    This raises instead of changing the report, because pytest-rerunfailures drops a failure that has no exception.
    """
    try:
        yield
    except pytest.skip.Exception as reason:
        if item.get_closest_marker("lab") and lab_required():
            pytest.fail(
                f"skipped, but this run requires the lab (CI=true or EVENKEEL_REQUIRE_LAB): {reason}", pytrace=False
            )
        raise


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    with no_silent_skip(item):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Keep the faults of these tests, many of which must fail, from deciding the exit code of this run."""
    report = yield
    report.user_properties = [
        user_property for user_property in report.user_properties if user_property[0] not in MEASUREMENT_PROPERTIES
    ]
    return report
