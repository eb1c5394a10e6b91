"""Keeps a block from giving up healthy pods for new ones that crash."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable
from contextlib import suppress

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.application import Application, controller_of, owns
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import consent
from evenkeel.chaos.faults.nodes import eviction
from evenkeel.chaos.faults.pods import canary, crashes
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.blast_radius import Effect, Footprint, read_pods
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError

CONDITION = "new pods fail"
_ENDING = (Effect.RESTARTED, Effect.STOPPED, Effect.DELETED)
_NOT_REPLACED = ("Job", "Node")


def try_first(run: ExperimentRun) -> float:
    """See a new pod stay healthy in each workload of which the fault would give up several healthy pods.

    Where the fault takes only one, this waits for a young pod of an application, such as an earlier replacement.
    Return 0 if no pod had to be replaced, and else the earlier `pods_at_stake`. Raises what `canary.replace` raises.
    """
    if run.context.cluster.disposable or run.fault.tries_new_pods:
        return 0
    context = run.context.with_guard(run.active_session.guard.check, run.monitor.change)
    hit = _pods_given_up(context, run.injection.footprints)

    def try_one(app: Application) -> bool:
        pods, most = hit[app]
        if context.is_hit_by_others(app) or (most < 2 and app not in context.applications):
            return False
        own = [pod for pod in context.about(app).app_pods() if pod.ready] if app in context.applications else pods
        if len(own) < 2 or canary.has_succeeded(context.about(app)) or most < 2:
            return False
        # The fault should meet the application as it is placed now, so prefer a pod on a node that is spared.
        spared = [pod for pod in own if run.disrupted_nodes and pod.spec.node_name not in run.disrupted_nodes]
        pod = (spared or pods)[-1]
        # A deletion can do harm that the fault would not, such as erasing an emptyDir that a restart keeps.
        deletion = [Footprint(uids=[pod.metadata.uid], namespace=pod.namespace)]
        if refused := consent.of_footprints(context, deletion, run.profile.disruption.disposable_data).irreversible:
            raise RefusedError(refused)
        canary.replace(context.about(app), pod, eviction.evict if run.disrupted_nodes else overlap.delete_pod)
        return True

    return sum(most for _, most in hit.values()) if any(run_concurrently(try_one, list(hit)).values()) else 0


def pods_at_stake(run: ExperimentRun) -> float:
    """Return how many Ready pods the fault ends at most. Raises `RestError`."""
    return sum(most for _, most in _pods_given_up(run.context, run.injection.footprints).values())


def _pods_given_up(
    context: ExperimentContext, footprints: Iterable[Footprint]
) -> dict[Application, tuple[list[Pod], float]]:
    found: dict[Application, tuple[list[Pod], float]] = {}
    for footprint in (footprint for footprint in footprints if footprint.effect in _ENDING):
        by_workload = defaultdict(list)
        for pod in filter(footprint.includes, read_pods(context.rest, footprint.namespace)):
            # A DaemonSet's pod belongs to its node, and shows nothing while that node is down.
            kinds = (*_NOT_REPLACED, *(["DaemonSet"] if footprint.nodes else []))
            if pod.ready and pod.controller is not None and pod.controller.kind not in kinds:
                # The account may not be allowed to read the workload of a bystander.
                owner = next((app for app in context.applications if owns(context.rest, app)(pod)), controller_of(pod))
                by_workload[owner].append(pod)
        for app, pods in by_workload.items():
            most = min(len(pods), footprint.max_pods) if footprint.once else len(pods)
            found[app] = max((pods, most), found.get(app, (pods, 0)), key=lambda hit: hit[1])
    return found


def stop_condition(run: ExperimentRun, is_alone: Callable[[], bool]) -> list[StopCondition]:
    """Return the condition that stops a fault at the first replacement that crashes, if it only replaces pods.

    A crash is expected of some other faults, so the condition holds only while the fault `is_alone`.
    """
    if not run.fault.replaces_pods:
        return []
    old = [(context, {pod.metadata.uid for pod in context.app_pods()}) for context in targeted(run.context)]

    def describe_crash() -> str:
        try:
            with suppress(RestError):  # the observer reports an API that is down
                for context, uids in old if is_alone() else ():
                    crashes.raise_if_crashed(context.rest, context.app_pods(), uids)
        except crashes.NewPodError as error:
            run.injection.has_crashed = True
            return str(error)
        return ""

    return [StopCondition(CONDITION, describe_crash)]
