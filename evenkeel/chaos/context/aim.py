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
    """One pod of the first application."""

    syntax: ClassVar[str] = "pod/[NAMESPACE/]NAME"
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"Pod {self.namespace}/{self.name}"

    def read(self, rest: Rest) -> Pod:
        """Return the pod. Raises `ClusterError` if it does not exist, or if no fault on pods may hit it."""
        pod = rest.find(resource_path("pods", self.namespace, self.name), Pod)
        if pod is None:
            raise ClusterError(f"{self} does not exist; if it is in another namespace, write pod/NAMESPACE/{self.name}")
        # Faults on pods do not guard etcd's quorum, and deleting a mirror pod stops no process.
        in_control_plane = pod.namespace == "kube-system" and pod.labels.get("tier") == "control-plane"
        if in_control_plane or MIRROR_POD_ANNOTATION in pod.annotations:
            raise ClusterError(
                f"{self} is a static or control-plane pod; use a fault for its component, such as etcd-member-kill, "
                f"or one on node/{pod.spec.node_name}"
            )
        return pod


class NamedNode(msgspec.Struct, frozen=True, tag=True):
    """One node."""

    syntax: ClassVar[str] = "node/NAME"
    name: str

    def __str__(self) -> str:
        return f"Node {self.name}"

    def nodes(self, cluster: Cluster) -> list[str]:
        """Return the node's name in a list."""
        return [self.name]


class NamedZone(msgspec.Struct, frozen=True, tag=True):
    """All nodes of one zone."""

    syntax: ClassVar[str] = "zone/NAME"
    name: str

    def __str__(self) -> str:
        return f"Zone {self.name}"

    def nodes(self, cluster: Cluster) -> list[str]:
        """Return the sorted names of the zone's nodes. Raises `ClusterError` if they can't be read."""
        return sorted(node.name for node in cluster.nodes() if node.zone == self.name)


class NamedWorkloads(msgspec.Struct, frozen=True, tag=True):
    """The first applications of a run, which are in one namespace and are hit at once."""

    syntax: ClassVar[str] = ""  # only a plan names these
    applications: tuple[Application, ...]

    def __str__(self) -> str:
        return ", ".join(map(str, self.applications))


Aim = NamedPod | NamedNode | NamedZone | NamedWorkloads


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
    raise ValueError(f"on={text!r}: write {NamedPod.syntax}, {NamedNode.syntax} or {NamedZone.syntax}")
