"""Keeps a block from giving up healthy pods for new ones that don't do the same work."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

from evenkeel.base.timing import clock
from evenkeel.chaos.checks.verdict import NEW_PODS_CHECK
from evenkeel.chaos.context.application import owns
from evenkeel.chaos.context.experiment_context import targeted
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.new_pods import crashes, evidence
from evenkeel.chaos.result import checked
from evenkeel.chaos.safety.irreversible import workload_name
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

CONDITION = "new pods fail"
FRESH_S = 2.0


def require_evidence(run: ExperimentRun, pods: Sequence[Pod]) -> bool:
    """Raise `RefusedError` unless the fault may give up `pods`. A defect of an application under test also fails it.

    Return whether that has taken so long that the cluster may have changed.
    """
    began = clock.now()
    context = run.context.with_guard(run.active_session.guard.check, run.monitor.change)
    if obstacles := evidence.obstacles(context, run.settings, pods):
        tested = {workload_name(pod) for app in context.applications for pod in filter(owns(context.rest, app), pods)}
        defects = (obstacle for obstacle in obstacles if obstacle.is_defect and obstacle.object in tested)
        run.checks += [checked(NEW_PODS_CHECK, False, str(defect)) for defect in defects]
        raise RefusedError(obstacles)
    return clock.now() - began > FRESH_S


def stop_condition(run: ExperimentRun, is_alone: Callable[[], bool]) -> list[StopCondition]:
    """Return the condition that stops a fault that only replaces pods, at the first replacement that is not the same.

    A crash is expected of some other faults, so the condition holds only while the fault `is_alone`.
    """
    if not run.fault.replaces_pods:
        return []
    old = [(context, context.app_pods()) for context in targeted(run.context)]

    def describe_crash() -> str:
        try:
            with suppress(RestError):  # the observer reports an API that is down
                for context, pods in old if is_alone() else ():
                    crashes.require_same_work(context.rest, context.app_pods(), pods)
        except crashes.NewPodError as error:
            run.injection.has_crashed = True
            return str(error)
        return ""

    return [StopCondition(CONDITION, describe_crash)]
