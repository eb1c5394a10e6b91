"""A call counts unless the path to its address may have decided it."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base import profile
from evenkeel.base.profile import addresses, policy_file
from evenkeel.chaos.clients.addresses.messages import Event, Heartbeat, Used
from evenkeel.chaos.clients.addresses.process import PathLog
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.path_gaps import PathGaps


@pytest.mark.parametrize(
    ("gaps", "duration_s", "error", "is_hidden"),
    [
        (PathGaps(delays=[(9, 12)]), 0.1, "", True),
        (PathGaps(delays=[(9, 12)]), 5, "timeout", True),
        (PathGaps(delays=[(5, 9.9), (11, 15)]), 0.1, "status 500", False),
        (PathGaps(delays=[(10, 10.5)]), 0.5, "", False),
        (PathGaps(delays=[(10, 10.5)]), 0.3, "timeout", True),
        (PathGaps(delays=[(10, 10.5)]), 5, "timeout", False),
        (PathGaps(cuts=[(9.9, 10.4)]), 0.1, "reset", True),
        (PathGaps(cuts=[(9.9, 10.4)]), 0.1, "", False),
        (PathGaps(unseen_failures=[(9.9, 10.4)]), 0.1, "", True),
        (PathGaps(unseen_failures=[(9.9, 10.4)]), 0.1, "reset", False),
    ],
)
def test_only_a_gap_that_explains_a_call_hides_it(
    gaps: PathGaps, duration_s: float, error: str, is_hidden: bool
) -> None:
    assert gaps.hides(Call("query", 10, duration_s, error)) == is_hidden


def test_failures_after_a_cut_count_only_once_the_client_has_reconnected() -> None:
    calls = [Call("query", second, 0.5, error.strip()) for second, error in enumerate(" xxx x")]
    assert PathGaps(cuts=[(1, 1.5)]).split(calls) == ([calls[0], *calls[4:]], [(1, 3.5)])


@pytest.mark.parametrize(
    ("events", "now", "delays"),
    [
        ([Used(0, 0), Heartbeat(0.1, 0.4)], 0.4, []),  # a distant cluster
        ([Used(1, 1), Heartbeat(0.1, 3), Heartbeat(3, 3.3)], 3.3, [(0, 3.3)]),
        ([Heartbeat(3, 3.3)], 3.3, []),  # no client was there
        ([Heartbeat(3, 3.3), Used(3.4, 3.3)], 3.4, [(0, 3.3)]),  # the forwarder did not run
        ([], 5, [(0, 5)]),  # or has died
    ],
)
def test_late_heartbeats_are_a_delay(events: list[Event], now: float, delays: list[tuple[float, float]]) -> None:
    log = PathLog()
    for event in [Heartbeat(0, 0.3), *events]:
        log.add(event)
    assert log.gaps(now).delays == delays


@pytest.mark.parametrize(
    ("template", "value"),
    [
        ("shop/web", "http://127.0.0.1:8"),
        ("postgresql://me@{shop/db:5432}/orders", "postgresql://me@127.0.0.1:12/orders"),
        ('{"host": "{shop/db.host}", "port": {shop/db.port}}', '{"host": "127.0.0.1", "port": 7}'),
    ],
)
def test_a_variable_gets_the_address_of_its_service(template: str, value: str) -> None:
    assert addresses.fill(template, lambda service: ("127.0.0.1", len(service))) == value


def test_a_variable_must_name_a_service(tmp_path: Path) -> None:
    (policy := tmp_path / "evenkeel.yaml").write_text("addresses: {URL: 'https://staging.example'}")
    with pytest.raises(profile.ProfileError):
        profile.load(policy=policy)


def test_a_policy_that_was_only_found_sets_no_variable(tmp_path: Path) -> None:
    (policy := tmp_path / "evenkeel.yaml").write_text("addresses: {HTTPS_PROXY: shop/web}")
    assert profile.load(policy=policy).addressed_services == ["shop/web"]
    with pytest.raises(profile.ProfileError):
        policy_file.find_for_cluster(None, [tmp_path])


def test_two_outages_do_not_become_one_when_the_successes_between_them_are_hidden() -> None:
    calls = [Call("query", second, 0.5, error.strip()) for second, error in enumerate("x    x ")]
    measured, _ = PathGaps(delays=[(1, 4.5)]).split(calls)
    assert compute_outage(measured).proven_s == 0.5
