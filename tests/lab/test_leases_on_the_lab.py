"""A Lease given back and taken again between two looks, by real components and a real API server."""

from __future__ import annotations

import pytest

from evenkeel.chaos.application import parse
from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.observing.leases import Election, Elections
from evenkeel.chaos.observing.sight import Sight
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab.waiting import wait

pytestmark = pytest.mark.lab

SCHEDULER = "kube-scheduler"


def taken_over(lab: Lab, holder: str) -> bool:
    """By eyes of its own: those of the test must not look meanwhile."""
    now = next(e for e in Elections(Rest.of(lab)).look() if e.name == SCHEDULER)
    return now.holder not in ("", holder)


def test_a_lease_given_back_between_two_looks_is_seen_in_a_real_api_server(lab: Lab) -> None:
    context = ExperimentContext(lab, Rest.of(lab), parse("reference/web"))
    wait("the lab is steady", lambda: not context.troubles(), 60)
    eyes = Elections(context.rest)
    looks: list[Election] = [look for _ in range(10) for look in eyes.look() if look.name == SCHEDULER]
    leader = looks[-1].holder
    try:
        lab.kill(leader.rpartition("_")[0], SCHEDULER, "TERM")
        wait("another one leads", lambda: taken_over(lab, leader), 10)
        looks += [look for look in eyes.look() if look.name == SCHEDULER]
    finally:
        wait("the scheduler is back", lambda: not context.troubles(), 60)
    assert "" in [look.holder for look in looks if look.between]
    assert looks[-1].holder not in ("", leader)
    watched = {"injected": looks[0].at, "until": looks[-1].at}
    check = single_leader.judge(looks, Sight(what="leases"), **watched)
    assert check.verdict == "pass", check.message
