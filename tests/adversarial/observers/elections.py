"""Builders for polls of a leader election Lease that lasts 3 s."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.history.leases import Election
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.result import Check

INJECTED = 5.0


def poll(
    at: float, holder: str, transitions: int = 1, *, acquired: float = 0.0, renewed: float | None = None
) -> Election:
    """Return one poll of the Lease, which was renewed at the time of the poll unless `renewed` is given."""
    return Election(
        at=at,
        name="kube-scheduler",
        holder=holder,
        transitions=transitions,
        duration_s=3,
        acquired=_time(acquired),
        renewed=_time(at if renewed is None else renewed),
    )


def without_history(election: Election) -> Election:
    """Return the poll as served by a freshly started API server, which has no earlier versions of the Lease."""
    return msgspec.structs.replace(election, complete=False)


def steady_polls(holder: str, start: float, end: float, transitions: int = 1) -> list[Election]:
    """Return five polls per second in which `holder` keeps renewing the Lease."""
    return [poll(start + n / 5, holder, transitions) for n in range(round((end - start) * 5))]


def check_single_leader(polls: Sequence[Election], until: float = 30.0) -> Check:
    """Return the single-leader check for a fault injected at 5 s."""
    return single_leader.evaluate(polls, PollHistory(kind="leases"), injected=INJECTED, until=until)


def _time(seconds: float) -> str:
    return f"2026-01-01T00:00:{seconds:09.6f}Z"
