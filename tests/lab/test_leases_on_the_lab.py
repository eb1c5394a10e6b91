"""The Lease poller notices a real scheduler's Lease being released and acquired between two polls."""

from __future__ import annotations

import pytest

from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.leases import Election, ElectionPoller
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments")]

SCHEDULER = "kube-scheduler"


def taken_over(lab: Lab, holder: str) -> bool:
    """Return whether the Lease has a new holder. This uses its own poller, so that the test's poller stays idle."""
    now = next(e for e in ElectionPoller(Rest.for_cluster(lab)).poll() if e.name == SCHEDULER)
    return now.holder not in ("", holder)


def test_lease_released_between_two_polls_is_observed(lab: Lab) -> None:
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the lab is steady", lambda: not context.health_problems(), 60)
    poller = ElectionPoller(context.rest)
    elections: list[Election] = [look for _ in range(10) for look in poller.poll() if look.name == SCHEDULER]
    leader = elections[-1].holder
    try:
        lab.kill(leader.rpartition("_")[0], SCHEDULER, "TERM")
        wait("another one leads", lambda: taken_over(lab, leader), 10)
        elections += [look for look in poller.poll() if look.name == SCHEDULER]
    finally:
        wait("the scheduler is back", lambda: not context.health_problems(), 60)
    assert "" in [look.holder for look in elections if look.intermediate]
    assert elections[-1].holder not in ("", leader)
    check = single_leader.evaluate(
        elections, PollHistory(kind="leases"), injected=elections[0].at, until=elections[-1].at
    )
    assert check.verdict == "pass", check.message
