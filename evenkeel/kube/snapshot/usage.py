"""The types that hold the CPU usage of workloads and the source from which it was read."""

from __future__ import annotations

from enum import StrEnum

from msgspec import Struct

WHOLE_POD = ""
"""Stands for the name of a container if only the sum of a pod's containers is known."""


class UsageSource(StrEnum):
    """Where usage was read, from the best source to the worst."""

    PROMETHEUS = "prometheus"
    METRICS_API = "metrics-api"
    AUTOSCALER = "autoscaler"


class Usage(Struct, frozen=True):
    """The CPU that all pods of a workload use together, in millicores by the name of the container."""

    workload: str  # `Kind namespace/name`
    source: UsageSource
    millicores: dict[str, float]

    @property
    def total(self) -> float:
        """The millicores of all containers."""
        return sum(self.millicores.values())


class RecordedUsage(Struct, frozen=True):
    """Usage that the objects of a snapshot do not show. `problem` says why Prometheus did not provide its part."""

    entries: list[Usage] = []
    problem: str = ""
