"""Prepares an experiment: checks whether it may start, then starts the watchdog and takes the Lease."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.base.profile import Profile, ProfileError
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.checks import single_leader
from evenkeel.chaos.context.aim import NamedNode, NamedWorkloads, NamedZone
from evenkeel.chaos.context.application import (
    CONTROLLER_REVISION_KINDS,
    NAME_FORMATS,
    Application,
    exists,
    resolve,
)
from evenkeel.chaos.context.edges import NamedEdge
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import permissions
from evenkeel.chaos.experiment.allowance import Allowance
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import policy_match, selection, stop_conditions
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.fault_checks import SingleLeader, by_type
from evenkeel.chaos.faults.observers import pollers
from evenkeel.chaos.history.observer import Observer
from evenkeel.chaos.safety import lever, preflight, safety_session, turn, workers
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube import kubeconfig
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest, RestError

MIN_PROBE_RATE = 2  # requests a second; at a lower rate, the baseline would treat samples as stale
MAX_PROBE_RATE = 100
REFERENCE_APP_PATH = "/hostname"  # a page that the reference application serves, and none of its probes


class NotStartedError(Exception):
    """The experiment was refused or has no watchdog. No fault was injected."""


class UnhealthyError(NotStartedError):
    """Something in the fault's blast radius is unhealthy already."""


class MissingRightsError(NotStartedError):
    """The account lacks a permission, or the fault would leave the namespace that the run is confined to."""


def open_run(experiment: Experiment, settings: Settings, fault: Fault) -> ExperimentRun:
    """Look up the objects that the user has named. This only reads; `check` decides whether the fault may be injected.

    Raises `ClusterError`, `ProfileError`, or `ValueError` if `--app`, `--edge`, `--app-rate` or `on` is invalid.
    """
    selection.check_aim(experiment, fault, settings.on)
    if not MIN_PROBE_RATE <= settings.app_rate <= MAX_PROBE_RATE:
        raise ValueError(
            f"--app-rate {settings.app_rate:g}: choose {MIN_PROBE_RATE} to {MAX_PROBE_RATE} requests a second"
        )
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    rest = Rest.for_cluster(cluster)
    edges = _resolved_edges(rest, settings) if fault.requirements.edges else []
    on = settings.on
    if isinstance(on, NamedWorkloads):
        on = replace(on, applications=tuple(resolve(rest, app) for app in on.applications))
    context = ExperimentContext(
        cluster,
        rest,
        _applications(rest, settings, edges),
        edges=list(dict.fromkeys(edges)),
        variant=experiment.variant,
        on=on,
        internal_routes=profile.inside_during(fault.id),
        leader_selector=settings.leader,
        external_url=settings.app_url or application_url(cluster),
        only_pods=fault.hits_only_pods,
    )
    with suppress(RestError):  # preflight reports it
        context.is_control_plane_hidden = not cluster.confined_to and preflight.is_control_plane_hidden(rest)
    context.bystanders = _bystanders(context, fault)
    run = ExperimentRun(experiment, fault, settings, context, profile, Observer(context))
    run.aimed_at_control_plane = _is_aimed_at_control_plane(context, fault)
    return run


def _resolved_edges(rest: Rest, settings: Settings) -> list[NamedEdge]:
    """Return the edges of `--edge`. Each caller is just a workload, even if the user has named it by its Service."""
    return [replace(edge, caller=replace(resolve(rest, edge.caller), service="")) for edge in settings.named_edges]


def _bystanders(context: ExperimentContext, fault: Fault) -> Sequence[Application]:
    """Return the applications that are measured, but that the fault is known not to hit.

    That is known only for a built-in fault on pods that Evenkeel injects itself. A fault on a node, a user's own
    experiment file and a change that a test makes may hit any application.
    """
    has_known_victims = fault.hits_only_pods and fault.is_injected and catalogue.is_built_in(fault)
    if not has_known_victims:
        return ()
    victims = {str(edge.caller) for edge in context.edges} or {app_context.app for app_context in targeted(context)}
    return [app for app in context.applications if str(app) not in victims]


def _is_aimed_at_control_plane(context: ExperimentContext, fault: Fault) -> bool:
    """Return whether the fault acts on the machines of a named node or zone, and one of them is a control-plane node.

    A run that is confined to one namespace can't list nodes, so the result is then False.
    """
    acts_on_machines = bool(fault.requirements.capabilities)  # a power cut does, but a drain only uses the API
    if not isinstance(context.on, NamedNode | NamedZone) or not acts_on_machines or context.cluster.confined_to:
        return False
    named = context.on.nodes(context.cluster)
    return any(node.control_plane and node.name in named for node in context.nodes())


def _applications(rest: Rest, settings: Settings, edges: Sequence[NamedEdge]) -> list[Application]:
    """Return the applications of `--app`, followed by the other callers of `edges`.

    If there are edges, the default value of `--app` is ignored.
    """
    named = () if edges and settings.app == Settings().app else settings.applications
    applications = [resolve(rest, app) for app in named]
    workloads = {str(app) for app in applications}
    return [*applications, *dict.fromkeys(edge.caller for edge in edges if str(edge.caller) not in workloads)]


def check_settings(settings: Settings) -> None:
    """Raise `RefusedError` if every experiment with these settings would be refused. This only reads."""
    cluster = settings.open_cluster()
    refusals = not_permitted(settings, settings.load_profile(), cluster)
    refusals += _outside_namespace(settings.applications, cluster.confined_to)
    with suppress(RestError):  # each experiment's preflight reports missing permissions
        refusals += _missing_application(Rest.for_cluster(cluster), settings.applications[0])
    if refusals:
        raise preflight.RefusedError(refusals)


def require_permission(settings: Settings) -> None:
    """Raise `RefusedError` unless the user has permitted disruption of exactly this cluster."""
    if refusals := not_permitted(settings, settings.load_profile(), settings.open_cluster()):
        raise preflight.RefusedError(refusals)


def check(run: ExperimentRun) -> None:
    """Raise `NotStartedError` unless the fault may be injected now.

    Except in a dry run, this also rolls back what dead runs have left. If the fault does not apply to this cluster,
    `run.not_applicable` says why.
    """
    context = run.context
    cluster = context.cluster
    fault = run.fault
    if reason := beyond_namespace(context, fault):
        raise (MissingRightsError if permissions.needs_cluster(context, fault) else NotStartedError)(reason)
    try:
        obstacles = Allowance(cluster, run.profile).obstacles(context, fault)
        if obstacles.not_applicable:
            run.not_applicable = obstacles.not_applicable
            raise NotStartedError(run.not_applicable)
        refusals = [*not_permitted(run.settings, run.profile, cluster), *obstacles.refusals, *obstacles.rejected]
        refusals += _missing_application(context.rest, context.applications[0]) if context.applications else []
        if refusals or obstacles.missing_rights:
            message = str(preflight.RefusedError([*refusals, *obstacles.missing_rights]))
            raise NotStartedError(message) if refusals else MissingRightsError(message)
        _prepare_start(context)
        if fault.requirements.why_not_applicable is not None:
            run.not_applicable = fault.requirements.why_not_applicable(context)
        policy_match.require(run.settings, run.profile, {app.namespace for app in context.applications})
        if not run.not_applicable and not cluster.confined_to:
            refusals = preflight.wait_until_healthy(context.needed_state, run.experiment.preflight_timeout_s)
    except RestError as error:
        raise request_failed(run, error) from error
    except ProfileError as error:
        raise NotStartedError(f"refused: {error}") from error
    if refusals:
        raise UnhealthyError(str(preflight.RefusedError(refusals)))
    if run.not_applicable:
        raise NotStartedError(run.not_applicable)
    try:
        stop_conditions.require_clear(stop_conditions.on_prometheus(run))
    except preflight.RefusedError as error:
        raise NotStartedError(str(error)) from error


def _prepare_start(context: ExperimentContext) -> None:
    try:
        if context.cluster.dry_run:
            lever.refuse_if_pulled(context.rest, context.cluster.confined_to)
        else:
            safety_session.prepare_start(context.cluster)
    except RestError:
        raise
    except (ClusterError, LeaseBusyError) as error:
        raise NotStartedError(str(error)) from error


def wait_for_turn(settings: Settings, *, reserve: bool = False) -> None:
    """Call `turn.wait` before a run first reads the cluster, unless it lacks the user's permission."""
    cluster = settings.open_cluster()
    with suppress(RestError):
        if settings.allow_disruption and not not_permitted(settings, settings.load_profile(), cluster):
            turn.wait(cluster, reserve=reserve)


def request_failed(run: ExperimentRun, error: RestError) -> NotStartedError:
    narrower = error.status == 403 and run.fault.requirements.namespaced and not run.context.cluster.confined_to
    hint = f". With rights in one namespace only, add -n {run.context.app_namespace}" if narrower else ""
    return NotStartedError(f"{error}{hint}")


def beyond_namespace(context: ExperimentContext, fault: Fault) -> str:
    if permissions.needs_cluster(context, fault):
        confined = f"this run is confined to {context.cluster.confined_to}"
        return f"refused: {confined}, and {fault.id} {NEEDS_CLUSTER}; leave out --namespace"
    refusals = _outside_namespace(context.applications, context.cluster.confined_to)
    return str(preflight.RefusedError(refusals)) if refusals else ""


def _outside_namespace(applications: Sequence[Application], confined_to: str) -> list[preflight.Refusal]:
    return [
        preflight.Refusal(str(app), f"is outside namespace {confined_to}", f"give --app {confined_to}/NAME")
        for app in applications
        if confined_to not in ("", app.namespace)
    ]


def not_permitted(settings: Settings, profile: Profile, cluster: Cluster) -> list[preflight.Refusal]:
    """Return the refusals that apply if the user has not permitted disruption of exactly this cluster."""
    if cluster.context and len(kubeconfig.servers(cluster.kubeconfig, cluster.context)) > 1:
        observed = f"is ambiguous, because the files {cluster.kubeconfig} give it different servers"
        return [preflight.Refusal(f"context {cluster.context}", observed, "name one file with --kubeconfig")]
    named = settings.context_named_by_user or profile.may_disrupt(cluster.context or cluster.name)
    return preflight.require_confirmation(cluster.disposable, cluster.provider, cluster.context, named)


def _missing_application(rest: Rest, app: Application) -> list[preflight.Refusal]:
    if exists(rest, app):
        return []
    advice = f"name the application to probe with --app: {NAME_FORMATS}"
    for kind in CONTROLLER_REVISION_KINDS:
        with suppress(RestError):
            if exists(rest, replace(app, kind=kind)):
                advice = f"a {kind} has that name; to test it, write {kind.lower()}/{app.namespace}/{app.name}"
    return [preflight.Refusal(str(app), "does not exist", advice)]


def start_watchdog(run: ExperimentRun) -> None:
    """Start the watchdog, and acquire the run's Lease. Raises `NotStartedError`, also for an unhealthy cluster."""
    cluster = run.context.cluster
    try:
        if run.session is None:  # a nested block uses the session of the enclosing block
            run.session = safety_session.for_cluster(cluster)
            if workers.current() is None:  # the fault of another worker may not have noticed an intervention yet
                run.session.guard.begin()
            run.session.acquire_lease(run.context.rest)
        if permissions.needs_shell(run.context, run.fault):
            cluster.check_node_access(read_only=False)
    except (ClusterError, GuardError, JournalError, StateError, LeaseBusyError) as error:
        raise NotStartedError(str(error)) from error
    if not run.is_nested:
        require_health(run)


def require_health(run: ExperimentRun) -> None:
    """Raise `UnhealthyError` unless the fault's blast radius becomes healthy within the time for preflight."""
    for _ in attempts(run.experiment.preflight_timeout_s, every_s=1.0):  # readiness may flap after an earlier fault
        if not (problems := run.context.health_problems()):
            return
    raise UnhealthyError(f"not healthy before the fault: {'; '.join(problems)}; repair that first")


def application_url(cluster: Cluster) -> str:
    app = cluster.external_urls().app
    return f"{app}{REFERENCE_APP_PATH}" if app else ""


def start_observer(run: ExperimentRun) -> None:
    """Start polling, and wait for the first state, with which later ones are compared. Raises `RestError`."""
    # The control plane's Leases and pods are polled less often (`light`) unless the experiment judges them.
    follows_leaders = run.tests_control_plane or by_type(run.fault.checks, SingleLeader)
    if run.context.is_control_plane_hidden and by_type(run.fault.checks, SingleLeader):
        run.checks.append(single_leader.OUT_OF_REACH)
    selector = run.context.workload().spec.selector if run.context.applications else None
    run.observer.start(selector, pollers(run.fault.observers, run.context), light=not follows_leaders)
    run.observer.wait_for_first_polls()
