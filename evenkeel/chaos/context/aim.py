"""The objects at which a test or a plan can aim a fault, instead of letting the fault choose."""

from __future__ import annotations

from typing import ClassVar

import msgspec

from evenkeel.chaos.context.application import Application
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, resource_path

MIRROR_POD_ANNOTATION = "kubernetes.io/config.mirror"


class NamedPod(msgspec.Struct, frozen=True, tag=True):
    syntax: ClassVar[str] = '"pod/[NAMESPACE/]NAME" or one_pod(LABELS)'
    namespace: str
    name: str
    labels: str = ""  # the selector by which it was chosen, if any

    def __str__(self) -> str:
        return f"Pod {self.namespace}/{self.name}"

    def read(self, rest: Rest) -> Pod:
        """Return the pod. Raises `ClusterError` if it does not exist, or if no fault on pods may hit it."""
        pod = rest.find(resource_path("pods", self.namespace, self.name), Pod)
        if pod is None:
            raise ClusterError(f"{self} does not exist; if it is in another namespace, write pod/NAMESPACE/{self.name}")
        if _is_static_or_control_plane(pod):
            raise ClusterError(
                f"{self} is a static or control-plane pod; use a fault for its component, such as etcd-member-kill, "
                f"or one on node/{pod.spec.node_name}"
            )
        return pod


class NamedNode(msgspec.Struct, frozen=True, tag=True):
    syntax: ClassVar[str] = '"node/NAME"'
    name: str

    def __str__(self) -> str:
        return f"Node {self.name}"

    def nodes(self, cluster: Cluster) -> list[str]:
        return [self.name]


class NamedZone(msgspec.Struct, frozen=True, tag=True):
    syntax: ClassVar[str] = '"zone/NAME"'
    name: str

    def __str__(self) -> str:
        return f"Zone {self.name}"

    def nodes(self, cluster: Cluster) -> list[str]:
        return sorted(node.name for node in cluster.nodes() if node.zone == self.name)


class NamedWorkloads(msgspec.Struct, frozen=True, tag=True):
    """Several workloads in one namespace that a fault hits at once. They come first among the run's applications."""

    syntax: ClassVar[str] = ""  # only a plan names these
    applications: tuple[Application, ...]

    def __str__(self) -> str:
        return ", ".join(map(str, self.applications))


class LabelledPods(NamedWorkloads, frozen=True, tag=True):
    """All pods of `applications` that match the label selector `labels`."""

    syntax: ClassVar[str] = "all_pods(LABELS)"
    labels: str

    def __str__(self) -> str:
        return f"all pods with {self.labels} in namespace {self.applications[0].namespace}"


Aim = NamedPod | NamedNode | NamedZone | NamedWorkloads | LabelledPods


def pods_with(rest: Rest, namespace: str, labels: str) -> list[Pod]:
    """Leave out finished pods, terminating pods and Evenkeel's own. The result is sorted by name."""
    pods = rest.items(resource_path("pods", namespace), Pod, {"labelSelector": labels})
    live = (pod for pod in pods if not pod.finished and not pod.metadata.deletion_timestamp)
    theirs = (pod for pod in live if pod.labels.get("app.kubernetes.io/managed-by") != "evenkeel")
    return sorted(theirs, key=lambda pod: pod.name)


def why_not_selectable(pod: Pod) -> str:
    if _is_static_or_control_plane(pod):
        return "is a static or control-plane pod"
    if pod.controller is None:
        return "has no controller that would recreate it"
    if pod.spec.restart_policy != "Always":
        return f"has the restartPolicy {pod.spec.restart_policy}, so it may never run again"
    return "" if pod.ready else "is not Ready"


def _is_static_or_control_plane(pod: Pod) -> bool:
    """Faults on pods must spare these: they don't protect etcd's quorum, and deleting a mirror pod stops no process."""
    in_control_plane = pod.namespace == "kube-system" and pod.labels.get("tier") == "control-plane"
    return in_control_plane or MIRROR_POD_ANNOTATION in pod.annotations


def parse(text: str) -> Aim:
    """Parse the argument `on`. A pod's namespace is empty if it is left out. Raises `ValueError`."""
    kind, *names = text.split("/")
    match kind.lower(), names:
        case "pod", [name] if name:
            return NamedPod("", name)
        case "pod", [namespace, name] if namespace and name:
            return NamedPod(namespace, name)
        case "node", [name] if name:
            return NamedNode(name)
        case "zone", [name] if name:
            return NamedZone(name)
    raise ValueError(f"on={text!r}: write {NamedNode.syntax}, {NamedZone.syntax}, {NamedPod.syntax}")
