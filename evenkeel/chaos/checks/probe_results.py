"""Computes each probe's outages and latencies from the prober's samples."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from http import HTTPStatus

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.chaos.checks.outage_limit import Comparison, compare
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.outages import (
    NO_ACCESS_REASONS,
    SUCCESS_THRESHOLD,
    THROTTLED_REASON,
    Interval,
    Outage,
    compute_outage,
    find_stalls,
    possible_outages,
)
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.latency import latency_quantiles, timeline
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import LONG_TIMEOUT, REFERENCE, Probe
from evenkeel.chaos.history.sample import RATE_ADVICE, ProbeRecording, Sample, conclusive
from evenkeel.chaos.result import FAIL, UNKNOWN, Latency, RequestResult
from evenkeel.model.impact.outage_limit import OutageLimit

# When only a share of the requests fails, the last failure precedes the rollback by a moment.
ONGOING_OUTAGE_TOLERANCE_S = 1.0


def request_results(history: History, policy: Profile, recording: ProbeRecording) -> list[RequestResult]:
    """Return the result for each probe, from the start of the baseline until the prober was stopped.

    No fault affects the reference probe, so its failure means that the measuring machine had a problem. The failures of
    other probes at that time do not count.
    """
    since, until = history.probes.since, history.probes.until
    samples = {
        name: [sample for sample in series if sample.scheduled > since] for name, series in recording.samples.items()
    }
    prober_stalls = find_stalls(samples.values())

    def during_outages_of(*kinds: str) -> list[Interval]:
        return [
            interval
            for other in recording.probes
            if other.kind in kinds
            for interval in possible_outages(
                samples[other.name],
                compute_outage(samples[other.name], other.interval_s, prober_stalls=prober_stalls).windows,
            )
        ]

    reference = during_outages_of(REFERENCE)
    results = []
    for probe in recording.probes:
        if probe.kind == LONG_TIMEOUT:
            continue  # it repeats another request with a longer timeout, and that request reports the outage
        excluded = [] if probe.kind == REFERENCE else reference
        if probe.service_proxy:  # while the API is out, nothing is known of the service behind it
            excluded = [*excluded, *during_outages_of("api-read", "api-write")]
        measured = compute_outage(
            samples[probe.name],
            probe.interval_s,
            prober_stalls=prober_stalls,
            reference=excluded,
            since=since,
            until=until,
        )
        results.append(_request_result(history, policy, probe, samples[probe.name], measured))
    return results


def _request_result(
    history: History, policy: Profile, probe: Probe, samples: Sequence[Sample], measured: Outage
) -> RequestResult:
    limits, times = history.limits, history.times
    # If the policy limits the share of failed requests for this fault, a separate check judges scattered failures, and
    # they do not also count as a partial outage. That does not apply if a test has set its own outage limit.
    is_overridden = limits.max_outage_s is not None and probe.application in limits.services
    is_share_limited = not is_overridden and "failed-percent" in policy.budgets.get(limits.fault, {})
    evaluated = evaluate_outage(
        probe,
        replace(measured, has_partial=not is_share_limited),
        limits.of_probe(policy, probe),
        history.clock.format_timestamp,
        stops=probe.kind in limits.stopped,
        cut_short=_cut_short(history, probe, samples, measured, is_share_limited=is_share_limited),
    )
    return replace(
        evaluated,
        functional=Sent(probe, samples).is_served,
        latency=Latency(
            before=latency_quantiles(sample for sample in samples if sample.scheduled < times.injected),
            during=latency_quantiles(
                sample for sample in samples if times.injected <= sample.scheduled < times.rollback_finished
            ),
            after=latency_quantiles(sample for sample in samples if sample.scheduled >= times.rollback_finished),
        ),
        timeline=timeline(conclusive(samples), times.injected),
    )


def evaluate_outage(
    probe: Probe,
    measured: Outage,
    limit: OutageLimit,
    timestamp: Callable[[float], str],
    *,
    stops: bool,
    cut_short: bool,
) -> RequestResult:
    """Return the result of one probe without its latency and timeline.

    `stops` says that the fault is meant to stop what the probe calls. A long gap in which the prober was denied access
    makes any result but a failure unknown, and so does any gap that the application's rate limit has caused.
    """
    limit_s, setting, _ = limit.after_failures(measured.failed)
    comparison = compare(measured, limit_s, cut_short=cut_short)
    if stops and comparison is Comparison.FAILED_WITHOUT_LIMIT:
        comparison = Comparison.WITHIN
    verdict, reason = comparison.verdict, _reason(comparison, measured, limit_s, setting)
    if not measured.requests:
        verdict, reason = (
            UNKNOWN,
            reason if measured.longest_hole and comparison is Comparison.GAP else "was not measured",
        )
    denied = [
        hole for hole in measured.holes if hole.reason in NO_ACCESS_REASONS and hole.length > access.MIN_ACCESS_LAPSE_S
    ]
    if denied and verdict != FAIL:
        verdict = UNKNOWN
        reason = f"not measured: {denied[0].reason} for {denied[0].length:.1f} s"
    throttled_s = sum(hole.length for hole in measured.holes if hole.reason == THROTTLED_REASON)
    if throttled_s and verdict != FAIL and not probe.kind.startswith("api-"):
        verdict = UNKNOWN
        reason = f"not measured: {THROTTLED_REASON} for {throttled_s:.1f} s; {RATE_ADVICE}"
    return replace(
        measured.as_request_result(probe.name, probe.kind, timestamp),
        application=probe.application,
        service=probe.service,
        probe=probe.probe or probe.request,
        functional=probe.functional and probe.good_status[1] < HTTPStatus.MULTIPLE_CHOICES,  # without the samples
        by_default=not probe.functional,
        budget_s=limit_s,
        verdict=verdict,
        reason=reason,
        cut_short=cut_short,
    )


def _cut_short(
    history: History,
    probe: Probe,
    samples: Sequence[Sample],
    measured: Outage,
    *,
    is_share_limited: bool,
) -> bool:
    """Return whether an outage was ended by the rollback or by the end of the measurement, not by a recovery.

    That is so if the probes were still failing at the end, or if an outage was going on when the rollback began. Only
    an outage that clearly spans that moment counts if the cluster was seen to recover before it, or if scattered
    failures are expected and judged by their share (`is_share_limited`).
    """
    times = history.times
    if not measured.windows:
        return False
    never_became_healthy = times.healthy == NEVER
    if never_became_healthy and samples[-1].scheduled <= measured.windows[-1].end + ONGOING_OUTAGE_TOLERANCE_S:
        return True
    latest = conclusive(samples)[-SUCCESS_THRESHOLD:]
    if not any(sample.ok for sample in latest):
        return True
    if not history.has_rollback:
        return False
    # Even if the cluster seemed to have recovered, failed probes may have arrived after that was concluded.
    if is_share_limited or (history.recovered and probe.kind not in history.limits.stopped):
        return any(
            window.start + ONGOING_OUTAGE_TOLERANCE_S <= times.rollback_started < window.end
            for window in measured.windows
        )
    return any(
        window.start <= times.rollback_started <= window.end + ONGOING_OUTAGE_TOLERANCE_S for window in measured.windows
    )


def _reason(comparison: Comparison, measured: Outage, limit_s: float | None, setting: str) -> str:
    if comparison.verdict is not UNKNOWN:
        return setting if comparison is Comparison.OVER else ""
    if comparison is Comparison.CUT_SHORT:
        return f"out for at least {measured.longest:.1f} s, and not seen to recover by itself"
    if measured.longest_hole is None or limit_s is None:
        return f"{measured.failed} of {measured.requests} requests failed"
    gap = f"{measured.longest_hole.reason} for {measured.longest_hole.length:.1f} s"
    if measured.longest_hole.length > limit_s:
        return f"{gap}, longer than the limit of {limit_s:g} s"
    return f"{gap}, so the outage may have lasted {measured.at_most:.1f} s; the limit is {limit_s:g} s"
