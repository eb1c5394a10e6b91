"""Changes the pod template of a workload, so that pods which crash cost at most one healthy pod."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from evenkeel.chaos.context.application import DEPLOYMENT, Application, api_path
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.faults.pods import canary, rollback_progress
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, retry_on_conflict
from evenkeel.kube.snapshot.views.rollout import deployment_bounds

JSON_PATCH = "application/json-patch+json"
HOLD_S = canary.MAX_HEALTHY_S + 9
"""The `minReadySeconds` that holds a rollout at its first pods. The value is unusual, so that it is known as ours."""

Template = dict[str, Any]
Change = Callable[[Template], Template]


def read(rest: Rest, app: Application) -> Template:
    return dict(rest.get(api_path(app), dict)["spec"]["template"])


def change(rest: Rest, app: Application, edit: Change, min_ready_s: Callable[[int], int] = int) -> None:
    """Edit the current template and `minReadySeconds` of a workload, unless it is gone. Raises `RestError`."""

    def compare_and_swap() -> None:
        if not (workload := rest.find(api_path(app), dict)):
            return
        old = {"template": workload["spec"]["template"], "minReadySeconds": workload["spec"].get("minReadySeconds", 0)}
        new = {"template": edit(old["template"]), "minReadySeconds": min_ready_s(old["minReadySeconds"])}
        if patch := [{"op": "add", "path": f"/spec/{key}", "value": new[key]} for key in new if new[key] != old[key]]:
            version = workload["metadata"]["resourceVersion"]
            patch.insert(0, {"op": "replace", "path": "/metadata/resourceVersion", "value": version})
            rest.request("PATCH", api_path(app), body=patch, content_type=JSON_PATCH)

    retry_on_conflict(compare_and_swap)


def released(original_s: int | None) -> Callable[[int], int]:
    """Return the edit of `minReadySeconds` that ends a hold, and keeps a value that somebody else has set."""
    return lambda current_s: original_s if current_s == HOLD_S and original_s is not None else current_s


def roll_out(context: ExperimentContext, edit: Change, min_ready_s: int | None) -> None:
    """Edit the template, and let the rollout go on only after a new pod has stayed healthy.

    A Deployment that gives up at most one pod at a time is held at its first new pods, if the journal has its own
    `min_ready_s`. If none of them becomes Ready, the hold stays. Of any other workload, one pod is replaced beforehand.

    Raises what `canary.replace` raises.
    """
    rest, app = context.rest, context.applications[0]
    if canary.has_succeeded(context):
        change(rest, app, edit)
        return
    pods = context.app_pods()
    if min_ready_s is None or not _can_hold(context):
        if len(ready := [pod for pod in pods if pod.ready]) > 1:
            # A StatefulSet begins with its highest ordinal, which a partition does not keep.
            canary.replace(context, max(ready, key=lambda pod: (len(pod.name), pod.name)))
        change(rest, app, edit)
        return

    def is_in_place() -> bool:
        return edit(template := read(rest, app)) == template and desired_replicas(context.workload()) > 0

    change(rest, app, edit, lambda current_s: max(current_s, HOLD_S))
    old = {pod.metadata.uid for pod in pods}
    if canary.watch(context, old, timeout_s=rollback_progress.POD_TIMEOUT_S, is_expected=is_in_place):
        change(rest, app, lambda template: template, released(min_ready_s))


def _can_hold(context: ExperimentContext) -> bool:
    """Return whether `HOLD_S` holds the rollout, and leaves the older pods available.

    Source: Kubernetes documentation, "Deployments", sections "Min Ready Seconds" and "Progress Deadline Seconds".
    """
    workload = context.workload()
    return (
        context.applications[0].kind == DEPLOYMENT
        and isinstance(workload, Deployment)
        and workload.spec.strategy.type != "Recreate"
        and deployment_bounds(workload, desired_replicas(workload)).unavailable <= 1
        and (workload.spec.progress_deadline_seconds or HOLD_S + 1) > HOLD_S
    )
