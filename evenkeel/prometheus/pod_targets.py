"""Finds the `up` series of pods, whichever labels a scrape job gives them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from ipaddress import ip_address
from itertools import pairwise

import msgspec
from msgspec.structs import replace

from evenkeel.kube.objects.pod import Pod
from evenkeel.prometheus.series import Series, host_of, scrape_interval

LATE_SCRAPE_FACTOR = 1.5
_SYNONYMS = {"kubernetes_namespace": "namespace", "kubernetes_pod_name": "pod", "pod_name": "pod"}


class PodIdentity(msgspec.Struct, frozen=True):
    namespace: str
    name: str
    ip: str = ""
    on_host_network: bool = False  # other programs have the same address

    @classmethod
    def of(cls, pod: Pod) -> PodIdentity:
        return cls(pod.namespace, pod.name, pod.status.pod_ip, pod.status.pod_ip == pod.status.host_ip)

    def is_target(self, up: Series) -> bool:
        """Return whether a series `with_usual_labels` is of this pod, and not of an earlier one with its name."""
        host = host_of(up.labels.get("instance", ""))
        if up.labels.get("namespace", self.namespace) != self.namespace:
            return False
        if "pod" in up.labels:
            return up.labels["pod"] == self.name and (host == self.ip or not _is_ip(host))
        return host == self.name or (bool(self.ip) and host == self.ip and not self.on_host_network)


def with_usual_labels(up: Iterable[Series]) -> list[Series]:
    """Return the series with the labels `namespace` and `pod`, where they have these under other names."""

    def usual(labels: Mapping[str, str]) -> dict[str, str]:
        return {**{_SYNONYMS[name]: value for name, value in labels.items() if name in _SYNONYMS}, **labels}

    return [replace(series, labels=usual(series.labels)) for series in up]


def interval_of(up: Sequence[Series]) -> float | None:
    """Return the seconds between scrapes. Unlike `scrape_interval`, this does with two samples of a short-lived pod."""
    return scrape_interval(up) or min((b - a for series in up for a, b in pairwise(series.times)), default=None)


def count_up(pods: Iterable[Sequence[Series]], interval_s: float, begin: float, end: float) -> Series:
    """Return how many pods were up, every `interval_s` from `begin` to `end`. `pods` has the `up` series of each."""
    scrapes = [[at for series in pod for at in series.times_up(begin)] for pod in pods]
    times = [end - interval_s * back for back in range(int((end - begin) / interval_s), -1, -1)]
    window_s = LATE_SCRAPE_FACTOR * interval_s
    counts = [float(sum(any(t - window_s < at <= t for at in pod) for pod in scrapes)) for t in times]
    return Series(labels={}, times=times, values=counts)


def _is_ip(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True
