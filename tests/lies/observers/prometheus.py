"""A Prometheus that says what a test wants, asked about a pod that was killed. Time passes where somebody sleeps."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel import profile as profiles
from evenkeel.chaos.corroboration import corroborate
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.result import Check, Corroboration
from evenkeel.kube.objects.cluster import Node
from evenkeel.prometheus.client import Clock
from evenkeel.prometheus.series import Series

INJECTED, HEALTHY, ASKED = 1000.0, 1010.0, 1014.0  # on the monotonic clock; the wall clock is one day ahead
DAY = 86400.0
UP, REPLICAS, REQUESTS, FAILED = (
    "up",
    "kube_deployment_status_replicas_ready",
    "haproxy_frontend_http_responses_total",
    "apiserver_request_total",
)


class Time:
    """Stands in for the module `time`."""

    def __init__(self) -> None:
        self.now, self.set_by = ASKED, 0.0

    def monotonic(self) -> float:
        return self.now

    def time(self) -> float:
        return self.now + DAY + self.set_by

    def sleep(self, seconds: float) -> None:
        self.now += seconds


def labels(metric: str) -> dict[str, str]:
    """Of the one series that each metric has."""
    return {UP: {"job": "kubelet", "node": "worker-1", "instance": "192.0.2.1:10250"}}.get(metric, {"code": "200"})


class Said:
    """Scrapes each second. `scraped(metric, at)` says whether it did, `at` on the monotonic clock."""

    def __init__(self, time: Time) -> None:
        self.address = "http://prometheus.test:9090"
        self.labels: Mapping[str, str] = labels(UP)
        self.scraped: Callable[[str, float], bool] = lambda metric, at: True
        self.ahead: Callable[[], float] = lambda: 0.0
        self._time = time

    def clock(self) -> Clock:
        return Clock(ahead_s=self.ahead(), error_s=0.001)

    def samples(self, selector: str, at: float, over_s: float) -> list[Series]:
        metric = re.split(r"\W", selector)[0]
        now = min(self._time.monotonic(), at - DAY)
        times = [float(t) for t in range(int(at - DAY - over_s), int(now) + 1) if self.scraped(metric, t)]
        if not times or metric not in (UP, REPLICAS):
            return []
        value = 1.0 if metric == UP else 4.0
        return [
            Series(
                labels=self.labels if metric == UP else labels(metric),
                times=[t + DAY for t in times],
                values=[value] * len(times),
            )
        ]

    def value(self, query: str, at: float) -> float | None:
        return 100.0 if "increase" in query or "count" in query else None


class Asked:
    """What becomes of an experiment that this Prometheus is asked about."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.time = Time()
        self.said = Said(self.time)
        monkeypatch.setattr(corroborate, "time", self.time)
        monkeypatch.setattr(corroborate, "prometheus_for", lambda *_: self.said)

    def corroborate(self) -> tuple[Corroboration, Check]:
        """And the check that is judged by it."""
        node = msgspec.convert({"metadata": {"name": "worker-1"}, "status": {"addresses": []}}, Node)
        run: Any = SimpleNamespace(
            settings=SimpleNamespace(prometheus_url=self.said.address),
            context=SimpleNamespace(cluster=None, nodes=lambda: [node], app_namespace="reference", app_name="web"),
            profile=profiles.load("lab"),
            clock=SimpleNamespace(wall=lambda monotonic: monotonic + DAY),
            injected=INJECTED,
            healthy=HEALTHY,
            steady_since=INJECTED - 5,
            probed_until=NEVER,
        )
        said, checks = corroborate.corroborate(cast("ExperimentRun", run), [])
        return said, next(check for check in checks if check.name == corroborate.NAME)

    def not_believed(self, why: str) -> None:
        """Nothing is concluded, and the reason is said."""
        said, check = self.corroborate()
        assert (check.verdict, check.judged, said.statements) == ("not-applicable", False, []), check.message
        assert "can't be relied on" in said.reason
        assert why in said.reason, said.reason
