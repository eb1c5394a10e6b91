"""Converts a recording for run.json: one point per second, in seconds since the load began."""

from __future__ import annotations

import math

import msgspec

from evenkeel.base.result.loads import Point, Series, Traffic
from evenkeel.chaos.load import generator
from evenkeel.chaos.load.recording import ServiceRecording
from evenkeel.chaos.load.seconds import TrafficStats


def to_series(track: ServiceRecording, origin: float) -> Series:
    return Series(
        name=track.name,
        traffic=None if track.traffic is None else msgspec.convert(track.traffic, Traffic, from_attributes=True),
        generator=generator.summarize(track.seconds),
        errors=track.stats_between().errors,
        points=_points(track, origin),
    )


def _points(track: ServiceRecording, origin: float) -> list[Point]:
    seconds = {stats.t: stats for stats in track.seconds}
    samples = {math.floor(sample.at): sample for sample in track.samples_between()}  # the last one of each second
    recorded_seconds = seconds.keys() | samples.keys()
    points = []
    for t in range(min(recorded_seconds, default=0), max(recorded_seconds, default=-1) + 1):
        second = seconds.get(t, TrafficStats(t=t))
        sample = samples.get(t)
        p50, p95, p99 = (_rounded(second.quantile(share)) for share in (0.5, 0.95, 0.99))
        busiest = max((pod.cpu for pod in sample.pods if pod.cpu is not None), default=None) if sample else None
        points.append(
            Point(
                round(t - origin, 2),
                round(second.planned_requests, 1),
                second.ok,
                second.failed,
                p50,
                p95,
                p99,
                sample.desired_replicas if sample else None,
                sample.total if sample else None,
                sample.ready if sample else None,
                _rounded(sample.cpu if sample else None),
                _rounded(busiest),
            )
        )
    return points


def _rounded(value: float | None) -> float | None:
    return None if value is None else round(value, 4)
