"""The leaders before and after a fault, and the takeover time with the precision of the polls."""

from __future__ import annotations

from evenkeel.chaos.checks import leaders
from evenkeel.chaos.checks.corroboration.recovered import etcd_leader
from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.leases import Leadership as Raft
from evenkeel.chaos.result import PrometheusObservation, timestamp
from tests.chaos.checks.test_corroboration import query_period, scraped

INJECTED_WALL_TIME = 1_700_000_000.0  # of the injection, which is at 10 on the monotonic clock
INJECTED = 10.0


def wall_time(monotonic: float) -> float:
    return INJECTED_WALL_TIME + monotonic - INJECTED


def poll(at: float, holder: str, renewed: float, transitions: int = 4, name: str = "kube-scheduler") -> Election:
    return Election(
        at=at,
        name=name,
        holder=f"{holder}_0f3c" if holder else "",
        transitions=transitions,
        duration_s=3,
        acquired="",
        renewed=timestamp(wall_time(renewed)),
    )


def test_takeover_reports_its_time_error_bar_and_lease_expiry() -> None:
    polls = [poll(9.0, "a", 8.9), poll(10.4, "a", 9.9), poll(13.0, "a", 9.9), poll(13.2, "b", 13.1, 5)]
    [leader] = leaders.from_leases(polls, INJECTED, wall_time)
    assert (leader.component, leader.before, leader.after, leader.transitions) == ("kube-scheduler", "a", "b", 1)
    assert (leader.takeover_s, leader.error_bar_s, leader.lease_s) == (3.2, 0.2, 3.0)
    assert leader.lease_expired_s == 2.9


def test_a_leader_that_stays_has_no_takeover() -> None:
    [leader] = leaders.from_leases([poll(9.0, "a", 8.9), poll(12.0, "a", 11.9)], INJECTED, wall_time)
    assert (leader.before, leader.after, leader.takeover_s, leader.transitions) == ("a", "a", None, 0)


def test_released_lease_is_not_a_takeover_until_it_has_a_new_holder() -> None:
    polls = [poll(9.0, "a", 8.9), poll(11.0, "", 8.9), poll(11.5, "b", 11.4, 5)]
    [leader] = leaders.from_leases(polls, INJECTED, wall_time)
    assert leader.takeover_s == 1.5


def test_a_component_that_was_not_seen_before_the_fault_is_left_out() -> None:
    assert leaders.from_leases([poll(11.0, "b", 10.9)], INJECTED, wall_time) == []


def test_etcd_terms_come_from_etcd_and_the_takeover_time_from_prometheus() -> None:
    observation = PrometheusObservation(
        name="etcd leader", query="q", verdict="pass", message="m", resolution_s=2.0, recovered_s=2.4
    )
    before, after = Raft(leader="a", term=3), Raft(leader="b", term=4)
    [leader] = leaders.from_etcd(before, after, [observation])
    assert (leader.before, leader.after, leader.term_before, leader.term_after) == ("a", "b", 3, 4)
    assert (leader.takeover_s, leader.error_bar_s) == (2.4, 2.0)


def test_unreachable_etcd_is_left_out() -> None:
    assert leaders.from_etcd(None, None, []) == []


def test_another_member_leading_is_seen_in_the_metrics() -> None:
    series = [
        scraped(lambda t: 1, node="master-1", until=101),
        scraped(lambda t: 1 if t >= 103 else 0, node="master-2"),
        scraped(lambda t: 0, node="master-3"),
    ]
    leader = etcd_leader(query_period(), series)
    assert (leader.verdict, leader.recovered_s) == ("pass", 3.0)
    assert "master-2 leads, before it master-1" in leader.message


def test_an_etcd_without_a_leader_is_no_recovery() -> None:
    assert etcd_leader(query_period(), [scraped(lambda t: 1 if t < 101 else 0, node="master-1")]).verdict == "fail"
