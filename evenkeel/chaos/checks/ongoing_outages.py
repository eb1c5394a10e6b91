"""Describes the outages that stop a fault."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from itertools import takewhile
from typing import NamedTuple

from evenkeel.chaos.clients.outages import Outage, compute_outage
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.sample import ProbeRecording

MIN_PROBE_RESULT_WAIT_S = 3.0  # results from inside the cluster arrive with the delay of a log request
CLEARLY_OVER_S = 5.0  # an outage that ends a little late is still measured to its end


class NoProbesError(Exception):
    """There are no current probe results, so an outage would go unnoticed."""


class LimitedCalls(NamedTuple):
    """The conclusive calls of one request from all its clients, and the longest outage that it may have."""

    name: str
    calls: Sequence[Call]
    limit_s: float | None
    services: Collection[str] = ()  # NAMESPACE/NAME of those that it calls, if they are known
    interval_s: float = 0.0


def describe_total(client: LimitedCalls, injected: float) -> str:
    """Describe a total outage that goes on and is clearly over its limit, if the request worked before `injected`."""
    if client.limit_s is None:
        return ""
    latest_first = sorted(client.calls, key=lambda call: call.due, reverse=True)
    if not next((call.ok for call in latest_first if call.end < injected), False):
        return ""
    failing = list(takewhile(lambda call: not call.ok, latest_first))[::-1]
    outage_s = compute_outage(failing, client.interval_s).at_least
    if outage_s <= client.limit_s + CLEARLY_OVER_S:
        return ""
    return f"{client.name} has been out for {outage_s:.1f} s, and its limit is {client.limit_s:g} s"


def describe(name: str, outage: Outage, limit_s: float) -> str:
    if outage.longest > limit_s:
        return f"{name} has been out for {outage.longest:.1f} s"
    if (partial := outage.partial()).length > limit_s:
        return f"{partial.share:.0%} of the requests to {name} have failed for {partial.length:.1f} s"
    return ""


def exceeded(
    recordings: Iterable[ProbeRecording],
    limit_s: float,
    *,
    since: float,
    now: float,
    ignored: Collection[str] = (),
) -> str:
    """Describe an outage that has lasted longer than `limit_s` seconds, or return an empty string if there is none.

    `since` and `now` are readings of the monotonic clock. Probes whose kind is in `ignored` do not count.

    Raises:
        NoProbesError: No client has reported on a probe for so long that its outage may be over the limit.
    """
    has_recent_result: dict[str, bool] = {}  # by probe; one client with a recent result is enough
    for recording in recordings:
        for probe in recording.probes:
            if probe.kind in ignored:
                continue
            samples = [
                sample
                for sample in recording.samples[probe.name]
                if sample.scheduled >= since and sample.outcome.conclusive
            ]
            measured = compute_outage(samples, probe.interval_s)
            if description := describe(probe.name, measured, limit_s):
                return description
            latest = samples[-1].scheduled if samples else since
            ongoing_s = sum(window.duration for window in measured.windows if window.end > latest)
            # A gap is tolerated until, together with the ongoing outage, it could hide an outage over the limit.
            allowed_gap_s = max(MIN_PROBE_RESULT_WAIT_S + probe.timeout_s, limit_s - ongoing_s)
            is_recent = now - latest <= allowed_gap_s
            has_recent_result[probe.name] = has_recent_result.get(probe.name, False) or is_recent
    if silent := [name for name, reported in has_recent_result.items() if not reported]:
        raise NoProbesError(
            f"can't tell whether there is an outage: there are no current probe results for {', '.join(silent)}"
        )
    return ""
