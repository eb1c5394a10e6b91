"""Resolves the edges of the dependency graph to the backends and owners of a simulated cluster.

A backend is the set of pods behind the same Services. A subset is an extra backend with only those pods that some
caller uses. An owner is the top-level object that manages some pods.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.base.profile import Profile
from evenkeel.base.result.dependencies import Labels
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.services import POD_NAME_LABEL, Services
from evenkeel.model.dependencies.graph import DependencyGraph, Edge
from evenkeel.model.reachability.locality import preference_of
from evenkeel.model.simulation.builders.member_links import link_members
from evenkeel.model.simulation.model import Backend, Link, Owner, SimulatedPod


def link_backends(
    snapshot: Snapshot, profile: Profile, graph: DependencyGraph, backends: Sequence[Backend], owners: Sequence[Owner]
) -> list[Link]:
    """Return the dependencies between backends, and record them in `Backend.needs` and `Owner.starts_after`.

    A target that is only some pods of a backend, or that has no pods, becomes a backend that is not in `backends`.

    Each edge of the graph says that one workload or Service depends on another, and becomes a link between their
    backends. `Backend.needs` gets only the dependencies without which requests inside the cluster may fail, and whose
    target has Ready pods now. Its value is True if the dependency is known to be hard. `Owner.starts_after` gets the
    backends that a new pod waits for.
    """
    by_reference = _by_reference(backends)
    targets = _Targets(Services(snapshot, profile), by_reference)
    resolved = [(edge, targets.of(edge)) for edge in graph.edges]
    resolved += [(edge, [Backend(edge.target, (), (), (), unknown=edge.evidence)]) for edge in graph.unresolved]
    subsets = _by_reference(list(targets.subsets.values()))
    owners_by_reference = {owner.reference: owner for owner in owners}
    links: list[Link] = []
    for edge, needed in resolved:
        if edge.at_start and (owner := owners_by_reference.get(edge.source)):
            owner.starts_after += tuple(backend for backend in needed if backend.pods)
        for source in (*by_reference.get(edge.source, ()), *subsets.get(edge.source, ())):
            links += (Link(source, target, edge) for target in needed if not _is_same_service(source, target))
    links += link_members(snapshot, owners)
    for source, target, edge in links:
        if edge.strength is not Strength.SOFT and not edge.external_only and target.serving:
            source.needs[target] = source.needs.get(target, False) or edge.strength is Strength.HARD
            # If a Service prefers endpoints near the caller, it matters where the caller's pods run.
            if snapshot.live and any(map(preference_of, target.services)):
                target.near_callers = list(dict.fromkeys([*target.near_callers, *source.pods]))
    return links


def _is_same_service(source: Backend, target: Backend) -> bool:
    """Return whether `source` is `target`, or is a subset of it, or both are subsets of the same backend.

    These get no link. The reverse does, because a Service can need a subset of its own pods.
    """
    return source is target or source.subset_of is (target.subset_of or target)


def _by_reference(backends: Sequence[Backend]) -> dict[str, list[Backend]]:
    by_reference: dict[str, list[Backend]] = defaultdict(list)
    for backend in backends:
        references = {service.reference for service in backend.services}
        references |= {workload.reference for workload in backend.workloads}
        for pod in backend.pods:
            if pod.owner.workload is None:
                references |= {pod.owner.reference, f"Pod {pod.qualified_name}"}
        for reference in references:
            by_reference[reference].append(backend)
    return by_reference


class _Targets:
    """Finds the backends that edges lead to, and creates each subset once."""

    def __init__(self, services: Services, by_reference: dict[str, list[Backend]]) -> None:
        self._services = services
        self._by_reference = by_reference
        self.subsets: dict[tuple[Backend, str], Backend] = {}

    def of(self, edge: Edge) -> list[Backend]:
        """Return the backends that the source of the edge needs.

        A caller of a DaemonSet needs the pod on its own node, and a caller of a StatefulSet needs any member. With
        `target_labels`, it needs only the pods with those labels. Stand-ins for external systems (prerequisites) are
        left out.
        """
        backends = self._by_reference.get(edge.target)
        if not backends:
            return list(self._without_pods(edge))
        if all(backend.is_prerequisite for backend in backends):
            return []
        if edge.target.startswith("DaemonSet ") and not edge.external_only:
            return [self._of_workload(backends[0], edge.target, "on the same node", per_node=True)]
        # Leave out the Services for single pods, because each of them fails more often than the StatefulSet does.
        if edge.target.startswith("StatefulSet "):
            common = [backend for backend in backends if not backend.selects_one_member]
            backends = common or [self._of_workload(backends[0], edge.target, "any member", per_node=False)]
        if not edge.target_labels:
            return backends
        subsets = [self._subset(backend, edge.target_labels) for backend in backends]
        # A member that is still up fails too if its cluster has no leader.
        return list(dict.fromkeys([*subsets, *(backend for backend in backends if backend.election is not None)]))

    def _without_pods(self, edge: Edge) -> Iterator[Backend]:
        """Yield a backend that is marked as unknown if the edge leads to a Service whose selector matches nothing."""
        snapshot = self._services.snapshot
        kind, _, path = edge.target.partition(" ")
        namespace, _, name = path.partition("/")
        service = snapshot.get_object(Service, namespace, name) if kind == "Service" else None
        if service is None or not service.spec.selector:
            return
        if not self._services.pods(service) and (snapshot.live or not self._services.workloads(service)):
            yield Backend(edge.target, (), (), (), unknown="its selector matches no pod")

    def _of_workload(self, backend: Backend, reference: str, name: str, *, per_node: bool) -> Backend:
        """Return a backend with all pods of the workload that has this reference, and to which `backend` belongs."""
        owner = next((pod.owner for pod in backend.pods if pod.owner.reference == reference), None)
        if owner is None:
            return backend
        subset = self._with_pods(backend, name, owner.pods)
        subset.needs_pod_per_node = per_node
        return subset

    def _subset(self, whole: Backend, labels: Labels) -> Backend:
        pods = [pod for pod in whole.pods if _has_labels(pod, labels)]
        if len(pods) == len(whole.pods):
            return whole
        name = ", ".join(value if key == POD_NAME_LABEL else f"{key}={value}" for key, value in labels)
        return self._with_pods(whole, name, pods)

    def _with_pods(self, whole: Backend, name: str, pods: Sequence[SimulatedPod]) -> Backend:
        """Return the subset of `whole` with this name. On first use, create it and add it to its pods."""
        if (whole, name) in self.subsets:
            return self.subsets[whole, name]
        owned = {pod.owner.workload for pod in pods}
        subset = self.subsets[whole, name] = Backend(
            f"{whole.key} ({name})",
            pods,
            whole.services,
            [workload for workload in whole.workloads if workload in owned],
            serving=sum(pod.ready for pod in pods),
            selects_revision=whole.selects_revision,
            subset_of=whole,
            subset_name=name,
        )
        for pod in pods:
            pod.backends += (subset,)
        return subset


def _has_labels(pod: SimulatedPod, labels: Labels) -> bool:
    return all(value == (pod.name if key == POD_NAME_LABEL else pod.info.labels.get(key)) for key, value in labels)
