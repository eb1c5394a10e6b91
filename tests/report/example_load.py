"""Synthetic load test results: one that passes, and one with two services in which requests fail."""

from __future__ import annotations

import math

from evenkeel.base.result.loads import Generator, Load, LoadEvent, LoadMetric, Point, Series, Traffic
from evenkeel.base.result.model import Verdict


def autoscaling_load() -> Load:
    """Return a passing result: load rises at 0 s, the autoscaler reacts at 12 s, and all pods are Ready at 19 s."""
    points = []
    for t in range(-8, 136):
        request_rate = 80.0 if 0 <= t < 60 else 8.0
        desired = 2 if t < 12 else 4 if t < 17 else 6 if t < 78 else 2
        ready = 2 if t < 14 else 4 if t < 19 else 6 if t < 79 else 2
        overloaded = 0 <= t < 19
        ok = round(min(request_rate, ready * 22.0) * (1 + 0.03 * math.sin(t * 1.7)))
        latency_s = 0.45 if overloaded else 0.004 * (1 + 0.4 * math.sin(t * 0.9) ** 2)
        cores = round(ok * 0.0027, 4) if t > -2 else None
        points.append(
            Point(t, request_rate, ok, 0, latency_s * 0.7, latency_s, latency_s * 1.6, desired, max(desired, ready),
                  ready, cores, None if cores is None else round(cores / ready * 1.15, 4))
        )  # fmt: skip
    return Load(
        name="autoscaling",
        title="A service scales up under CPU load and down after it",
        variant="reference",
        controls=["ELA-01", "ELA-02"],
        target="evenkeel-load-4f1c2a/subject",
        driver="lab",
        verdict=Verdict.PASS,
        reason="3 of 3 within their limits",
        started="2026-01-31T09:40:00.000Z",
        time_origin="2026-01-31T09:40:12.000Z",
        finished="2026-01-31T09:42:40.000Z",
        events=[
            LoadEvent(t_s=0, kind="load", what="80 requests a second instead of 8"),
            LoadEvent(t_s=12.1, kind="detected", what="the autoscaler asked for more pods"),
            LoadEvent(t_s=14.3, kind="acted", what="a new pod was Ready"),
            LoadEvent(t_s=19.2, kind="recovered", what="all 6 pods were Ready"),
            LoadEvent(t_s=20.0, kind="recovered", what="p95 was within 500 ms again"),
            LoadEvent(t_s=79.0, kind="recovered", what="it was back at 2 pods"),
        ],
        metrics=[
            _metric("ELA-01", "decision", "the autoscaler asked for more pods after 12.1 s", 12.1, 35),
            _metric("ELA-01", "error-ratio", "0 of 5,241 requests failed while it scaled up", 0.0, 0.0, unit=""),
            _metric("ELA-02", "shrunk", "it was back at 2 pods after 19.0 s", 19.0, 60),
        ],
        series=[
            Series(
                name="subject",
                traffic=Traffic(user="cpu", shape="step", host="http://127.0.0.1:18081", peak=80, base=8),
                generator=Generator(
                    seconds=143, saturated_s=1, cpu=0.21, lag_s=0.31, intended_rps=38.2, achieved_rps=36.9
                ),
                latency_target_s=0.5,
                points=points,
            )
        ],
    )


def isolation_load() -> Load:
    """Return a failing result: requests to one service fail while the other service is rolled out."""
    series = [_steady_series("subject", 80.0, 0.003, 0), _steady_series("neighbour", 30.0, 0.002, 3)]
    return Load(
        name="apart",
        title="Scaling and updating one service leaves its neighbour alone",
        variant="one-version",
        controls=["ELA-11"],
        verdict=Verdict.FAIL,
        reason="12 of 1,200 requests at the neighbour failed (at most 0)",
        events=[
            LoadEvent(t_s=0, kind="load", what="80 and 30 requests a second"),
            LoadEvent(t_s=10, kind="acted", what="released"),
        ],
        metrics=[
            _metric("ELA-11", "neighbour-errors", "12 of 1,200 requests at the neighbour failed", 12, 0, unit=""),
            LoadMetric(
                control="ELA-11",
                name="back",
                what="never: it was back",
                budget=5,
                never_happened=True,
                verdict=Verdict.FAIL,
            ),
        ],
        series=series,
    )


def _steady_series(name: str, rate: float, latency: float, failures_per_s: int) -> Series:
    points = [
        Point(t, rate, round(rate) - failed, failed, latency, latency * 2, latency * 4, 2, 3 if failed else 2, 2,
              rate * 0.0004, rate * 0.0002)
        for t in range(-4, 36)
        for failed in [failures_per_s if 10 <= t < 14 else 0]
    ]  # fmt: skip
    errors = {"ConnectionRefusedError: [Errno 111] Connection refused": 12} if failures_per_s else {}
    return Series(
        name=name, traffic=Traffic(user="plain", shape="soak", peak=rate, base=rate), points=points, errors=errors
    )


def _metric(control: str, name: str, description: str, value: float, limit: float, unit: str = "s") -> LoadMetric:
    verdict = Verdict.PASS if value <= limit else Verdict.FAIL
    return LoadMetric(
        control=control, name=name, what=description, value=value, budget=limit, unit=unit, verdict=verdict
    )
