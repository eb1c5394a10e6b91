"""Prepares an experiment: checks whether it may start, then starts the watchdog and takes the Lease."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

import msgspec

from evenkeel.chaos import watch
from evenkeel.chaos.application import FORMS, Application, is_there, resolved
from evenkeel.chaos.clients import client, defined
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.experiment import Experiment
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.observing.observer import Observer
from evenkeel.chaos.procedure import clients, ending, measuring, stop_conditions
from evenkeel.chaos.settings import Settings
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.clusters.nodes.shells import pod
from evenkeel.kube.rest import Rest, RestError
from evenkeel.profile import Profile
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.safety import ground, preflight
from evenkeel.safety.guard import GuardError
from evenkeel.safety.journal import JournalError
from evenkeel.safety.lease import LeaseBusyError
from evenkeel.safety.preflight import APP, Permission, allow
from evenkeel.safety.state import StateError
from evenkeel.safety.undo import rollback

LEASES = ("leases", "coordination.k8s.io")
OWN = (
    *allow("create get update delete", *LEASES, ground.NAMESPACE),
    *allow("create list deletecollection", "configmaps", "", ground.NAMESPACE),
    *allow("get", "namespaces"),
    *allow("list", "nodes"),
    *allow("list", "pods", "", "kube-system"),
    *allow("list watch", *LEASES, "kube-system"),
)
"""What every experiment does beside its fault: hold its Lease, write and count what it wrote, look at the cluster."""

OF_APPLICATIONS = (*allow("list", "pods", "", APP), *allow("list", "endpointslices", "discovery.k8s.io", APP))
"""What it reads in the namespace of each application, beside the application itself."""

FROM_INSIDE = (*allow("list", "services", "", APP), *client.PERMISSIONS)
"""What clients in the cluster need."""

NODE_PODS = (
    *allow("create delete get list", "pods", "", pod.NAMESPACE),
    # A websocket is opened by GET: API servers of different versions ask for one or the other.
    *allow("create get", "pods/exec", "", pod.NAMESPACE),
    *allow("get", "nodes"),
    *allow("list", "pods"),
)
"""What the way into nodes by a privileged pod needs, beside its namespace."""

MIN_RATE, MAX_RATE = 2, 100  # requests a second; with fewer, the baseline would take the newest answer for an old one


class NotBegunError(Exception):
    """The experiment must not start, or has no watchdog; the text says why. Nothing was broken."""


def open_run(experiment: Experiment, settings: Settings, fault: Fault) -> ExperimentRun:
    """A trial on the cluster that the settings name; only reads. Raises `ClusterError`, `RestError`,
    `ProfileError`, and ValueError for applications not named as they should be and an `app_rate` out of range."""
    if not MIN_RATE <= settings.app_rate <= MAX_RATE:
        raise ValueError(f"--app-rate {settings.app_rate:g}: choose {MIN_RATE} to {MAX_RATE} requests a second")
    cluster, profile = settings.open_cluster(), settings.load_profile()
    rest = Rest.of(cluster)
    context = ExperimentContext(
        cluster,
        rest,
        [resolved(rest, one) for one in settings.applications],
        target=experiment.target,
        inside=profile.inside,
        outside=settings.app_url or measuring.application(cluster),
    )
    return ExperimentRun(experiment, fault, settings, context, profile, Observer(context))


def refuse_all(settings: Settings) -> None:
    """Raises `RefusedError` for what would refuse every experiment with these settings; changes nothing."""
    cluster = settings.open_cluster()
    refusals = not_permitted(settings, settings.load_profile(), cluster)
    refusals += _foreign(settings.applications, cluster.confined_to)
    with suppress(RestError):  # who may not look is told by each experiment
        refusals += _no_application(Rest.of(cluster), settings.applications[0])
    if refusals:
        raise preflight.RefusedError(refusals)


def check(run: ExperimentRun) -> None:
    """Every reason not to start. Raises `NotBegunError`; changes nothing."""
    cluster, context, fault = run.context.cluster, run.context, run.fault
    if reason := beyond_namespace(context, fault):
        raise NotBegunError(reason)
    needed = fault.needs | fault.also_needs.get(run.experiment.target, frozenset())
    for capability in sorted(needed - cluster.capabilities):
        run.not_applicable = f"{fault.id} needs {capability}: {cluster.why_not(capability)}"
        raise NotBegunError(run.not_applicable)
    beyond = cluster.disposable or fault.id in run.profile.disruption.beyond
    try:
        refusals = not_permitted(run.settings, run.profile, cluster)
        refusals += preflight.deliberate(fault.id, fault.exceeds, beyond)
        refusals += preflight.permissions(context.rest, permissions(context, fault), cluster.confined_to)
        refusals += _no_application(context.rest, context.applications[0])
        if not refusals:
            run.not_applicable = fault.absent(context)
            if not run.not_applicable and not cluster.confined_to:
                refusals = preflight.settled(context.rest, run.experiment.patience_s)
        if not refusals and not run.not_applicable:
            refusals = _define_probes(run)
    except defined.ProbeError as error:
        raise NotBegunError(str(error)) from error
    except RestError as error:
        narrower = error.status == 403 and fault.namespaced and not cluster.confined_to
        hint = f". With rights in one namespace only, add -n {context.app_namespace}" if narrower else ""
        raise NotBegunError(f"{error}{hint}") from error
    if refusals:
        raise NotBegunError(str(preflight.RefusedError(refusals)))
    if run.not_applicable:
        raise NotBegunError(run.not_applicable)
    try:
        stop_conditions.require_clear(stop_conditions.on_prometheus(run))
    except preflight.RefusedError as error:
        raise NotBegunError(str(error)) from error


def _define_probes(run: ExperimentRun) -> list[preflight.Refusal]:
    """Resolve the user's probes, and return the permissions that they lack. Raises `ProbeError`, `RestError`."""
    context = run.context
    run.defined = defined.from_profile(context, run.profile)
    defined.from_options(context, run.settings)
    clients.check(run)
    needed = [
        msgspec.structs.replace(p, namespace=ground.namespace(context.cluster)) for p in client.SECRET_PERMISSIONS
    ]
    return preflight.permissions(context.rest, needed, context.cluster.confined_to) if run.defined.inside else []


def beyond_namespace(context: ExperimentContext, fault: Fault) -> str:
    """Return why the experiment would leave the namespace that the run is confined to; empty if it would not."""
    if context.cluster.confined_to and not fault.namespaced:
        return f"refused: this run is confined to {context.cluster.confined_to}, and {fault.id} {NEEDS_CLUSTER}"
    refusals = _foreign(context.applications, context.cluster.confined_to)
    return str(preflight.RefusedError(refusals)) if refusals else ""


def _foreign(applications: Sequence[Application], confined_to: str) -> list[preflight.Refusal]:
    return [
        preflight.Refusal(str(one), f"is outside namespace {confined_to}", f"give --app {confined_to}/NAME")
        for one in applications
        if confined_to not in ("", one.namespace)
    ]


def permissions(context: ExperimentContext, fault: Fault) -> list[Permission]:
    """Everything that an experiment with this fault will do to the API. Raises `RestError`."""
    return [
        *(() if context.cluster.confined_to else ground.permissions(context.rest)),
        *own(context.applications, has_clients=bool(context.inside), confined_to=context.cluster.confined_to),
        *(NODE_PODS if context.cluster.by_pods and fault.needs else ()),
        *(p.within(context.app_namespace) for p in fault.permissions),
    ]


def own(applications: Sequence[Application], *, has_clients: bool = True, confined_to: str = "") -> list[Permission]:
    """What an experiment needs whatever its fault is."""
    found = list(OWN)
    for one in applications:
        of_each = (*OF_APPLICATIONS, *(FROM_INSIDE if has_clients else ()))
        found += [*one.permissions, *(p.within(one.namespace) for p in of_each)]
    if confined_to:  # what is otherwise in Evenkeel's namespace moves there, and the rest of the cluster is not read
        kept = (ground.NAMESPACE, confined_to)
        found = [msgspec.structs.replace(p, namespace=confined_to) for p in found if p.namespace in kept]
    return list(dict.fromkeys(found))


def not_permitted(settings: Settings, profile: Profile, cluster: Cluster) -> list[preflight.Refusal]:
    """Why this cluster must not be changed."""
    named = settings.confirmed or profile.may_disrupt(cluster.context or cluster.name)
    return preflight.confirmed(cluster.disposable, cluster.provider, cluster.context, named)


def _no_application(rest: Rest, one: Application) -> list[preflight.Refusal]:
    """Every fault is seen by what it does to one."""
    if is_there(rest, one):
        return []
    advice = f"name the application that is to be watched with --app: {FORMS}"
    return [preflight.Refusal(str(one), "is not there", advice)]


def guard(run: ExperimentRun) -> None:
    """Start the watchdog, which undoes everything if this process can't, and make sure of the Lease. Raises
    `NotBegunError` if that fails, if another run is at work, or if the cluster is not healthy."""
    cluster, rest = run.context.cluster, run.context.rest
    try:
        run.watch = watch.over(cluster)
        run.watch.guard.begin()
        journal = run.watch.journal
        run.watch.claim(rest)
        if not cluster.confined_to:
            writes = rollback(ground.remove_writes, "remove what the prober wrote", cluster, {"run": run.id})
            journal.record("", writes)
        if run.fault.needs:
            cluster.open_nodes([])  # says what refuses a privileged pod, before anything is broken
    except (ClusterError, GuardError, JournalError, StateError, LeaseBusyError) as error:
        ending.tidy(run)
        raise NotBegunError(str(error)) from error
    if troubles := run.context.troubles():
        raise NotBegunError(f"the cluster is not healthy: {'; '.join(troubles)}")
