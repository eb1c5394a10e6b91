"""Collects what the clients of each service see: its own outage, or one that it inherits from a dependency."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.impact.causes import common, replacement
from evenkeel.impact.cells import CellBuilder
from evenkeel.impact.control_plane import ETCD_LEADER_ELECTION_S
from evenkeel.impact.estimate import Estimate, full_outage, needs_intervention
from evenkeel.impact.matrix import has_row, row_name
from evenkeel.impact.propagation import ServiceGraph
from evenkeel.profile import Profile
from evenkeel.result.matrix import Cell, Effect, Scenario, Severity
from evenkeel.result.prediction import ServiceImpact
from evenkeel.simulation.model import Backend, Cluster
from evenkeel.simulation.node_lifecycle import unavailable_component
from evenkeel.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.snapshot.views.cluster_dns import ClusterDNS
from evenkeel.snapshot.views.control_plane import API_SERVER, ETCD, NAMESPACE


def service_impacts(
    outages: Mapping[str, Estimate],
    scenario: Scenario,
    cluster: Cluster,
    snapshot: Snapshot,
    profile: Profile,
) -> Iterator[ServiceImpact]:
    """Yield the impact on each affected service, given the backends' own `outages` by their keys.

    A service outside the profile's scope is included, without a limit, unless only some of its requests fail, or
    only the state of a dependency is unknown.
    """
    names = {backend.key: row_name(backend) for backend in cluster.backends}
    graph = ServiceGraph(cluster.links, names)
    inherited = graph.propagate({**outages, **graph.down_now})
    cells = CellBuilder(snapshot, profile)
    dns = find_dns(cluster, snapshot, profile)
    for backend in cluster.backends:
        estimates = [outages[backend.key]] if backend.key in outages else []
        estimates += inherited.get(backend.key, ())
        if not estimates or not backend.serving:
            continue
        if backend is dns:
            yield _impact("DNS", cells.worst_of(scenario, "dns", NAMESPACE, estimates), shared=True)
            continue
        objective = backend.election.product.name if backend.election is not None else "app"
        cell = cells.worst_of(scenario, objective, backend.pods[0].info.namespace, estimates)
        if has_row(backend, profile):
            yield _impact(names[backend.key], cell)
        elif cell.effect is Effect.UNKNOWN and cell.chain:
            continue
        elif cell.effect is not Effect.PART and (backend.services or backend.workloads[0].replicated):
            yield _impact(names[backend.key], replace(cell, allowed_s=None), in_scope=False)


def find_dns(cluster: Cluster, snapshot: Snapshot, profile: Profile) -> Backend | None:
    """Return the backend of cluster DNS, or None if it is not visible."""
    with suppress(Unreadable):
        service = ClusterDNS(snapshot, profile).service
        return next((b for b in cluster.backends if b.pods and any(s is service for s in b.services)), None)
    return None


def control_plane_impacts(
    failed_nodes: Collection[str], scenario: Scenario, cluster: Cluster, cells: CellBuilder
) -> Iterator[ServiceImpact]:
    """Yield the impact of the nodes' failure on writes to the API and on the controllers, if there is one."""
    component = unavailable_component(cluster, failed_nodes)
    if component:
        lost = needs_intervention("", replacement.control_plane_down(component))
        if component in (ETCD, API_SERVER):
            yield _impact("API", cells.worst_of(scenario, "api-write", NAMESPACE, [lost]), shared=True)
        yield _impact("Controllers", cells.worst_of(scenario, "takeover", NAMESPACE, [lost]), shared=True)
    members = cluster.control_plane.get(ETCD, ())
    if component not in (ETCD, API_SERVER) and any(node in failed_nodes for node in members):
        cause = common.cluster_cause(ETCD, "accepts no writes while it elects a leader, if the leader is lost")
        election = replace(full_outage(ETCD_LEADER_ELECTION_S, "", cause), possible=True)
        yield _impact("API", cells.worst_of(scenario, "api-write", NAMESPACE, [election]), shared=True)


def importance(impact: ServiceImpact) -> tuple[bool, bool, bool, int, bool, Severity]:
    """Return a key that orders impacts for display, from the least to the most important."""
    severity = impact.cell.severity
    return impact.exceeds_limit, impact.shared, impact.in_scope, severity.rank, not impact.cell.chain, severity


def _impact(name: str, cell: Cell, *, shared: bool = False, in_scope: bool = True) -> ServiceImpact:
    cell = replace(cell, worst_case_target="")  # it would repeat the names of all the nodes for each service
    return ServiceImpact(name=name, cell=cell, exceeds_limit=cell.exceeds_limit, shared=shared, in_scope=in_scope)
