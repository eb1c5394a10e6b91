"""Chooses the objects that a block watches for changes by others, and decides what each change means for its fault."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from evenkeel.chaos.checks.record import Influence, Interference
from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.context import application
from evenkeel.chaos.context.edges import ServiceName
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.history.outside_changes import SPEC, Field, OutsideChange, Scaling
from evenkeel.chaos.safety.blast_radius import read_pods
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import resource_path


def workloads(run: ExperimentRun) -> dict[str, list[Field]]:
    """Return the fields to watch in the block's applications, its dependencies and their Services, by API path."""
    apps = list(run.context.applications)
    for edge in run.context.edges:
        if isinstance(edge.dependency, ServiceName):
            called = application.Application(application.SERVICE, edge.dependency.namespace, edge.dependency.name)
            with suppress(ClusterError):  # it may have no workload, or be in a namespace that the user can't read
                apps.append(application.resolve(run.context.rest, called))
    paths = [application.api_path(app) for app in apps if not app.is_known_by_pods]
    for app in (app for app in apps if not app.is_custom and app not in run.context.bystanders):
        with suppress(ClusterError):
            services, _ = routes.services_of(run.context.rest, app)
            # An operator may change its own Services as part of a failover.
            paths += [resource_path("services", *service.key) for service in services if not service.controller]
    return {path: [SPEC] for path in paths}


def record(run: ExperimentRun, change: OutsideChange) -> None:
    """Add a change to the run, unless it may be the fault: `chaos.observe` and a user's file can use any tool."""
    if catalogue.is_built_in(run.fault) or run.victim.fields or change.is_autoscaling:
        run.interference.append(Interference(str(change), _influence(run, change), change.subject))


def record_deleted_pods(run: ExperimentRun, runs: Sequence[ExperimentRun]) -> None:
    """Add the application's pods that were deleted although none of `runs`, the faults around this one, hit them.

    Only faults on chosen pods or on edges are covered: the others, and operators, may delete any pod.
    """
    victims = [other.victim for other in runs]
    changes = run.observed.changes_to(f"pods/{run.context.app_name}")
    if not changes or not all(
        victim.edges or (victim.kind in ("Pod", "Pods") and not victim.owner) for victim in victims
    ):
        return
    known = {uid for victim in victims for uid in victim.uids} | {pod.uid for pod in changes[-1].new or ()}
    gone = [pod for pod in changes[0].old or () if pod.ready and pod.uid not in known]
    with suppress(ClusterError):
        if (
            not gone
            or run.context.applications[0].kind not in application.TEMPLATE_KINDS
            or run.context.workload().controller
        ):
            return
        # A pod that its kubelet has evicted still exists, and may be the application's own failure.
        existing = {pod.metadata.uid for pod in read_pods(run.context.rest, run.context.app_namespace)}
        for name in sorted(pod.name for pod in gone if pod.uid not in existing):
            text = f"somebody deleted Pod {run.context.app_namespace}/{name}"
            run.interference.append(Interference(text, Influence.DISTURBS))


def _influence(run: ExperimentRun, change: OutsideChange) -> Influence:
    if change.scaling in run.fault.allowed_scaling:
        return Influence.DELAYS
    if change.after >= run.times.rollback_started:
        return Influence.DISTURBS
    edited = run.victim.fields if change.path in run.victim.paths and change.before > run.times.injected else ()
    if any(change.field[: len(field)] == field for field in edited):
        return Influence.INVALIDATES
    # Nothing tells a test's own `kubectl` from a colleague's, and an autoscaler or operator may be part of a recovery.
    may_belong = run.has_test_code or change.is_operated or (change.is_autoscaling and change.scaling is Scaling.UP)
    targets = [*(run.injection.hit or ()), *(str(edge.caller) for edge in run.context.edges)]
    return Influence.INVALIDATES if change.subject in targets and not may_belong else Influence.DISTURBS
