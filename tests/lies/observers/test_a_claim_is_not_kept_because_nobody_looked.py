"""Of nodes rebooted in turn never two may be down together. No look at nodes, no change seen, and the claim held."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

from evenkeel.chaos.conclusion import observed
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.cluster.several_at_once import ROLLING, SeveralAtOnce
from evenkeel.chaos.faults.fault import Observation, Victim
from evenkeel.chaos.observing.observer import NODES, Change
from evenkeel.chaos.observing.sight import Sight
from evenkeel.chaos.result import Check

THROUGHOUT = tuple(n / 2 for n in range(100))


def claimed(*seen: float, changes: Any = ()) -> Check:
    """Injected after 10 s, healed after 40."""
    victim = Victim(kind="Nodes", name="", node="worker-1,worker-2", target=ROLLING)
    run = SimpleNamespace(
        fault=SeveralAtOnce(),
        observed=Observation(cast("ExperimentContext", None), victim, changes, 10.0),
        observer=SimpleNamespace(until=50.0, kinds=[NODES], sight=lambda what: Sight(what=what, seen=list(seen))),
        injected=10.0,
        healing=40.0,
    )
    [check] = observed.claimed(cast("ExperimentRun", run))
    return check


def test_looks_that_ended_with_the_injection_show_nothing() -> None:
    check = claimed(*(at for at in THROUGHOUT if at <= 10))
    assert check.verdict == "unknown"
    assert "nodes could not be read for 30.0 s, starting 0.0 s after the injection" in check.message


def test_looks_that_missed_the_middle_show_too_little() -> None:
    assert claimed(*(at for at in THROUGHOUT if not 15 < at < 25)).verdict == "unknown"


def test_looks_that_failed_for_some_seconds_show_enough() -> None:
    """As when the API server that was asked is rebooted with its node."""
    assert claimed(*(at for at in THROUGHOUT if not 15 < at < 19)).verdict == "pass"


def test_what_was_seen_to_be_broken_stays_broken() -> None:
    down = [Change(at=12.0, subject=f"node/worker-{n}", old="Ready", new="not Ready") for n in (1, 2)]
    assert claimed(*(at for at in THROUGHOUT if at <= 12), changes=down).verdict == "fail"
