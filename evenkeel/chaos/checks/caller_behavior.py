"""Classifies how a service, the *caller*, responded while a dependency was disrupted, and whether it recovered.

The evidence is the samples of the probes that were sent to the caller. A probe is *functional* if it is a real request
that the user has defined. A probe of the kind `LONG_TIMEOUT` repeats another with a longer timeout, to detect a hang.
"""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median
from typing import NamedTuple

import msgspec

from evenkeel.base.result.dependency_outcomes import Recovery, Response
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.history.probe import LONG_TIMEOUT, Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample

MIN_FAILURES = 3  # fewer, or a smaller share, may have another cause
MIN_FAILED_SHARE = 0.05
MIN_COVERAGE = 0.5  # the share of the scheduled requests that must have a result
MIN_SLOWDOWN = 2.0
MIN_ADDED_LATENCY_S = 0.05
MIN_INTERRUPTED_WAIT_S = 5.0  # a request that the end of the fault releases after this long was hanging
TIMEOUT_TOLERANCE_S = 1.0
RECOVERED_FOR_S = 2.0
STILL_FAILING_S = 5.0
PROBE_ADVICE = "add a request that uses the dependency to the profile: `probes: {NAMESPACE/SERVICE: [{path: /cart}]}`"


class ProbeSamples(NamedTuple):
    """The conclusive samples of one probe from one prober, in order of schedule."""

    probe: Probe
    samples: Sequence[Sample]

    @property
    def is_functional(self) -> bool:
        return self.probe.functional and Sent(self.probe, self.samples).is_served

    def between(self, start: float, end: float) -> list[Sample]:
        return [sample for sample in self.samples if start <= sample.start < end]


class Periods(msgspec.Struct, frozen=True, kw_only=True):
    """The times of a fault, in seconds on the monotonic clock."""

    baseline: float  # every probe succeeded from here until `injected`
    injected: float
    in_place: float  # the fault was in place on every pod
    released: float  # packets are no longer dropped silently; infinite if the fault was cut short
    ended: float


def response(all_series: Sequence[ProbeSamples], periods: Periods, *, starved: bool = False) -> tuple[Response, str]:
    """Return how the caller responded, and the evidence.

    Any probe can show a failure, but only a functional one can show that there was none. `starved` says that other
    work took the machine's CPUs, which can make any response late.
    """
    if hang := _hang(all_series, periods):
        return Response.HANGS, hang
    probes = [series for series in all_series if series.probe.kind != LONG_TIMEOUT]
    if not probes:
        return Response.UNKNOWN, f"the caller was not probed: {PROBE_ADVICE}"
    if any(not sample.ok for series in all_series for sample in series.between(periods.in_place, periods.ended)):
        return _failure(all_series, periods, starved=starved)
    functional = [series for series in probes if series.is_functional]
    if not functional:
        sent = ", ".join(sorted({series.probe.probe or series.probe.request for series in probes}))
        return Response.UNKNOWN, f"{sent} shows only that the caller is reachable: {PROBE_ADVICE}"
    was_cut_short = periods.released > periods.ended
    if was_cut_short:
        return Response.UNKNOWN, "the fault ended early"
    for name in dict.fromkeys(series.probe.name for series in functional):
        if not any(_is_covered(series, periods) for series in functional if series.probe.name == name):
            return Response.UNKNOWN, f"too few requests of the probe {name} have a result"
    return _latency(functional, periods)


def recovery(all_series: Sequence[ProbeSamples], rolled_back: float, *, waited: bool) -> tuple[Recovery, str]:
    """Return whether the caller's probes succeeded again after the rollback at `rolled_back`, and the evidence."""
    probes = [series for series in all_series if series.probe.kind != LONG_TIMEOUT and series.samples]
    if waited:
        for series in probes:
            last = series.samples[-1].start
            latest = series.between(max(rolled_back, last - STILL_FAILING_S), float("inf"))
            if (failed := sum(not sample.ok for sample in latest)) >= MIN_FAILURES:
                counts = f"{failed} of the last {len(latest)} requests {series.probe.request}"
                return Recovery.NO, f"{counts} still failed {last - rolled_back:.0f} s after the rollback"
    if not any(series.is_functional for series in probes):
        return Recovery.UNKNOWN, "no real request was sent to it"
    for series in probes:
        start = series.samples[-1].start - RECOVERED_FOR_S
        if start < rolled_back or not all(sample.ok for sample in series.between(start, float("inf"))):
            return Recovery.UNKNOWN, f"{series.probe.request} was not seen to succeed steadily after the rollback"
    return Recovery.YES, ""


def _hang(all_series: Sequence[ProbeSamples], periods: Periods) -> str:
    for series in all_series:
        if series.probe.kind != LONG_TIMEOUT:
            continue
        request = series.probe.request
        samples = series.between(periods.injected, periods.ended)
        if any(sample.outcome is ProbeOutcome.TIMEOUT for sample in samples):
            return f"{request} got no response within {series.probe.timeout_s:g} s"
        # A hang may begin late, as when a cache expires, so that the fault ends before the long timeout does. A request
        # that was still waiting then counts as hanging if it had waited clearly longer than any that was answered.
        release = min(periods.released, periods.ended)
        longest_answered_s = max((sample.duration_s for sample in samples if sample.end < release), default=0.0)
        longest_pending_s = max((release - sample.start for sample in samples if sample.end >= release), default=0.0)
        if release == periods.released and longest_pending_s >= max(
            MIN_INTERRUPTED_WAIT_S, longest_answered_s + TIMEOUT_TOLERANCE_S
        ):
            return f"{request} got no response for {longest_pending_s:.0f} s, until the packets were no longer dropped"
    return ""


def _failure(all_series: Sequence[ProbeSamples], periods: Periods, *, starved: bool) -> tuple[Response, str]:
    """Return `FAILS` or `UNKNOWN` with the evidence, judged by the probe with the largest share of failures."""
    windows = [(series.probe, series.between(periods.in_place, periods.ended)) for series in all_series]
    counted = [(probe, sent, [sample for sample in sent if not sample.ok]) for probe, sent in windows if sent]

    def severity(entry: tuple[Probe, list[Sample], list[Sample]]) -> tuple[bool, float]:
        _, all_samples, failed_samples = entry
        return len(failed_samples) >= MIN_FAILURES, len(failed_samples) / len(all_samples)

    probe, sent, failed = max(counted, key=severity)
    typical_failure = max(failed, key=lambda sample: sum(other.outcome is sample.outcome for other in failed))
    reason = typical_failure.error
    if typical_failure.outcome is ProbeOutcome.TIMEOUT:
        reason = f"later than the probe's timeout of {probe.timeout_s:g} s"
    evidence = f"{len(failed)} of {len(sent)} requests {probe.request} failed ({reason})"
    if len(failed) < max(MIN_FAILURES, MIN_FAILED_SHARE * len(sent)):
        return Response.UNKNOWN, f"{evidence}: too few to blame on the fault"
    all_failures = [sample for _, _, samples in counted for sample in samples]
    timeouts = sum(sample.outcome is ProbeOutcome.TIMEOUT for sample in all_failures)
    other_failures = len(all_failures) - timeouts
    if starved and other_failures < MIN_FAILURES:
        return Response.UNKNOWN, f"{evidence}, which the starved machine may explain"
    long_probes = [series for series in all_series if series.probe.kind == LONG_TIMEOUT]
    hang_excluded = periods.released <= periods.ended and any(_is_covered(series, periods) for series in long_probes)
    if timeouts and not hang_excluded:
        return Response.UNKNOWN, f"{evidence}, and it was not observed for long enough to tell whether it hangs"
    return Response.FAILS, evidence


def _is_covered(series: ProbeSamples, periods: Periods) -> bool:
    due = (periods.ended - periods.in_place) / series.probe.interval_s
    return len(series.between(periods.in_place, periods.ended)) >= max(1, MIN_COVERAGE * due)


def _latency(functional: Sequence[ProbeSamples], periods: Periods) -> tuple[Response, str]:
    for series in functional:
        before = [sample.duration_s for sample in series.between(periods.baseline, periods.injected) if sample.ok]
        during = [sample.duration_s for sample in series.between(periods.in_place, periods.released)]
        if not before or not during:
            continue
        if median(during) >= max(MIN_SLOWDOWN * median(before), median(before) + MIN_ADDED_LATENCY_S):
            times = f"{1000 * median(during):.0f} ms instead of {1000 * median(before):.0f} ms"
            return Response.DEGRADES, f"{series.probe.request} succeeded, in a median of {times}"
    count = sum(len(series.between(periods.in_place, periods.ended)) for series in functional)
    return Response.UNAFFECTED, f"all {count} requests succeeded"
