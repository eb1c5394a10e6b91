"""Finds and replaces the pods that keep a patched value after its object has been restored.

A container reads its environment and its `subPath` mounts when it starts, and most programs read their files only then.
Starts are found by comparing two lists of pods, so that no clocks have to agree.

Source: Kubernetes documentation, "ConfigMaps", section "Mounted ConfigMaps are updated automatically".
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import desired_replicas
from evenkeel.chaos.faults.pods import rollback_progress
from evenkeel.chaos.faults.pods.app_pods import binding_budgets
from evenkeel.chaos.new_pods import canary, crashes
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.blast_radius import LIST_TIMEOUT_S, read_pods
from evenkeel.chaos.safety.preflight import budget_violations
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path

Manifest = dict[str, Any]

POLL_S = 0.5
BUDGET_TIMEOUT_S = 30.0  # for a PodDisruptionBudget to allow a disruption, once all replicas are Ready
_READ_AT_START = {
    "ConfigMap": ("configMap", "configMapRef", "configMapKeyRef"),
    "Secret": ("secret", "secretRef", "secretKeyRef"),
}
_READ_AT_ADMISSION = ("ServiceAccount", "LimitRange", "Namespace")
KINDS = (*_READ_AT_START, *_READ_AT_ADMISSION)
"""The kinds of the core API group whose values a running pod keeps, even after the object has changed."""


def consumers(rest: Rest, patched: Manifest) -> dict[str, list[str]]:
    """Return the UIDs of the pods that use an object, each with the IDs of the containers that have read it.

    A ConfigMap or Secret is read when a container starts, so a new container ID shows that it was read again. The other
    `KINDS` take effect when a pod is created, so their pods have an empty list.
    """
    kind, name = patched["kind"], patched["metadata"]["name"]
    if patched["apiVersion"] != "v1" or kind not in KINDS:
        return {}
    found: dict[str, list[str]] = {}
    for manifest in rest.items(resource_path("pods", namespace_of(patched)), Manifest, timeout_s=LIST_TIMEOUT_S):
        pod, spec = msgspec.convert(manifest, Pod), manifest["spec"]
        if pod.labels.get("app.kubernetes.io/managed-by") == "evenkeel" and pod.controller is None:
            continue
        if kind in _READ_AT_ADMISSION:
            if kind != "ServiceAccount" or spec.get("serviceAccountName") == name:
                found[pod.metadata.uid] = []
        elif readers := _readers(spec, _READ_AT_START[kind], name):
            statuses = (*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ()))
            found[pod.metadata.uid] = sorted(status.container_id for status in statuses if status.name in readers)
    return found


def unready_counts(rest: Rest, patched: Manifest) -> dict[str, int]:
    pods = (
        pod for pod in read_pods(rest, namespace_of(patched)) if not (pod.finished or pod.metadata.deletion_timestamp)
    )
    return dict(Counter(pod.controller.name for pod in pods if pod.controller and not pod.ready))


def namespace_of(patched: Manifest) -> str:
    return str(patched["metadata"].get("namespace") or patched["metadata"]["name"])


def config_maps(workload: Manifest) -> set[str]:
    return set(_references(workload.get("spec"), _READ_AT_START["ConfigMap"])) - {""}


def _readers(spec: Manifest, keys: Collection[str], name: str) -> set[str]:
    volumes = {volume["name"] for volume in spec.get("volumes", ()) if name in _references(volume, keys)}
    return {
        container["name"]
        for container in (*spec.get("initContainers", ()), *spec["containers"])
        if name in _references(container, keys)
        or any(mount["name"] in volumes for mount in container.get("volumeMounts", ()))
    }


def _references(value: Any, keys: Collection[str]) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from _references(item, keys)
    elif isinstance(value, dict):
        for key, item in value.items():
            if key in keys and isinstance(item, dict):
                yield item.get("name") or item.get("secretName", "")
            yield from _references(item, keys)


def replace(
    rest: Rest, namespace: str, uids: Collection[str], unready: Mapping[str, int], *, accept_outage: bool
) -> None:
    """Delete these pods gracefully, and wait for their replacements. Each workload loses one Ready pod at a time.

    `unready` is the result of `unready_counts` from before the patch. That many replicas of each controller need not
    become Ready. `accept_outage` allows the deletion of a workload's only Ready pod.

    Raises:
        IncompleteRollbackError: Some must not be deleted, or a workload has stopped making progress.
        RestError: A request failed.
    """
    pods = [pod for pod in read_pods(rest, namespace) if not pod.finished] if uids else []
    workloads: dict[Application, set[str]] = {}
    for pod in pods:
        if pod.metadata.uid in uids:
            workloads.setdefault(application.owner_of(rest, pod), set()).add(pod.metadata.uid)
    # The workloads are handled concurrently, because the new pods of one workload may need another in order to start.
    left = run_concurrently(lambda app: _replace_in(rest, app, workloads[app], unready, accept_outage), list(workloads))
    if problems := "; ".join(filter(None, left.values())):
        raise IncompleteRollbackError(problems)


def _replace_in(
    rest: Rest, app: Application, uids: Collection[str], unready: Mapping[str, int], accept_outage: bool
) -> str:
    """Replace the stale pods of one workload, one at a time. Return what the user still has to do, if anything.

    A Ready pod is deleted only after the first replacement has stayed healthy, and the workload has had all its
    replicas Ready for its `minReadySeconds`, apart from as many as were unready before the patch.
    """
    progress = rollback_progress.RollbackProgress()
    complete_since = math.inf  # infinite while the workload is not complete
    stale: list[Pod] = []
    obstacle = ""
    before = read_pods(rest, app.namespace)
    original = {pod.metadata.uid for pod in before}
    for _ in progress.attempts(POLL_S):
        if not (app.is_known_by_pods or application.exists(rest, app)):
            return ""  # the workload was deleted
        workload = application.workload(rest, app)
        pods = application.pods_of(rest, app, workload.spec.selector)
        stale = [pod for pod in pods if pod.metadata.uid in uids]
        progress.note(len(stale))
        ready = sum(pod.ready for pod in pods)
        controllers = {pod.controller.name for pod in pods if pod.controller}
        is_complete = ready + sum(unready.get(name, 0) for name in controllers) >= desired_replicas(workload)
        complete_since = min(complete_since, clock.now()) if is_complete else math.inf
        obstacle = f"{app} did not get all of its replicas Ready"
        if not stale:
            if is_complete:
                return ""
            continue
        if any(pod.metadata.deletion_timestamp for pod in stale):
            continue
        victim = min(stale, key=lambda pod: pod.ready)
        if victim.ready:
            try:
                crashes.require_same_work(
                    rest, pods, list(filter(application.owns(rest, app, workload.spec.selector), before))
                )
            except crashes.NewPodError as error:
                obstacle = str(error)
                break
            new = [pod for pod in pods if pod.metadata.uid not in original]
            if new and not any(map(canary.has_stayed_healthy, new)):
                continue
        if victim.ready and clock.now() - complete_since < workload.spec.min_ready_seconds:
            continue
        if obstacle := _why_not_deletable(app, victim, pods, accept_outage):
            break
        # Wait a limited time for a PodDisruptionBudget that forbids the deletion. The budget is ignored for the only
        # Ready pod, because the user has accepted that outage.
        if (
            victim.ready
            and ready > 1
            and (budgets := budget_violations(binding_budgets(rest, app.namespace), [victim]))
        ):
            obstacle = f"{budgets[0].object} allows no disruption"
            if clock.now() - complete_since > workload.spec.min_ready_seconds + BUDGET_TIMEOUT_S:
                break
            continue
        overlap.delete_pod(rest, victim)
        complete_since = math.inf
    if not stale:
        return f"{obstacle} after its pods with the patched value were deleted; see its events"
    names = ", ".join(f"Pod {pod.namespace}/{pod.name}" for pod in stale)
    return f"the patched value is still in {names}, which you must restart yourself: {obstacle}"


def _why_not_deletable(app: Application, victim: Pod, pods: Sequence[Pod], accept_outage: bool) -> str:
    if app.is_known_by_pods:  # such as the pod of a Job or of a workflow
        return "no known controller would replace it without losing its work"
    if victim.ready and sum(pod.ready for pod in pods) == 1 and not accept_outage:
        return "deleting the only Ready pod needs --accept-outage"
    return "; ".join(overlap.after_any_deletion([victim], pods))
