"""A short-lived pod of Evenkeel's own in the namespace of a workload."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator
from contextlib import contextmanager

from evenkeel.chaos.clients.probes import placements
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.new_pods.replacement import Manifest
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.rollback import rollback, rollback_action
from evenkeel.kube import admission, hosting
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, resource_path

POLL_S = 0.5
LIFETIME_S = 600  # it then ends by itself, even if nobody is left to remove it


@contextmanager
def created(context: ExperimentContext, manifest: Manifest) -> Iterator[str]:
    """Yield the name of the pod, or an empty string if the cluster has no room for it or rejects it.

    Raises `RestError`, and what any change of the cluster raises.
    """
    namespace, name = manifest["metadata"]["namespace"], f"evenkeel-trial-{secrets.token_hex(4)}"
    labels = placements.LABELS | manifest["metadata"]["labels"] | {placements.RUN_ID_LABEL: name}
    pod = manifest | {
        "metadata": manifest["metadata"] | {"name": name, "labels": labels},
        "spec": manifest["spec"] | {"activeDeadlineSeconds": LIFETIME_S},
    }
    for key in ("priorityClassName", "priority", "preemptionPolicy"):  # it must not preempt a pod to make room
        pod["spec"].pop(key, None)
    arguments = {"namespace": namespace, "pod": name}
    removal = rollback(remove, f"remove Pod {namespace}/{name}", context.cluster, arguments)
    with safety_session.for_cluster(context.cluster).holding([removal]):
        try:
            context.rest.post(resource_path("pods", namespace), pod, timeout_s=admission.TIMEOUT_S)
        except RestError as error:
            if admission.is_unauthorized(error) or not admission.is_rejection(error):
                raise
            name = ""
        yield name


def has_no_node(pod: Pod) -> bool:
    """Return whether the pod fits nowhere, or somebody has taken it away."""
    return bool(pod.metadata.deletion_timestamp) or hosting.found_no_room(pod) or pod.status.reason == "Evicted"


def match_fields(operator: str, nodes: Collection[str]) -> list[Manifest]:
    """Kubernetes lets each name only one node."""
    return [{"key": "metadata.name", "operator": operator, "values": [node]} for node in sorted(nodes)]


def prefer_other_nodes(spec: Manifest, pods: Collection[Pod]) -> None:
    """A node that runs one of `pods` has their image, whatever its tag means by now."""
    if nodes := {pod.spec.node_name for pod in pods} - {""}:
        affinity = spec.setdefault("affinity", {}).setdefault("nodeAffinity", {})
        preference = {"weight": 100, "preference": {"matchFields": match_fields("NotIn", nodes)}}
        affinity.setdefault("preferredDuringSchedulingIgnoredDuringExecution", []).append(preference)


@rollback_action("delete-trial-pod")
def remove(cluster: Cluster, namespace: str, pod: str) -> None:
    Rest.for_cluster(cluster).delete(resource_path("pods", namespace, pod))
