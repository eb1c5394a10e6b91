"""Shows which faults a cluster allows, by the checks that a run makes itself. This changes nothing."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

import msgspec
from msgspec.structs import replace

from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.probes import startup
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import SERVICE, Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import permissions
from evenkeel.chaos.experiment.allowance import Allowance
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import admission, consent, injection, selection
from evenkeel.chaos.faults import catalogue, node_failures
from evenkeel.chaos.faults.etcd.etcd import EtcdUnavailableError
from evenkeel.chaos.faults.fault import Fault, experiment_of
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.node_replacement import same_pool
from evenkeel.chaos.history.observer import Observer
from evenkeel.chaos.safety import blast_radius, lever, preflight
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Refusal
from evenkeel.kube.clusters.cluster import Capability, ClusterError
from evenkeel.kube.objects.cluster import Node

MAX_POOLS = 3  # whose power is checked, because a cloud may be able to stop the machines of only some
MAX_WORKERS = 3  # on which a fault is tried, because one may be full
MAX_LISTED = 2  # of the missing permissions or unhealthy objects


class Ability(msgspec.Struct, frozen=True, kw_only=True):
    """A capability or a fault. `unavailable_reason` gives the reason and the remedy if it is unavailable."""

    name: str
    title: str = ""
    unavailable_reason: str = msgspec.field(default="", name="why_not")
    reason_code: ReasonCode = ReasonCode.NONE
    targets: dict[str, str] = {}
    """For each of a fault's targets, why it is unavailable, or nothing. `unavailable_reason` is that of the default."""

    @property
    def possible(self) -> bool:
        return not self.unavailable_reason


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    cluster: str
    distribution: str
    profile: str  # the profile that matches the cluster
    node_access_method: str = msgspec.field(name="nodes_by")  # empty if there is none
    power_control_method: str = msgspec.field(name="power_by")
    capabilities: list[Ability]
    faults: list[Ability]
    namespace: str = ""  # the only one that was examined


def examine(settings: Settings, distribution: str) -> Diagnosis:
    """Examine the cluster for the applications of `settings`, or without any for all that a run could name.

    Raises:
        ClusterError: The cluster can't be read.
        ProfileError: The policy is invalid.
    """
    examination = _Examination(settings)
    cluster = examination.cluster
    node_access_method, power_control_method = ("", "") if cluster.confined_to else cluster.describe_node_access()
    return Diagnosis(
        cluster=cluster.name,
        distribution=distribution,
        profile=examination.profile.name,
        node_access_method=node_access_method,
        power_control_method=power_control_method,
        capabilities=list(map(examination.of_capability, Capability)),
        faults=list(map(examination.of_fault, catalogue.all_faults().values())),
        namespace=cluster.confined_to,
    )


class _Examination:
    """Asks the `Allowance`, and then takes the steps of a dry run; without an application, those that need none."""

    def __init__(self, settings: Settings) -> None:
        self.cluster = cluster = settings.open_cluster()
        cluster.dry_run = True
        self.profile = settings.load_profile()
        self._settings = settings
        self._allowance = Allowance(cluster, self.profile)
        rest = self._allowance.rest
        named = [application.resolve(rest, app) for app in settings.applications]
        is_hidden = not cluster.confined_to and preflight.is_control_plane_hidden(rest)
        self._context = ExperimentContext(cluster, rest, named, is_control_plane_hidden=is_hidden)

    def of_capability(self, capability: Capability) -> Ability:
        cluster = self.cluster
        if cluster.confined_to:
            return Ability(name=capability, unavailable_reason=NEEDS_CLUSTER, reason_code=ReasonCode.NEEDS_CLUSTER)
        reason = cluster.unsupported_reason(capability)
        if not reason and cluster.needs_shell([capability]):
            reason = str(self._allowance.node_access)
        if not reason and capability is Capability.NODE_POWER:
            reason = _describe(self._power_refusals)
        return Ability(name=capability.value, unavailable_reason=reason)

    def of_fault(self, fault: Fault) -> Ability:
        name = f"{fault.id} {catalogue.name_of(fault)}"
        if permissions.needs_cluster(self._context, fault):
            code = ReasonCode.NEEDS_CLUSTER
            return Ability(name=name, title=fault.title, unavailable_reason=NEEDS_CLUSTER, reason_code=code)
        targets = {variant: self._why_not(fault, variant) for variant in fault.variants}
        return Ability(name=name, title=fault.title, unavailable_reason=next(iter(targets.values())), targets=targets)

    def _why_not(self, fault: Fault, variant: str) -> str:
        routes = self.profile.inside_during(fault.id)
        context = replace(self._context, variant=variant, internal_routes=routes)
        # An application that is named by its Service needs the most rights. The empty namespace stands for all.
        any_application = [Application(SERVICE, self.cluster.confined_to, "")]
        experiment = replace(experiment_of(fault), variant=variant)
        run = ExperimentRun(experiment, fault, self._settings, context, self.profile, Observer(context))
        try:
            obstacles = self._allowance.obstacles(
                replace(context, applications=context.applications or any_application), fault
            )
            if obstacles.missing_rights and not obstacles.refusals:
                return _describe(obstacles.missing_rights)
            if obstacles:
                return str(obstacles).removeprefix(fault.id).lstrip(": ")
            lever.refuse_if_pulled(context.rest, self.cluster.confined_to)
            return _describe(self._refusals(run)) or (self._why_no_probe_pods if routes else "")
        except ClusterError as error:
            return str(error)

    def _refusals(self, run: ExperimentRun) -> list[Refusal]:
        """Raises `ClusterError`, also if the fault has no victim."""
        context, fault = run.context, run.fault
        if forbidden := injection.forbidden_namespaces(run, Victim("its", "victim")):
            return forbidden
        if not fault.hits_only_pods and (unhealthy := preflight.require_healthy(context.cluster_state())):
            return unhealthy
        if Capability.NODE_POWER in fault.requirements.capabilities and self._power_refusals:
            return self._power_refusals
        if fault.requirements.edges:
            return []
        if not context.applications:
            if any(right.namespace == APP_NAMESPACE for right in fault.requirements.permissions):
                return []
            if context.variant in fault.application_variants:
                return self._on_any_worker(run)
        try:
            victim = selection.select(context, fault)
        except EtcdUnavailableError:
            if self.cluster.uses_node_pods and Capability.NODE_EXEC in fault.requirements.capabilities:
                return []  # it asks etcd on a node, which only a real run may enter
            raise
        radius = consent.blast_radius(context, fault, victim, self.profile.disruption.disposable_data)
        return injection.refusals(run, victim, radius) or admission.refusals(run, victim)

    def _on_any_worker(self, run: ExperimentRun) -> list[Refusal]:
        """Return the refusals that a fault would get on whichever worker runs the application."""
        needs_spare = node_failures.require_spare_nodes in run.fault.disruption.safeguards
        is_checked = needs_spare and run.fault.id not in self.profile.disruption.beyond
        refusals: list[Refusal] = []
        for worker in self._workers[:MAX_WORKERS]:
            victim = Victim("Node", worker.name, nodes=(worker.name,), variant=run.context.variant)
            refusals = node_failures.require_spare_nodes(run.context, victim) if is_checked else []
            if not (refusals := refusals or admission.refusals(run, victim)):
                break
        return refusals

    @cached_property
    def _workers(self) -> list[Node]:
        ready = (node for node in self._context.nodes() if node.ready)
        return [node for node in ready if node.is_worker and not (node.is_virtual or node.is_for_prerequisites)]

    @cached_property
    def _power_refusals(self) -> list[Refusal]:
        of_pools: list[Node] = []
        for node in self._workers:
            if len(of_pools) < MAX_POOLS and not any(same_pool(node, other) for other in of_pools):
                of_pools.append(node)
        refusals: list[Refusal] = []
        for node in of_pools:
            if not (refusals := injection.power_refusals(self.cluster, [node.name])):
                break
        return refusals

    @cached_property
    def _why_no_probe_pods(self) -> str:
        context = replace(self._context, internal_routes=self.profile.inside or ("service",))
        try:
            if self.cluster.confined_to and not context.applications:  # they then imitate a pod of the application
                pods = [pod for pod in blast_radius.read_pods(context.rest, self.cluster.confined_to) if pod.ready]
                context.applications = [application.owner_of(context.rest, pod) for pod in pods[:1]]
            startup.dry_run(context, self.profile)
        except ClusterError as error:
            return str(error)
        return ""


def _describe(refusals: Sequence[Refusal]) -> str:
    """Describe the first refusal, together with the others that have the same remedy."""
    alike = [refusal for refusal in refusals if refusal.remedy == refusals[0].remedy]
    if len(alike) > MAX_LISTED:
        facts = [f"{refusal.object}: {refusal.observed}" for refusal in alike]
        return f"{join_truncated(facts, 1)}; {alike[0].remedy}"
    return preflight.describe(alike)
