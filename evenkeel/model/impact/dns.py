"""Marks the `ok` cells that hold only if a service can do without cluster DNS."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.model.impact.columns import SCENARIOS

_CLUSTER_WIDE_SCENARIOS = frozenset(scenario for scenario, model in SCENARIOS.items() if model.cluster_wide)
"""Scenarios that are the same event for every row. A service's own pod failure or rollout leaves DNS alone."""


def outage_scenarios(shared_rows: Iterable[Row]) -> frozenset[Scenario]:
    """Return the scenarios in which cluster DNS may be down: all of them if it is down now."""
    row = next((row for row in shared_rows if row.probed_as == "dns"), None)
    if row is None:
        return frozenset()
    if row.down_reason:
        return frozenset(Scenario)
    return _CLUSTER_WIDE_SCENARIOS & {
        cell.scenario for cell in row.cells if cell.effect in (Effect.OUT, Effect.STUCK) and not cell.blocked
    }


def mark_dns_dependent(cells: list[Cell], pods: Iterable[PodSpec], scenarios: Collection[Scenario]) -> list[Cell]:
    """Return the cells, with `dns_out` set on those that are `ok` in one of `scenarios`, if a pod uses cluster DNS."""
    if not scenarios or not any(map(_may_use_cluster_dns, pods)):
        return cells
    return [
        replace(cell, dns_out=True) if cell.effect is Effect.OK and cell.scenario in scenarios else cell
        for cell in cells
    ]


def _may_use_cluster_dns(pod: PodSpec) -> bool:
    """Return whether the pod's DNS policy may send its queries to cluster DNS.

    The policy `None` counts, because its name servers are often cluster DNS or a cache of it.

    Source: Kubernetes documentation, "DNS for Services and Pods".
    """
    if pod.dns_policy in ("", "ClusterFirst"):
        return not pod.host_network
    return pod.dns_policy != "Default"
