"""The leaders before and after a fault, from the Leases and from etcd's own status."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import groupby

from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.leases import Leadership as Raft
from evenkeel.chaos.result import Leadership, PrometheusObservation, parse_timestamp
from evenkeel.kube.snapshot.views.leases import holder_hostname

ETCD = "etcd"


def from_leases(elections: Sequence[Election], injected: float, wall: Callable[[float], float]) -> list[Leadership]:
    """Return the leaders before and after the fault, for each component that uses leader election.

    `injected` is a monotonic time, and `wall` converts such times to Unix time. A takeover gets the time of the poll
    that showed it, and the interval since the previous poll as its error bar.
    """
    leaderships = []
    for name, group in groupby(
        sorted(elections, key=lambda election: (election.name, election.at)), key=lambda election: election.name
    ):
        # Keep only the states that a poll saw. The others were fetched later, and have no time of their own.
        states = [state for state in group if not state.intermediate]
        before = [state for state in states if state.at <= injected]
        if not before or not before[-1].holder:
            continue
        old = before[-1]
        leadership = Leadership(
            component=name,
            before=holder_hostname(old.holder),
            after=holder_hostname(states[-1].holder),
            transitions=states[-1].transitions - old.transitions,
            lease_s=float(old.duration_s),
        )
        takeover = next(
            (
                index
                for index, state in enumerate(states)
                if state.at > injected and state.holder not in ("", old.holder)
            ),
            None,
        )
        if takeover is not None:
            leadership.takeover_s = round(states[takeover].at - injected, 3)
            leadership.error_bar_s = round(states[takeover].at - states[takeover - 1].at, 3)
            leadership.lease_expired_s = _lease_expiry(states[:takeover], old.holder, wall(injected))
        leaderships.append(leadership)
    return leaderships


def from_etcd(before: Raft | None, after: Raft | None, statements: Sequence[PrometheusObservation]) -> list[Leadership]:
    """Return etcd's leadership, if it was read before the fault. The time of a change comes from Prometheus."""
    if before is None:
        return []
    leadership = Leadership(component=ETCD, before=before.leader, term_before=before.term)
    if after is not None:
        leadership.after = after.leader
        leadership.term_after = after.term
    leader_statement = next((statement for statement in statements if statement.name == "etcd leader"), None)
    if leader_statement is not None and leader_statement.recovered_s is not None:
        leadership.takeover_s = leader_statement.recovered_s
        leadership.error_bar_s = leader_statement.resolution_s or 0.0
    return [leadership]


def _lease_expiry(states: Sequence[Election], holder: str, injected_wall: float) -> float | None:
    """Return the seconds from the injection until the old leader's last renewal expired, by that leader's clock."""
    last = next((state for state in reversed(states) if state.holder == holder and state.renewed), None)
    if last is None:
        return None
    try:
        return round(parse_timestamp(last.renewed) + last.duration_s - injected_wall, 3)
    except ValueError:
        return None
