"""In a rolling reboot, two nodes must never be down together. That cannot pass if the nodes were not polled."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment.conclusion import observations
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.cluster.several_at_once import ROLLING_VARIANT, SeveralAtOnce
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.observer import NODES, Change
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.result import Check

ALL_POLL_TIMES = tuple(n / 2 for n in range(100))


def rolling_reboot_check(*poll_times: float, changes: Any = ()) -> Check:
    """Return the fault's check for the given poll times. The fault is injected at 10 s and rolled back at 40 s."""
    victim = Victim(kind="Nodes", name="", nodes=("worker-1", "worker-2"), variant=ROLLING_VARIANT)
    run = SimpleNamespace(
        fault=SeveralAtOnce(),
        observed=Observation(cast("ExperimentContext", None), victim, changes, 10.0),
        observer=SimpleNamespace(
            until=50.0, kinds=[NODES], poll_history=lambda kind: PollHistory(kind=kind, succeeded=list(poll_times))
        ),
        times=FaultTimes(injected=10.0, rollback_started=40.0),
    )
    [check] = observations.fault_checks(cast("ExperimentRun", run))
    return check


def test_unknown_when_polls_end_at_the_injection() -> None:
    check = rolling_reboot_check(*(at for at in ALL_POLL_TIMES if at <= 10))
    assert check.verdict == "unknown"
    assert "nodes could not be read for 30.0 s, starting 0.0 s after the injection" in check.message


def test_unknown_when_polls_have_a_long_gap() -> None:
    assert rolling_reboot_check(*(at for at in ALL_POLL_TIMES if not 15 < at < 25)).verdict == "unknown"


def test_passes_when_polls_have_a_short_gap() -> None:
    """This happens when the polled API server reboots with its node."""
    assert rolling_reboot_check(*(at for at in ALL_POLL_TIMES if not 15 < at < 19)).verdict == "pass"


def test_observed_violation_fails_despite_missing_polls() -> None:
    down = [Change(at=12.0, key=f"node/worker-{n}", old="Ready", new="not Ready") for n in (1, 2)]
    assert rolling_reboot_check(*(at for at in ALL_POLL_TIMES if at <= 12), changes=down).verdict == "fail"
