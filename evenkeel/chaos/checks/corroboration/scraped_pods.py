"""Checks that Prometheus has scraped a workload's pods successfully since the cluster became healthy.

Only the pods that exist after the fault count, so the series of a deleted pod neither confirms nor refutes a recovery.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import partial

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.history.metrics import QueryPeriod, ScrapedPod, ScrapedWorkload
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, PrometheusObservation, Verdict
from evenkeel.prometheus.pod_targets import interval_of
from evenkeel.prometheus.series import Series

STATEMENT = "scraped pods"
FAILED_SCRAPES = 2  # in a row, until a target counts as down

type Endpoint = tuple[str, str]  # a job and a port


def name(workload: ScrapedWorkload) -> str:
    return f"{STATEMENT} of {'the caller ' if workload.is_caller else ''}{workload.app}"


def statement(period: QueryPeriod, workload: ScrapedWorkload) -> PrometheusObservation:
    """Check that as many Ready pods are up as the workload must have. A pod that is not scraped is not a failure."""
    up = [*workload.former, *(series for pod in workload.pods for series in pod.up)]
    interval_s = interval_of(up)
    make = partial(period.statement, name(workload), "up")
    if period.healthy is None:
        return make(UNKNOWN, "the cluster was not seen to be healthy again")
    # A job may have a target for each port of a pod, also for one that serves no metrics.
    working = {_endpoint(series) for series in up if 1 in series.values}
    before = {_endpoint(series) for series in up if any(at <= period.injected for at in series.times_up(0))}
    pods = [pod for pod in workload.pods if not _was_never_up(pod, period.injected)]
    wanted = max(1, workload.replicas - (len(workload.pods) - len(pods)))
    states = {pod.name: _state(pod, before or working, period.healthy) for pod in pods}
    confirmed = [pod for pod in pods if pod.ready and states[pod.name] == PASS]
    down = [name for name, state in states.items() if state == FAIL]
    failed = [at for series in up if _endpoint(series) in before for at in _times_down(series, period.injected)]
    count = f"{min(len(confirmed), wanted)} of {wanted} pods are Ready and up since the recovery"
    if len(confirmed) >= wanted:
        returns = sorted(_up_since(pod, before or working) for pod in confirmed)
        back = returns[wanted - 1] if returns[wanted - 1] > period.injected else None
        return make(PASS, count, interval_s, min(failed, default=None), back)
    if before and down and len(pods) - len(down) < wanted:
        return make(FAIL, f"{count}; still down: {join_truncated(down)}", interval_s, min(failed, default=None))
    return make(UNKNOWN, f"only {count}, as of {period.since(period.now):+.0f} s")


def _state(pod: ScrapedPod, endpoints: Collection[Endpoint], healthy: float) -> Verdict:
    """Return whether the pod is up on all `endpoints`, is down on one, or has not been scraped enough to tell."""
    states = []
    for endpoint in endpoints:
        targets = _latest([series for series in pod.up if _endpoint(series) == endpoint])
        states += [_target_state(series, healthy) for series in targets] or [UNKNOWN]
    return FAIL if FAIL in states else PASS if set(states) == {PASS} else UNKNOWN


def _target_state(series: Series, healthy: float) -> Verdict:
    values = [value for at, value in zip(series.times, series.values, strict=True) if at > healthy][-FAILED_SCRAPES:]
    return PASS if 1 in values else FAIL if len(values) == FAILED_SCRAPES else UNKNOWN


def _latest(targets: Sequence[Series]) -> list[Series]:
    """Leave out a series that another one has succeeded, as when a label of the pod changes."""
    return [series for series in targets if all(series.times[-1] >= other.times[0] for other in targets)]


def _was_never_up(pod: ScrapedPod, injected: float) -> bool:
    was_scraped = any(sum(at <= injected for at in series.times) >= FAILED_SCRAPES for series in pod.up)
    return was_scraped and not pod.is_new and not any(1 in series.values for series in pod.up)


def _up_since(pod: ScrapedPod, endpoints: Collection[Endpoint]) -> float:
    targets = [series for series in pod.up if _endpoint(series) in endpoints]
    last_up = max(at for series in targets for at in series.times_up(0))
    last_down = max((at for series in targets for at in _times_down(series, 0) if at < last_up), default=0.0)
    return min(at for series in targets for at in series.times_up(last_down))


def _times_down(series: Series, after: float) -> list[float]:
    return [at for at, value in zip(series.times, series.values, strict=True) if at > after and value != 1]


def _endpoint(series: Series) -> Endpoint:
    port = series.labels.get("instance", "").rpartition(":")[2]
    return series.labels.get("job", ""), port if port.isdigit() else ""
