"""Detects changes that somebody else makes during a fault, and decides how each change affects the verdict."""

from __future__ import annotations

import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL
from evenkeel.chaos.context import application
from evenkeel.chaos.context.edges import ServiceName
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas, targeted
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.changes import stale_pods
from evenkeel.chaos.faults.pods import revisions
from evenkeel.chaos.faults.pods.rolling_update import ROLLBACK_VARIANT
from evenkeel.chaos.history.outside_changes import SPEC, Field, Manifest, OutsideChange, Scaling
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.record import Influence, Interference
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.kube.admission import EXCEEDED_QUOTA
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.event import Event
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import resource_path

QUOTA_POLL_S = 15.0


def workloads(run: ExperimentRun) -> dict[str, list[Field]]:
    """Return the fields to watch for changes, keyed by the API path of their object."""
    apps = list(run.context.applications)
    for edge in run.context.edges:
        if isinstance(edge.dependency, ServiceName):
            called = application.Application(application.SERVICE, edge.dependency.namespace, edge.dependency.name)
            with suppress(ClusterError):  # it may have no workload, or be in a namespace that the user can't read
                apps += application.workloads_of(run.context.rest, called)
    paths = [application.api_path(app) for app in apps if not app.is_known_by_pods]
    config_maps: list[str] = []
    for app in apps:
        if app.is_custom or app in run.context.bystanders:
            continue
        with suppress(ClusterError):
            services, _ = routes.services_of(run.context.rest, app)
            # An operator may change its own Services as part of a failover.
            paths += [resource_path("services", *service.key) for service in services if not service.controller]
            if not app.is_known_by_pods:
                names = stale_pods.config_maps(run.context.rest.get(application.api_path(app), Manifest))
                config_maps += [resource_path("configmaps", app.namespace, name) for name in sorted(names)]
    watched: dict[str, list[Field]] = {path: [SPEC] for path in paths}
    return watched | {path: [("data",)] for path in config_maps}


def record(run: ExperimentRun, change: OutsideChange) -> None:
    """Record a change by somebody else in `run.interference`, unless the change may be the fault itself.

    `chaos.observe` and a user's Chaos Toolkit file can change the cluster with any tool, so their changes look like
    somebody else's. For them, a change is recorded only if an autoscaler made it, or if the victim says exactly which
    fields or pods the fault touches.
    """
    if catalogue.is_built_in(run.fault) or run.victim.fields or run.victim.uids or change.is_autoscaling:
        run.interference.append(Interference(str(change), _influence(run, change), change.reference))


def record_deleted_pods(run: ExperimentRun, runs: Sequence[ExperimentRun]) -> None:
    """Add an entry to `run.interference` for the application's pods that somebody else deleted during the fault.

    `runs` are this run and those that are nested with it. A pod that one of their faults hit does not count. The check
    covers only rollouts, faults on chosen pods and faults on the calls to a dependency (`edges`), because other faults,
    and operators, may delete any pod.
    """
    # A recorded change, such as a release or a scaling, would explain the deletions.
    if len(runs) == 1 and not run.interference and run.context.applications:
        for context in targeted(run.context):
            _record_deletions_in_rollout(run, context)
    victims = [other.victim for other in runs]
    changes = run.observed.changes_to(f"pods/{run.context.app_name}")
    # A victim with an `owner` is an extra pod that the fault creates, after which the controller may delete any pod.
    all_hit_known_pods = all(
        victim.edges or (victim.kind in ("Pod", "Pods") and not victim.owner) for victim in victims
    )
    if not changes or not all_hit_known_pods:
        return
    pods_before, pods_after = changes[0].old or (), changes[-1].new or ()
    hit_or_present = {uid for victim in victims for uid in victim.uids} | {pod.uid for pod in pods_after}
    # A fault that is aimed at a pod may hit its whole node, whose other pods Kubernetes then evicts.
    hit_nodes = {node for other in runs for node in other.disrupted_nodes}
    gone = [pod for pod in pods_before if pod.ready and pod.uid not in hit_or_present and pod.node not in hit_nodes]
    if not gone:
        return
    with suppress(ClusterError):
        is_standard_workload = run.context.applications[0].kind in application.TEMPLATE_KINDS
        if not is_standard_workload or run.context.workload().controller:
            return  # an operator may have deleted the pods
        # A pod that its kubelet has evicted still exists as a failed pod. The application may have caused that
        # eviction, so only the pods that are really gone count as deleted by somebody else.
        existing = {pod.metadata.uid for pod in read_pods(run.context.rest, run.context.app_namespace)}
        for name in sorted(pod.name for pod in gone if pod.uid not in existing):
            text = f"somebody deleted Pod {run.context.app_namespace}/{name}"
            run.interference.append(Interference(text, Influence.DISTURBS))


def _record_deletions_in_rollout(run: ExperimentRun, context: ExperimentContext) -> None:
    states = run.observed.states(f"revisions/{context.app_name}")
    lost = revisions.lost_pods([state for at, state in states if at < run.times.rollback_started])
    # `lost` is empty if the rollout explains every removal. That rule does not hold for a rollout that the fault
    # reverses halfway, or for an operator's own rollout.
    if lost and run.victim.variant != ROLLBACK_VARIANT and not context.applications[0].is_custom:
        with suppress(ClusterError):
            pods = read_pods(context.rest, context.app_namespace)
            # A pod that its kubelet has evicted remains as a finished pod.
            evicted = (pod for pod in pods if pod.finished and not pod.metadata.deletion_timestamp)
            if lost.isdisjoint(pod.metadata.uid for pod in evicted):
                run.interference.append(Interference(f"somebody deleted pods of {context.app}", Influence.DISTURBS))


@contextmanager
def yielding_quota(run: ExperimentRun) -> Iterator[None]:
    """Keep the probe pods from blocking the enclosed rollback, whose own rollout may be the first to lack quota."""
    if run.is_nested or run.times.injected == NEVER or not (run.injection.hit and run.fault.hits_only_pods):
        yield
        return
    if not run.recovered and run.monitor.trigger is None:
        _yield_quota(run)
    ended = threading.Event()

    def watch() -> None:
        previous: set[str] = set()
        while not clock.wait(ended, QUOTA_POLL_S):
            with suppress(ClusterError):
                current = {pod.metadata.uid for each in targeted(run.context) for pod in each.app_pods()}
                if current == previous:  # a controller retries for a while after a stopping pod has freed its quota
                    _yield_quota(run)
                previous = current

    thread = threading.Thread(target=watch, name="quota", daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def _yield_quota(run: ExperimentRun) -> None:
    """Delete the probe pods if a ResourceQuota that they share keeps the application from creating its pods.

    The probe pods left enough quota when they started, so somebody else has used or lowered it since. That is recorded
    as interference, which invalidates the verdict. The quota is freed because the rollback needs it too.
    """
    context = run.context
    pods_path = resource_path("pods", context.app_namespace)
    probe_selector = {"labelSelector": RUN_ID_LABEL}
    with suppress(ClusterError):
        if context.rest.items(pods_path, Pod, probe_selector) and (
            starved := list(filter(_lacks_quota, targeted(context)))
        ):
            text = f"a ResourceQuota that the probe pods share with {starved[0].app} became full"
            run.interference.append(Interference(text, Influence.INVALIDATES))
            context.rest.delete(pods_path, probe_selector, {"gracePeriodSeconds": 0})


def _lacks_quota(context: ExperimentContext) -> bool:
    workload = context.workload()
    pods = context.app_pods(workload.spec.selector)
    if not all(pod.ready for pod in pods):  # the controller may just be waiting for a pod that is starting or stopping
        return False
    if isinstance(workload, Deployment):
        return any(EXCEEDED_QUOTA in condition.message for condition in workload.status.conditions or ())
    query = {"fieldSelector": f"reason=FailedCreate,involvedObject.uid={workload.metadata.uid}"}
    return len(pods) < desired_replicas(workload) and any(
        EXCEEDED_QUOTA in event.message
        for event in context.rest.items(resource_path("events", context.app_namespace), Event, query)
    )


def _influence(run: ExperimentRun, change: OutsideChange) -> Influence:
    """A change invalidates the verdict only if it may precede the rollback and touches what the fault edited or hit."""
    if change.scaling in run.fault.allowed_scaling:
        return Influence.DELAYS
    # The change happened at some time between `change.after` and `change.before`.
    if change.after >= run.times.rollback_started:
        return Influence.DISTURBS
    may_follow_injection = change.before > run.times.injected
    edited_by_fault = run.victim.fields if change.path in run.victim.paths and may_follow_injection else ()
    if any(change.field[: len(field)] == field for field in edited_by_fault):
        return Influence.INVALIDATES
    # The change may be expected. A test's own `kubectl` can't be told apart from a colleague's, and an autoscaler or an
    # operator may be taking part in the recovery.
    may_be_expected = (
        change.before > run.changes_expected_from
        or change.is_operated
        or (change.is_autoscaling and change.scaling is Scaling.UP)
    )
    victims = [*(run.injection.hit or ()), *(str(edge.caller) for edge in run.context.edges)]
    return Influence.INVALIDATES if change.reference in victims and not may_be_expected else Influence.DISTURBS
