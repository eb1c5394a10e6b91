"""Chooses the objects that a block watches for changes by others, and decides what each change means for its fault."""

from __future__ import annotations

from contextlib import suppress

from evenkeel.chaos.checks.record import Influence, Interference
from evenkeel.chaos.context import application
from evenkeel.chaos.context.edges import ServiceName
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.history.outside_changes import SPEC, Field, OutsideChange, Scaling
from evenkeel.kube.clusters.cluster import ClusterError


def workloads(run: ExperimentRun) -> dict[str, list[Field]]:
    """Return the fields to watch in the block's applications and in the dependencies that it hits, by API path."""
    apps = list(run.context.applications)
    for edge in run.context.edges:
        if isinstance(edge.dependency, ServiceName):
            service = application.Application(application.SERVICE, edge.dependency.namespace, edge.dependency.name)
            with suppress(ClusterError):  # it may have no workload, or be in a namespace that the user can't read
                apps.append(application.resolve(run.context.rest, service))
    return {application.api_path(app): [SPEC] for app in apps if not app.is_known_by_pods}


def record(run: ExperimentRun, change: OutsideChange) -> None:
    """Add a change to the run, unless it may be the fault: `chaos.observe` and a user's file can use any tool."""
    if catalogue.is_built_in(run.fault) or run.victim.fields or change.is_autoscaling:
        run.interference.append(Interference(str(change), _influence(run, change)))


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
