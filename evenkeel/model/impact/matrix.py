"""Builds the failure matrix: simulate every scenario, propagate along dependencies, and keep each worst case.

A backend is the set of pods behind a service, and becomes a row. A column holds the simulated results of one scenario.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache, partial

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import STANDARD_TIER, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.storage import PersistentVolume
from evenkeel.kube.ownership import Ownership
from evenkeel.kube.snapshot import gc_pause
from evenkeel.kube.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.kube.snapshot.views.cluster_dns import ClusterDNS
from evenkeel.kube.snapshot.views.control_plane import NAMESPACE
from evenkeel.kube.snapshot.views.services import run_time_labels
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.dependencies.detections import Gap, gap_sentences
from evenkeel.model.dependencies.inventory import is_exposed
from evenkeel.model.impact import adjustments, control_plane, dns, overload
from evenkeel.model.impact.cells import CellBuilder
from evenkeel.model.impact.columns import Column, Columns
from evenkeel.model.impact.down_now import CurrentState
from evenkeel.model.impact.estimate import Estimate
from evenkeel.model.impact.outage_limit import ServiceNames
from evenkeel.model.impact.propagation import ServiceGraph
from evenkeel.model.impact.single_node import blame_single_node
from evenkeel.model.reachability.entries import serves_only_metrics
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.builders import roles
from evenkeel.model.simulation.builders.custom_resources import is_placeholder, stands_for_resource
from evenkeel.model.simulation.builders.inferred_workloads import NO_SERVICES
from evenkeel.model.simulation.builders.model import Model, build_model
from evenkeel.model.simulation.builders.synthetic import desired_replicas
from evenkeel.model.simulation.model import Backend, Cluster
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.timings import NODE_DELETION_S, NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades import pools

NO_READY_POD = "no pod is Ready"
Estimator = Callable[[Scenario], Estimate]
"""Estimates the impact of a scenario on a part of the control plane. It may raise `NotApplicable` or `Unreadable`."""


def estimate_matrix(snapshot: Snapshot, profile: Profile, preferred: str = "") -> Matrix:
    """Return the impact of each scenario on each service.

    Input that cannot be read raises no error: it makes cells unknown, or gives an empty matrix with a reason. Services
    with the same pods share a row, which is named after `preferred` (NAMESPACE/NAME) if that is one of them.
    """
    with gc_pause.paused():
        try:
            model = build_model(snapshot, profile)
        except Unreadable as error:
            return Matrix(reason=error.reason.text, reason_code=error.reason.code)
        graph = service_graph(model, preferred)
        simulations = Columns(model, profile, graph)
        columns = {scenario: column for scenario in Scenario if (column := simulations.compute(scenario))}
        rows = RowBuilder(model, profile, graph, columns).rows(
            [backend for backend in model.cluster.backends if has_row(backend, profile)],
            api=partial(control_plane.estimate_api, snapshot=model.snapshot, profile=profile),
            controllers=partial(control_plane.estimate_controllers, snapshot=model.snapshot, profile=profile),
        )
    assumed = [
        *(overload.assumptions(model.cluster, model.snapshot) if rows else ()),
        *assumptions(model.cluster, model.snapshot),
        *(_upgrade_assumptions(model.cluster) if Scenario.UPGRADE in columns else ()),
        *model.dependencies.gaps,
        *(f"requests are assumed to get through where {reason}" for reason in model.paths.unread),
    ]
    if not rows:
        return Matrix(assumed_defaults=assumed, reason="there is no workload", reason_code=ReasonCode.NO_WORKLOAD)
    return Matrix(rows=rows, assumed_defaults=assumed)


def _upgrade_assumptions(cluster: Cluster) -> Iterator[str]:
    """Yield what the simulation of an upgrade assumes, what it leaves out, and which policy settings it ignores."""
    strategies = pools.strategies(cluster)
    yield from pools.assumptions(strategies)
    yield from (f"not simulated: {caveat.text}" for strategy in strategies for caveat in strategy.caveats)
    yield from (f"ignored in the policy: {problem}" for _, problem in pools.unused_settings(cluster))


def service_graph(model: Model, preferred: str = "") -> ServiceGraph:
    """Return the graph of dependencies between the model's backends. Each backend is named like its row.

    Each backend that is down even without a disruption gets an unknown estimate, which its callers inherit.
    """
    names = {backend.key: row_name(backend, preferred) for backend in model.cluster.backends}
    graph = ServiceGraph(model.cluster.links, names)
    for key, (reason, _) in CurrentState(model.paths, model.cluster).down.items():
        graph.down_now.setdefault(key, Estimate(Effect.UNKNOWN, reason=Reason(ReasonCode.DEPENDENCY_DOWN, reason)))
    return graph


def find_dns(model: Model, profile: Profile) -> Backend | None:
    """Return the backend of cluster DNS, or None if it is not visible."""
    with suppress(Unreadable):
        service = ClusterDNS(model.snapshot, profile).service
        for backend in model.cluster.backends:
            if backend.pods and any(candidate is service for candidate in backend.services):
                return backend
    return None


def _subject(backend: Backend, preferred: str = "") -> Service | Workload:
    """Return the object after which a backend is named."""
    if not backend.services:
        return backend.workloads[0]
    return next((service for service in backend.services if "/".join(service.key) == preferred), backend.services[0])


def row_name(backend: Backend, preferred: str = "") -> str:
    """Return the name of the backend's row: that of its first Service, or of its workload if it has none."""
    return name_as_row(_subject(backend, preferred))


def name_as_row(subject: Service | Workload) -> str:
    """Return `namespace/name` for a row of the matrix, or only the name if the manifest has no namespace."""
    return subject.name if subject.unplaced or not subject.namespace else f"{subject.namespace}/{subject.name}"


def has_row(backend: Backend, profile: Profile) -> bool:
    """Return whether the backend gets a row in the matrix: it must be in scope, and have or be meant to have pods.

    A Service whose workloads are scaled to zero gets a row too. A DaemonSet without a Service gets none, and neither
    does a prerequisite, which only stands in on kind for something like a cloud database.
    """
    if backend.is_prerequisite or not profile.in_scope(_subject(backend).namespace):
        return False
    if adjustments.is_scaled_from_zero(backend) or adjustments.is_stopped(backend):
        return True
    if not backend.services:
        return backend.workloads[0].replicated and backend.workloads[0].effective_replicas > 0
    if backend.selects_one_member and backend.pods:
        siblings = {other for pod in backend.pods[0].owner.pods for other in pod.backends if not other.subset_of}
        single_pod_services = sum(other.selects_one_member for other in siblings)
        has_common_service = single_pod_services < len(siblings)
        if single_pod_services > 1 and has_common_service:
            return False  # there is a Service for each pod, as with brokers, and only the common Service gets a row
    return bool(backend.pods) or any(map(desired_replicas, backend.workloads))


def assumptions(cluster: Cluster, snapshot: Snapshot, *, nodes_fail: bool = True) -> Iterator[str]:
    """Yield what the simulation takes for granted about settings that it could not read."""
    if snapshot.unread_namespaces:
        yield "other nodes have capacity for replacements: outages may be longer"
    if nodes_fail:
        yield from cluster.timings.assumptions
    pods = (pod for owner in cluster.owners for pod in owner.pods)
    if PersistentVolume in snapshot.unreadable and any(
        not claim.node_local for pod in pods for claim in pod.info.claims
    ):
        yield "volumes, which were not read, can be attached to another node: outages may be longer"
    if cluster.autoscaler is not None:
        yield f"{cluster.autoscaler.name} can get a new node in {NODE_PROVISIONING_S:g} s"
    if nodes_fail and any(map(cloud.is_cloud_instance, cluster.state.nodes.values())):
        yield f"the cloud deletes a failed node after {NODE_DELETION_S:g} s"
    by_owner = {owner.reference: controller_for(owner).assumption(owner) for owner in cluster.owners if owner.operator}
    yield from gap_sentences(Gap(assumption, name) for name, assumption in by_owner.items() if assumption)


class RowBuilder:
    """Builds the rows of the matrix from simulated columns. A prediction uses it too, with a single column."""

    def __init__(self, model: Model, profile: Profile, graph: ServiceGraph, columns: Mapping[Scenario, Column]) -> None:
        self._model = model
        self._snapshot = model.snapshot
        self._profile = profile
        self._graph = graph
        self._columns = columns
        self._now = CurrentState(model.paths, model.cluster)
        self._ownership = Ownership(model.snapshot, profile.owner_label)
        teams = ((owner.reference, self._owner(owner.workload or owner.resource)) for owner in model.cluster.owners)
        owners = {reference: team for reference, team in teams if team}
        self._cells = cache(lambda tier: CellBuilder(model.snapshot, profile, tier, owners))

    def rows(self, backends: Iterable[Backend], *, api: Estimator, controllers: Estimator) -> list[Row]:
        """Return the rows of the backends, and for a cluster also those of the API, the controllers and DNS."""
        shared_rows = list(self._shared_rows(api, controllers)) if self._snapshot.live else []
        dns_out = dns.outage_scenarios(shared_rows)
        ordered = sorted(
            backends,
            key=lambda backend: (not backend.services, _subject(backend).namespace, self._graph.name(backend.key)),
        )
        rows = [self._now.apply(self._service_row(backend, dns_out), backend) for backend in ordered]
        rows = self._with_services_for_roles(self._with_services_without_pods(rows))
        return blame_single_node([*rows, *shared_rows], self._snapshot, self._model.cluster)

    def _service_row(self, backend: Backend, dns_out: frozenset[Scenario]) -> Row:
        """Return the backend's row. `dns_out` has the scenarios in which cluster DNS may be down.

        A backend without a Ready pod is down and is not simulated, unless it is idle, which means that KEDA starts its
        pods on demand.
        """
        tier, kind, system = ServiceNames.of(backend).classify(self._profile)
        objective = system or kind  # the key of its limits under `budgets` in the policy
        is_idle = adjustments.is_idle(backend)
        cells = self._simulated_cells(backend, objective, tier) if backend.serving or is_idle else []
        cells = self._with_doubts(adjustments.adjust(cells, backend, self._snapshot), backend, objective, tier)
        return Row(
            name=self._graph.name(backend.key),
            backend_summary="scaled from zero" if is_idle else self._summary(backend),
            workloads=[workload.reference for workload in backend.workloads],
            shares_workload=_shares_workload(backend),
            tier=tier,
            owner=next(filter(None, map(self._owner, (*backend.services, *backend.workloads))), ""),
            probed_as="app" if backend.services else "",
            down_reason="" if backend.serving or is_idle else _why_no_pod_serves(backend),
            entry_point=any(service.reference in self._model.dependencies.entry_points for service in backend.services),
            depends_on=self._graph.dependencies(backend.key),
            cells=dns.mark_dns_dependent(cells, (pod.info.spec for pod in backend.pods), dns_out),
        )

    def _with_services_without_pods(self, rows: list[Row]) -> list[Row]:
        """Return the rows plus a row, marked as down, for each Service that selects no pod or does not exist.

        The new row replaces an existing row of the same name, which is usually the workload that the Service was meant
        for.
        """
        for service, problem in self._now.without_pods:
            if not self._profile.in_scope(service.namespace):
                continue
            name = row_name(Backend(service.reference, (), [service], ()))
            namesake = next((row for row in rows if row.name == name), None)
            workloads = namesake.workloads if namesake is not None else []
            has_client = is_exposed(service) or self._model.paths.requests.get(service.reference)
            # If the Service does not exist, the object at fault is the route that names it.
            exists = problem.subject is service
            may_be_unused = exists and not (has_client or namesake)
            down = Row(
                name=name,
                backend_summary="no pods",
                workloads=workloads,
                tier=self._profile.tier_of(
                    ["/".join(service.key)], [reference.partition(" ")[2] for reference in workloads]
                ),
                owner=self._owner(service) or (namesake.owner if namesake is not None else ""),
                down_reason=problem.summary + ("; no client is known, so it may be unused" if may_be_unused else ""),
                down_cause=problem.cause,
                entry_point=not exists or service.reference in self._model.dependencies.entry_points,
            )
            rows = [down, *(row for row in rows if row is not namesake)]
        return rows

    def _with_services_for_roles(self, rows: list[Row]) -> list[Row]:
        """Return the rows plus a row of unknown cells for each Service that selects by a label set at run time.

        Software such as Patroni labels its pods with their role, which manifests can't show. If a row with the
        Service's name exists already, its `ok` cells become unknown instead.
        """
        if self._snapshot.live:
            return rows
        served = {service.reference for backend in self._model.cluster.backends for service in backend.services}
        for service in self._snapshot.list_objects(Service):
            if service.reference in served or serves_only_metrics(service):
                continue
            # For each workload that the Service may be meant for, these are the selected labels that its pods lack.
            missing_labels = {
                workload.reference: missing for workload, missing in run_time_labels(self._snapshot, service).items()
            }
            workload_row = next((row for row in rows if row.cells and missing_labels.keys() & set(row.workloads)), None)
            if workload_row is None:
                continue
            workload = next(reference for reference in workload_row.workloads if reference in missing_labels)
            label_names = ", ".join(missing_labels[workload])
            reason = Reason(
                ReasonCode.NOT_MODELLED,
                f"{service.reference} selects by the label {label_names}, which the pods of {workload} "
                "can get only at run time (audit the cluster, or correct the selector)",
            )
            tier = self._profile.tier_of(["/".join(service.key)], [workload.partition(" ")[2]])
            unknown_cells = {
                cell.scenario: self._cells(tier).unknown(cell.scenario, "app", reason) for cell in workload_row.cells
            }
            name = row_name(Backend(service.reference, (), [service], ()))
            if namesake := next((row for row in rows if row.name == name), None):
                cells = [
                    unknown_cells.get(cell.scenario, cell) if cell.effect is Effect.OK else cell
                    for cell in namesake.cells
                ]
                rows = [replace(row, cells=cells) if row is namesake else row for row in rows]
                continue
            owner = self._owner(service) or workload_row.owner
            added = Row(
                name=name, backend_summary="pods unknown", tier=tier, owner=owner, cells=[*unknown_cells.values()]
            )
            rows = [*rows, added]
        return rows

    def _owner(self, subject: object) -> str:
        return self._ownership.of(subject)

    def _summary(self, backend: Backend) -> str:
        """Return a short description of the backend's pods for its row, such as "3 pods" or "0 of 2 pods"."""
        if any(map(is_placeholder, backend.workloads)):
            return "by an operator"
        desired = sum(map(desired_replicas, backend.workloads))
        if any(
            len(backend.pods) < workload.replicas and stands_for_resource(workload) for workload in backend.workloads
        ):
            desired = len(backend.pods)  # the Service selects the pods with one role
        if not backend.serving:
            return f"0 of {desired or len(backend.pods)} pods"
        count = _format_pod_count(backend.serving if self._snapshot.live else max(desired, backend.serving))
        # A dump without any Services does not show whether this backend has one, so don't say "no Service".
        if not backend.services and NO_SERVICES in self._snapshot.problems:
            return count
        if not backend.services:
            return count + ", no Service"
        # An arbiter is a separate workload that votes in a data store's elections, but holds no data.
        arbiters = self._snapshot.derive(roles.find_arbiters).items()
        voters = sum(arbiter.effective_replicas for arbiter, data_store in arbiters if data_store in backend.workloads)
        return count + (f", {voters} more without data" if voters else "")

    def _simulated_cells(self, backend: Backend, objective: str, tier: str = STANDARD_TIER) -> list[Cell]:
        """Return the backend's cell in each column, leaving out the scenarios that don't apply to the backend."""
        namespace = _subject(backend).namespace
        cells = []
        for scenario, column in self._columns.items():
            if column.unknown:
                cells.append(self._cells(tier).unknown(scenario, objective, column.unknown))
                continue
            if scenario is Scenario.SPOT and not self._snapshot.live and backend.key not in column.candidates:
                continue  # manifests don't show whether these pods end up on spot nodes too
            if scenario is Scenario.ROLLOUT and _has_no_rollout(backend) and not column.candidates.get(backend.key):
                continue
            by_target = column.by_target and column.by_target.get(backend.key)
            cells.append(
                self._cells(tier).worst_of(
                    scenario, objective, namespace, column.candidates.get(backend.key, ()), by_target or None
                )
            )
        return cells

    def _with_doubts(
        self, cells: list[Cell], backend: Backend, objective: str, tier: str = STANDARD_TIER
    ) -> list[Cell]:
        """Return the cells combined with the columns' `doubts`, the outages that depend on behavior no manifest shows.

        This step comes after the adjustments, so that a short possible outage never hides that a cell is unknown.
        """
        doubted = []
        for cell in cells:
            column = self._columns[cell.scenario]
            doubt = column.doubts.get(backend.key)
            by_target = column.doubts_by_target.get(backend.key, {})
            doubted.append(self._cells(tier).with_doubt(cell, objective, doubt, by_target) if doubt else cell)
        return doubted

    def _shared_rows(self, api: Estimator, controllers: Estimator) -> Iterator[Row]:
        """Yield the rows of the components that all services depend on: the API, the controllers and DNS."""
        if self._snapshot.namespace:
            for name in ("API", "DNS"):
                cells = self._estimated_cells(_outside_namespace, name)
                yield Row(name=name, backend_summary="not read", shared=True, cells=cells)
            return
        for name, description, estimate, probed_as in (
            ("API", "changes", api, "api-write"),
            ("Controllers", "replace lost pods", controllers, ""),
        ):
            if cells := self._estimated_cells(estimate, probed_as or "takeover"):
                yield Row(name=name, backend_summary=description, shared=True, probed_as=probed_as, cells=cells)
        if backend := find_dns(self._model, self._profile):
            yield self._dns_row(backend)

    def _dns_row(self, backend: Backend) -> Row:
        return Row(
            name="DNS",
            backend_summary=self._summary(backend),
            shared=True,
            probed_as="dns",
            down_reason="" if backend.serving else NO_READY_POD,
            cells=self._with_doubts(self._simulated_cells(backend, "dns"), backend, "dns") if backend.serving else [],
        )

    def _estimated_cells(self, estimate: Estimator, objective: str) -> list[Cell]:
        """Return a cell for each scenario that applies to a part of the control plane, as `estimate` judges it."""
        cells = []
        for scenario in Scenario:
            try:
                cells.append(self._cells(STANDARD_TIER).worst_of(scenario, objective, NAMESPACE, [estimate(scenario)]))
            except NotApplicable:
                continue
            except Unreadable as error:
                cells.append(self._cells(STANDARD_TIER).unknown(scenario, objective, error.reason))
        return cells


def _why_no_pod_serves(backend: Backend) -> str:
    return "it is scaled to zero" if adjustments.is_stopped(backend) else NO_READY_POD


def _shares_workload(backend: Backend) -> bool:
    """Return whether an operator also puts other Services in front of the backend's workload, such as one per role."""
    owners = {pod.owner for pod in backend.pods if pod.owner.workload and stands_for_resource(pod.owner.workload)}
    return any(other is not backend for owner in owners for pod in owner.pods for other in pod.backends)


def _has_no_rollout(backend: Backend) -> bool:
    """Return whether all pods belong to bare ReplicaSets or ReplicationControllers, which never update their pods."""
    owners = {pod.owner for pod in backend.pods}
    return bool(owners) and all(
        owner.kind in ("ReplicaSet", "ReplicationController") and owner.operator is None and not owner.inferred
        for owner in owners
    )


def _outside_namespace(scenario: Scenario) -> Estimate:
    """Stand in for the estimator of the API or DNS when only one namespace was read. It always raises."""
    if scenario in (Scenario.BALANCER, Scenario.SPOT):
        raise NotApplicable("this scenario is not known to apply to a service in the namespace")
    raise Unreadable(NEEDS_CLUSTER, ReasonCode.NEEDS_CLUSTER)


def _format_pod_count(count: int) -> str:
    return "1 pod" if count == 1 else f"{count} pods"
