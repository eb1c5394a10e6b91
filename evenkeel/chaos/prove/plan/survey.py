"""Describes an application for the planner, from a snapshot of its cluster and the failure matrix."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from evenkeel.base.profile import Profile
from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Row, Strength
from evenkeel.chaos.context.application import DAEMON_SET, POD
from evenkeel.chaos.context.container_starts import failure_time_s
from evenkeel.chaos.prove.plan.model import (
    KUBERNETES_API,
    MAX_VICTIMS,
    WORKLOAD_KINDS,
    Application,
    Member,
    Service,
    ServiceCall,
)
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.quantities import quantity
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.eviction import NODE_FAILURE_TAINTS, eviction_delay_s
from evenkeel.kube.snapshot.views.references import references
from evenkeel.model.dependencies.workload_digest import digest_in
from evenkeel.model.impact.matrix import row_name
from evenkeel.model.impact.outage_limit import ServiceNames
from evenkeel.model.simulation.builders.backends import BATCH_KINDS
from evenkeel.model.simulation.builders.model import build_model
from evenkeel.model.simulation.controllers.revisions import REVISION_LABELS
from evenkeel.model.simulation.model import Backend

STARTS_PER_CPU = 1.5
MAX_STARTUP_S = 120.0  # a pod that was unready for a moment seems to have taken until then to start


def survey(snapshot: Snapshot, profile: Profile, rows: Sequence[Row], *namespaces: str) -> Application:
    """Return the services and nodes of the application. The calls between services are found by `find_calls`.

    Prerequisites, such as an operator that was installed for the application, are listed apart, and their nodes are
    left out.
    """
    cluster = build_model(snapshot, profile).cluster
    tested = [backend for backend in cluster.backends if not backend.is_prerequisite]
    rows = [*rows, *_daemon_rows(tested, namespaces, {row.name for row in rows})]
    backends = {name: backend for backend in cluster.backends if not backend.subset_of for name in _names(backend)}
    nodes = [] if cluster.unknown_nodes else list(cluster.state.nodes.values())
    nodes = [node for node in nodes if not node.node.is_for_prerequisites]
    # The smallest worker limits how many workloads may start at once, because their pods may all land on it. A sum
    # would also be wrong on kind, whose nodes share a machine and each report all of its CPUs.
    cpus = [
        quantity((node.node.status.allocatable or {}).get("cpu", 1)) for node in nodes if not node.node.control_plane
    ]
    return Application(
        max_starts=max(1, min(MAX_VICTIMS, round(STARTS_PER_CPU * min(cpus, default=1)))),
        services={
            row.name: _service(row, backends[row.name]) if row.name in backends else Service(row=row, replicas=0)
            for row in rows  # a Service that selects nothing has a row, but no backend
        },
        prerequisites={
            name: _service(Row(name=name, workloads=[workload.reference for workload in backend.workloads]), backend)
            for name, backend in backends.items()
            if backend.is_prerequisite and backend.services
        },
        zones={node.name: node.zone for node in nodes},
        control_planes=frozenset(node.name for node in nodes if node.node.control_plane),
        detection_s=cluster.timings.node_grace_period_s,
    )


def _daemon_rows(backends: Iterable[Backend], namespaces: Iterable[str], taken: Collection[str]) -> Iterator[Row]:
    prefixes = tuple(f"{DAEMON_SET} {name}/" for name in namespaces)
    for backend in (
        candidate
        for candidate in backends
        if candidate.pods and not candidate.services and row_name(candidate) not in taken
    ):
        if (reference := backend.workloads[0].reference).startswith(prefixes):
            yield Row(name=row_name(backend), workloads=[reference], probed_as="")


def _names(backend: Backend) -> list[str]:
    return ["/".join(service.key) for service in backend.services] or [row_name(backend)]


def _service(row: Row, backend: Backend) -> Service:
    ready = [pod for pod in backend.pods if pod.ready and pod.owner.kind not in (*BATCH_KINDS, POD)]
    tolerations = [pod.info.spec.tolerations for pod in ready]
    containers = [container for pod in ready for container in pod.info.spec.containers or ()]
    probes = [
        probe for container in containers for probe in (container.readiness_probe, container.liveness_probe) if probe
    ]
    # Pods on a synthetic node come from manifests, so admission has not yet added the default tolerations to them.
    admitted = not any(pod.node is not None and pod.node.synthetic for pod in ready)
    volumes = [volume for pod in ready for volume in pod.info.spec.volumes or ()]
    _, unreachable_taint = NODE_FAILURE_TAINTS
    return Service(
        row=row,
        aliases=frozenset(_names(backend)),
        headless=frozenset("/".join(service.key) for service in backend.services if service.headless),
        ports=max((len({port.target for port in service.spec.ports or ()}) for service in backend.services), default=0),
        nodes=frozenset(pod.node.name for pod in ready if pod.node is not None),
        replicas=len(ready),
        system=ServiceNames.of(backend).system,
        revision=_revision(backend),
        digest=next((digest_in(each.snapshot, each.namespace, each.spec) for each in backend.workloads), ""),
        labels=next((workload.labels for workload in backend.workloads), {}),
        reads_secrets=any(
            reference.kind is Secret for workload in backend.workloads for reference in references(workload)
        ),
        has_data_volume=any(pod.info.claims for pod in ready)
        or any(
            volume.persistent_volume_claim or volume.ephemeral or volume.empty_dir or volume.host_path
            for volume in volumes
        ),
        probes_s=frozenset(map(failure_time_s, probes)),
        start_s=max((min(pod.lifecycle.startup_s, MAX_STARTUP_S) + pod.owner.min_ready_s for pod in ready), default=0),
        stop_s=max((pod.lifecycle.terminates_after_s for pod in ready), default=0.0),
        eviction_s=max(
            (
                eviction_delay_s(pod_tolerations, unreachable_taint, admitted=admitted)
                for pod_tolerations in tolerations
            ),
            default=0,
        ),
        members=_members(backend) if len(row.workloads) > 1 else {},
    )


def _members(backend: Backend) -> dict[str, Member]:
    running = [workload for workload in backend.workloads if workload.pods or workload.effective_replicas]
    running.sort(key=lambda workload: (workload.kind not in WORKLOAD_KINDS, -workload.effective_replicas))
    return {
        workload.reference: Member(
            frozenset(pod.spec.node_name for pod in workload.pods if pod.ready),
            digest_in(workload.snapshot, workload.namespace, workload.spec),
            workload.labels,
        )
        for workload in running
    }


def _revision(backend: Backend) -> str:
    """Return a hash of the pod templates and the minimum replicas. Unlike `generation`, it survives a test rollout."""
    pods = [pod for workload in backend.workloads for pod in workload.pods]
    templates = sorted({pod.labels.get(label, "") for pod in pods for label in REVISION_LABELS})
    replicas = sorted((workload.reference, workload.effective_replicas) for workload in backend.workloads)
    return hashlib.sha256(repr((templates, replicas)).encode()).hexdigest()[:12]


def find_calls(
    services: Mapping[str, Service],
    *,
    written: Collection[Edge],
    known: Collection[Edge],
    measured: Collection[Edge],
) -> list[ServiceCall]:
    """Return the calls that `services` make, sorted by caller and dependency.

    An edge says that one Kubernetes object depends on another, or on an external address. All edges between the same
    two services become one call. `written` has the edges from manifests and declarations, and `known` has those from
    all sources, including observation. `measured` has the edges whose strength (hard or soft) a fault has shown, and
    whose caller has not changed since.
    """
    names = {f"Service {alias}": name for name, service in services.items() for alias in service.aliases}
    names |= {workload: name for name, service in services.items() for workload in service.row.workloads}
    # Each `key` below is a pair (caller, dependency). If a call is written as both soft and hard, hard wins.
    as_written = dict(_by_call(names, sorted(written, key=lambda edge: edge.strength is not Strength.SOFT)))
    strengths = {key: edge.strength for key, edge in _by_call(names, measured)}
    edges = list(_by_call(names, [*written, *known, *measured]))
    workloads = {workload for service in services.values() for workload in service.row.workloads}
    to_pods = {key for key, edge in edges if edge.target in workloads}
    # What a fault must block for each call: the Service or address that is called. For a call directly to pods, it is
    # the dependency's Service, or empty if there is none.
    fault_references = {key: f"Service {key[1]}" if services[key[1]].row.probed_as else "" for key in to_pods}
    fault_references |= {key: edge.target for key, edge in edges if edge.target not in workloads}
    # An `external_only` edge leads from a backend to the proxy in front of it. The call goes the other way.
    routes = {(names.get(edge.target), names.get(edge.source)) for edge in written if edge.external_only}

    def is_expected(caller: str, dependency: str) -> bool:
        if (caller, dependency) in routes or dependency == KUBERNETES_API:
            return True
        if edge := as_written.get((caller, dependency)):
            return edge.strength is not Strength.SOFT
        # The caller may get the dependency's address from a Secret or from the Kubernetes API.
        return services[caller].reads_secrets or (caller, KUBERNETES_API) in fault_references

    return [
        ServiceCall(
            *key,
            measured=key in strengths,
            soft=strengths.get(key) is Strength.SOFT,
            expected=is_expected(*key),
            reference=reference,
            to_pods=key in to_pods,
        )
        for key, reference in sorted(fault_references.items())
    ]


def _by_call(names: Mapping[str, str], edges: Iterable[Edge]) -> Iterator[tuple[tuple[str, str], Edge]]:
    """Yield each edge that is a call by one of the services, with the names of its caller and its dependency.

    The edge must lead to another service, to any Service, or to an address, which has no kind. An `external_only` edge
    leads from a backend to the proxy in front of it, and is no call.
    """
    for edge in edges:
        kind, _, called = edge.target.rpartition(" ")
        caller, dependency = names.get(edge.source), names.get(edge.target, called)
        is_known = kind in ("Service", "") or edge.target in names
        if caller and caller != dependency and is_known and not edge.external_only:
            yield (caller, dependency), edge
