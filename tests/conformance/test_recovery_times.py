"""A recovery counts only if Prometheus and the API both show the application's new pod."""

from __future__ import annotations

from math import inf
from types import SimpleNamespace

import pytest

from evenkeel.base.timing import clock
from fixtures.prometheus import PodSeries

pytestmark = pytest.mark.usefixtures("manual_clock")


def recovery_s(*, in_prometheus, in_api):
    """Each argument has the second from which a pod is Ready there, by its name. The limit is 10 s."""
    since = clock.now()

    def ready(times):
        return ["old", *(name for name, at in times.items() if clock.now() - since >= at)]

    labels = lambda: [{}, *({"pod": name} for name in ready(in_prometheus))]  # noqa: E731
    server = SimpleNamespace(instant=lambda _: [SimpleNamespace(labels=each) for each in labels()])
    application = SimpleNamespace(ready_pods=lambda: [SimpleNamespace(name=name) for name in ready(in_api)])
    return PodSeries("query", application, server, {"old"}).seconds_until_new(1, since=since, timeout_s=10)


def test_the_time_is_that_of_prometheus():
    assert recovery_s(in_prometheus={"new": 7}, in_api={"new": 3}) == pytest.approx(7, abs=0.5)


def test_a_pod_of_another_workload_or_cluster_is_no_recovery():
    assert recovery_s(in_prometheus={"namesake": 1, "new": 25}, in_api={"new": 25}) == inf


def test_a_prometheus_that_misses_the_recovery_measures_nothing():
    with pytest.raises(pytest.fail.Exception, match="Prometheus did not show them"):
        recovery_s(in_prometheus={}, in_api={"new": 3})
