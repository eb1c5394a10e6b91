"""Collects what the clients of each service see: its own outage, or one that it inherits from a dependency."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario, Severity
from evenkeel.base.result.prediction import ServiceImpact
from evenkeel.kube.snapshot.snapshot import NotApplicable
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, ETCD
from evenkeel.model.impact.causes import common, replacement
from evenkeel.model.impact.columns import Columns
from evenkeel.model.impact.control_plane import ETCD_LEADER_ELECTION_S, estimate_api, estimate_controllers
from evenkeel.model.impact.estimate import NO_IMPACT, Estimate, full_outage, needs_intervention
from evenkeel.model.impact.matrix import Estimator, RowBuilder, find_dns, has_row, row_name, service_graph
from evenkeel.model.simulation.builders.model import Model
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.node_lifecycle import unavailable_component
from evenkeel.model.simulation.simulate import Disruption


def predict_rows(
    model: Model, profile: Profile, scenario: Scenario, disruptions: Sequence[Disruption], nodes: Collection[str]
) -> list[Row]:
    """Return the rows of the failure matrix with one cell: the worst impact of these disruptions of `nodes`.

    Affected backends that the matrix leaves out get a row too.
    """
    cluster = model.cluster
    graph = service_graph(model)
    column = Columns(model, profile, graph).of_disruptions(disruptions, scenario)
    dns = find_dns(model, profile)
    affected = (backend for backend in cluster.backends if backend.key in column.candidates and backend is not dns)
    also_shown = {
        backend for backend in affected if backend.serving and (backend.services or backend.workloads[0].replicated)
    }
    api, controllers = _control_plane_estimators(model, profile, scenario, nodes)
    return RowBuilder(model, profile, graph, {scenario: column}).rows(
        [backend for backend in cluster.backends if backend in also_shown or has_row(backend, profile)],
        api=partial(_only_in, scenario, api),
        controllers=partial(_only_in, scenario, controllers),
    )


def _only_in(simulated: Scenario, estimate: Estimator, scenario: Scenario) -> Estimate:
    """Return the estimate for `scenario` if it is the simulated one, and otherwise raise `NotApplicable`."""
    if scenario is not simulated:
        raise NotApplicable("another scenario is simulated")
    return estimate(scenario)


def _control_plane_estimators(
    model: Model, profile: Profile, scenario: Scenario, nodes: Collection[str]
) -> tuple[Estimator, Estimator]:
    """Return the estimators for the API and for the controllers when `nodes` are disrupted.

    An upgrade that includes control-plane nodes is estimated as in the matrix. Otherwise the result depends on which
    control-plane components run on the failed nodes.
    """
    if scenario is Scenario.UPGRADE and any(model.cluster.state.nodes[name].node.control_plane for name in nodes):
        return (
            partial(estimate_api, snapshot=model.snapshot, profile=profile),
            partial(estimate_controllers, snapshot=model.snapshot, profile=profile),
        )
    failed = () if scenario.traits.maintenance else nodes  # a drain does not evict static pods
    api, controllers = _control_plane_estimates(model.cluster, failed)
    return lambda _: api, lambda _: controllers


def _control_plane_estimates(cluster: Cluster, failed_nodes: Collection[str]) -> tuple[Estimate, Estimate]:
    """Return the impact of the nodes' failure on writes to the API, and on the controllers."""
    component = unavailable_component(cluster, failed_nodes)
    lost = needs_intervention("", replacement.control_plane_down(component)) if component else NO_IMPACT
    if component in (ETCD, API_SERVER):
        return lost, lost
    if any(node in failed_nodes for node in cluster.control_plane.get(ETCD, ())):
        problem = "accepts no writes while it elects a leader, if the leader is lost"
        cause = common.cluster_cause(CauseCode.ETCD_LEADER_ELECTION, ETCD, problem)
        return replace(full_outage(ETCD_LEADER_ELECTION_S, "", cause), possible=True), lost
    return NO_IMPACT, lost


def service_impacts(rows: Iterable[Row], model: Model, profile: Profile) -> Iterator[ServiceImpact]:
    """Yield the impact on each affected service among the `rows` of `predict_rows`.

    A service outside the policy's scope is included, without a limit, unless only some of its requests fail, or
    only the state of a dependency is unknown.
    """
    in_scope = {row_name(backend) for backend in model.cluster.backends if has_row(backend, profile)}
    for row in rows:
        if row.shared and model.snapshot.namespace:
            continue  # the API and DNS were not read with a single namespace, which is reported as an unknown
        for cell in (cell for cell in row.cells if cell.effect is not Effect.OK):
            only_dependency_is_unknown = cell.effect is Effect.UNKNOWN and bool(cell.chain)
            if row.shared or row.name in in_scope:
                yield _impact(row.name, cell, shared=row.shared)
            elif cell.effect is not Effect.PART and not only_dependency_is_unknown:
                yield _impact(row.name, replace(cell, allowed_s=None), in_scope=False)


def importance(impact: ServiceImpact) -> tuple[bool, bool, bool, int, bool, Severity]:
    """Return a key that orders impacts for display, from the least to the most important."""
    severity = impact.cell.severity
    return impact.exceeds_limit, impact.shared, impact.in_scope, severity.rank, not impact.cell.chain, severity


def _impact(name: str, cell: Cell, *, shared: bool = False, in_scope: bool = True) -> ServiceImpact:
    cell = replace(cell, worst_case_target="")  # it would repeat the names of all the nodes for each service
    return ServiceImpact(name=name, cell=cell, exceeds_limit=cell.fails, shared=shared, in_scope=in_scope)
