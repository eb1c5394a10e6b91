"""Starts one more pod of a workload, and sees whether it does the work of the running ones.

The canary has the workload's labels, so that NetworkPolicies and webhooks treat it like the others. A readiness gate
that nobody opens keeps it out of every Service, and it has no host port. No ReplicaSet adopts it, because its revision
label has another value.

Source: Kubernetes documentation, "Pod Lifecycle", section "Pod readiness".
"""

from __future__ import annotations

import copy
import math
import re
from collections.abc import Sequence
from contextlib import ExitStack
from typing import NamedTuple

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.probes.default_requests import WARM_UP_S
from evenkeel.chaos.context import application
from evenkeel.chaos.context.container_starts import START_TIMEOUT_S, until_liveness_verdict_s
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.new_pods import crashes, images, responses, trial_pod
from evenkeel.chaos.new_pods.obstacle import Cause
from evenkeel.chaos.new_pods.replacement import Manifest, Replacement
from evenkeel.chaos.new_pods.responses import Comparison, Request
from evenkeel.chaos.result import parse_timestamp
from evenkeel.chaos.safety import overlap
from evenkeel.kube import admission
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches_map
from evenkeel.kube.snapshot.views.rollout import deployment_bounds
from evenkeel.kube.unstructured import mapping, mappings

HEALTHY_S = 20
MAX_HEALTHY_S = 100
GATE = "evenkeel.dev/canary"
_REVISION_LABELS = frozenset({"pod-template-hash", "rollouts-pod-template-hash"})


class Outcome(NamedTuple):
    """What a canary has shown. It has stayed healthy unless there is a `cause`."""

    cause: Cause | None = None
    observed: str = ""
    other_images: Sequence[str] = ()
    has_served: bool = False


def is_possible(rest: Rest, replacement: Replacement) -> bool:
    """Return whether the workload can have one more pod that gets no requests of users. Raises `RestError`."""
    old, controller = replacement.old, replacement.controller
    selector = mapping(controller, "spec.selector.matchLabels")
    if controller.get("kind") != "ReplicaSet" or _REVISION_LABELS.isdisjoint(selector):
        return False
    # A claim may be attached to only one node, even if it is only read.
    if old[0].spec.has_claim or overlap.shared_with_successor(old[0]) or old[0].spec.host_network:
        return False
    if len(old) == 1 and not _surges(application.workload(rest, application.owner_of(rest, old[0]))):
        return False
    services = rest.items(resource_path("services", replacement.namespace), Service)
    if any(
        each.spec.publish_not_ready_addresses and matches_map(each.spec.selector, old[0].labels) for each in services
    ):
        return False
    try:
        admitted = admission.dry_run_once(rest, replacement.namespace, _with_any_name(_manifest(replacement)))
    except RestError as error:
        if admission.is_rejection(error):
            return False
        raise
    # The load balancer behind another gate sends requests to a pod as soon as its containers are Ready.
    return mappings(admitted, "spec.readinessGates") == [{"conditionType": GATE}]


def _surges(workload: application.Workload) -> bool:
    """Return whether a rollout lets a second pod run beside the only one."""
    return isinstance(workload, Deployment) and deployment_bounds(workload, 1).surge > 0


def _manifest(replacement: Replacement) -> Manifest:
    manifest = copy.deepcopy(replacement.manifest)
    labels = manifest["metadata"]["labels"]
    labels |= dict.fromkeys(_REVISION_LABELS & labels.keys(), "canary")
    for container in (*mappings(manifest, "spec.initContainers"), *manifest["spec"]["containers"]):
        for port in mappings(container, "ports"):
            port.pop("hostPort", None)
    # A response may show the host name, so it begins like those of the other pods.
    manifest["spec"].setdefault("hostname", re.sub(r"\..*|-\w*$", "", replacement.old[0].name)[:57] + "-trial")
    manifest["spec"].setdefault("readinessGates", []).append({"conditionType": GATE})
    trial_pod.prefer_other_nodes(manifest["spec"], replacement.old)
    return manifest


def _with_any_name(manifest: Manifest) -> Manifest:
    return manifest | {"metadata": manifest["metadata"] | {"generateName": "evenkeel-trial-"}}


def run(context: ExperimentContext, replacement: Replacement, requests: Sequence[Request]) -> Outcome | None:
    """Start, watch and remove a canary, or return None if it gets no room. Raises what `trial_pod.created` raises."""
    with trial_pod.created(context, _manifest(replacement)) as name:
        if not name:
            return None
        outcome = _watch(context, replacement, name, requests)
    # Until it has stopped, it takes quota and a place that an anti-affinity may reserve.
    for _ in attempts(replacement.old[0].spec.grace_seconds + HEALTHY_S, trial_pod.POLL_S):
        context.checkpoint()
        if context.pod(replacement.namespace, name) is None:
            break
    return outcome


def _watch(
    context: ExperimentContext, replacement: Replacement, name: str, wanted: Sequence[Request]
) -> Outcome | None:
    ready_since = first_ready = math.inf
    client, comparison, other_images = None, Comparison(), []
    deadline = clock.now() + START_TIMEOUT_S
    with ExitStack() as stack:
        while clock.now() < deadline:
            context.checkpoint()
            pod = context.pod(replacement.namespace, name)
            if pod is None or trial_pod.has_no_node(pod):
                return None
            other_images = images.changed(replacement, pod)
            if crash := crashes.crash(context.rest, pod):
                return Outcome(Cause.CRASHES, f"a new pod {crash}", other_images)
            is_ready = pod.status.condition_is_true("ContainersReady")
            ready_since = min(ready_since, clock.now()) if is_ready else math.inf
            if is_ready and first_ready == math.inf:
                first_ready, healthy_s = ready_since, trial_s(pod, 0.0)
                # An image that nobody has released gets nothing to write.
                wanted = [each for each in wanted if not (other_images and each.writes)]
                client = stack.enter_context(responses.sending(context, wanted, replacement.old[0], pod))
                deadline = clock.now() + max(healthy_s, WARM_UP_S) + responses.LAST_CALLS_S
            comparison = responses.compare(client) if client else comparison
            if is_ready and clock.now() >= ready_since + healthy_s and not comparison.is_pending:
                return Outcome(other_images=other_images, has_served=comparison.has_served)
            clock.sleep(trial_pod.POLL_S)
    if comparison.failure:
        return Outcome(Cause.FAILS_REQUESTS, comparison.failure, other_images)
    if ready_since == math.inf:
        how = "did not stay Ready" if first_ready < math.inf else f"was not Ready after {START_TIMEOUT_S:.0f} s"
        return Outcome(Cause.NOT_READY, f"a new pod {how}", other_images)
    return Outcome(Cause.UNCHECKED, "a new pod did not work steadily", other_images)


def has_stayed_healthy(pod: Pod) -> bool:
    ready = pod.status.condition("Ready")
    since = ready.last_transition_time if ready else None
    ready_s = max(0.0, clock.unix_time() - parse_timestamp(since)) if since else math.inf
    return pod.ready and ready_s >= trial_s(pod, ready_s)


def trial_s(pod: Pod, ready_s: float) -> float:
    """Return how long a Ready pod must stay so: until a liveness probe that fails would have restarted it."""
    return min(max(HEALTHY_S, until_liveness_verdict_s(pod, clock.unix_time() - ready_s)), MAX_HEALTHY_S)
