"""Randomly pause or kill the runner, watchdog and prober, or take the API server down.

In every case an outage beyond the recovery objective does not pass, all changes are rolled back, and the run ends in
bounded time.
"""

from __future__ import annotations

import contextlib
import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import psutil
import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st

from evenkeel.chaos.safety import leftovers
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import KILLED, WATCHDOG_TIMEOUT_S, Run

pytestmark = pytest.mark.integration(waits=True)


OUTAGE_S = 2.0  # the application's outage after a pod kill, which exceeds its recovery objective
ENDS_WITHIN_S = 150.0

RUNNER, WATCHDOG, PROBER, API = "runner", "watchdog", "prober", "API"
Disruption = tuple[str, bool, float, float]
"""The component, whether it is killed or only paused, the seconds after the journal entry, and the duration."""

disruption_lists = st.lists(
    st.tuples(
        st.sampled_from([RUNNER, WATCHDOG, PROBER, API]),
        st.booleans(),
        st.sampled_from([0.0, 0.01, 0.05, 0.2, 0.5, 1.0, 2.0]),
        st.sampled_from([0.1, 1.0, 3.0, 6.0]),
    ),
    max_size=3,
)


def disrupt(runner: Run, disruption: Disruption) -> None:
    """Kill or pause a component. A process that has already exited is skipped."""
    component, kill, _, duration_s = disruption
    if component == API:
        runner.api.down = True
        time.sleep(duration_s)
        runner.api.down = False
        return
    process_getters: dict[str, Callable[[], psutil.Process]] = {
        RUNNER: lambda: psutil.Process(runner.process.pid),
        WATCHDOG: lambda: runner.watchdog,
        PROBER: lambda: runner.prober,
    }
    with contextlib.suppress(psutil.Error, StopIteration):
        victim = process_getters[component]()
        victim.send_signal(signal.SIGKILL if kill else signal.SIGSTOP)
        if not kill:
            time.sleep(duration_s)
            victim.send_signal(signal.SIGCONT)


def assert_invariants(experiment: str, outage_s: float, disruptions: list[Disruption]) -> None:
    """Run the experiment with the given disruptions, and assert the invariants in the module docstring."""
    with FakeApi() as api, tempfile.TemporaryDirectory() as folder:
        api.app_outage_s = outage_s
        runner = Run(api, Path(folder), experiment=experiment, watchdog_timeout_s=WATCHDOG_TIMEOUT_S)
        try:
            while not runner.faults() and runner.process.poll() is None:
                time.sleep(0.002)
            began = time.monotonic()
            for disruption in sorted(disruptions, key=lambda b: b[2]):
                time.sleep(max(0.0, began + disruption[2] - time.monotonic()))
                disrupt(runner, disruption)
            code = runner.wait_for_exit(ENDS_WITHIN_S)
            had_outage = outage_s > 0 and KILLED in api.changed
            assert not (had_outage and code == 0), (
                f"the application was out for {outage_s} s, and this passed: {runner.output}"
            )
            if {(RUNNER, True), (WATCHDOG, True)} <= {disruption[:2] for disruption in disruptions}:
                for leftover in leftovers.find(journal.path for journal in runner.journals):
                    leftovers.roll_back(leftover, timeout_s=30.0)  # both are dead, so act as `evenkeel cluster heal`
            assert runner.is_cleaned_up(ENDS_WITHIN_S), f"{runner.leftovers()} left: {runner.output}"
            assert api.cordoned() == []
        finally:
            runner.close()


def with_examples(count: int, *, randomize: bool) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Return a decorator that generates `count` examples, which are deterministic unless `randomize` is set.

    Shrinking is disabled because each example takes seconds.
    """
    with_arguments = given(
        experiment=st.sampled_from(["pod-kill", "node-drain"]),
        outage_s=st.sampled_from([0.0, OUTAGE_S]),
        disruptions=disruption_lists,
    )
    with_settings = settings(
        max_examples=count,
        derandomize=not randomize,
        database=None,
        deadline=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    return lambda test: with_settings(with_arguments(test))


@with_examples(6, randomize=False)
def test_random_process_failures_cause_no_false_pass_or_leftover(
    experiment: str, outage_s: float, disruptions: list[Disruption]
) -> None:
    assert_invariants(experiment, outage_s, disruptions)


@pytest.mark.nightly(part="standalone")
@with_examples(60, randomize=True)
def test_many_random_process_failures_cause_no_false_pass_or_leftover(
    experiment: str, outage_s: float, disruptions: list[Disruption]
) -> None:
    assert_invariants(experiment, outage_s, disruptions)
