"""Nodes, Namespaces, Leases, ConfigMaps and Secrets."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import FreeText, Kind, Metadata, Model, Object, Status, default_instance


class Taint(Model):
    """An entry of a node's `spec.taints`."""

    key: str = ""
    value: str = ""
    effect: str = ""


class NodeSpec(Model):
    """The spec of a Node."""

    unschedulable: bool = False
    taints: list[Taint] | None = None
    provider_id: str = msgspec.field(default="", name="providerID")
    pod_cidr: str = msgspec.field(default="", name="podCIDR")


class NodeAddress(Model):
    """An entry in a Node's `status.addresses`."""

    type: str = ""
    address: str = ""


class NodeInfo(Model):
    """The `status.nodeInfo` of a Node."""

    kubelet_version: str = ""
    kube_proxy_version: str = ""
    os_image: str = ""
    architecture: str = ""
    boot_id: str = msgspec.field(default="", name="bootID")


class NodeStatus(Status):
    """The status of a Node."""

    addresses: list[NodeAddress] | None = None
    node_info: NodeInfo = default_instance(NodeInfo)
    allocatable: dict[str, str | int | float] | None = None
    capacity: dict[str, str | int | float] | None = None


PREREQUISITE_LABEL = "evenkeel.dev/prerequisite"  # on kind, of the prerequisites' pods and of their node
CONTROL_PLANE_LABELS = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")
ETCD_LABEL = "node-role.kubernetes.io/etcd"  # k3s, RKE and RKE2
WORKER_LABEL = "node-role.kubernetes.io/worker"
ZONE_LABELS = ("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone")


@Kind("nodes", namespaced=False)
class Node(Object):
    """A Node resource."""

    spec: NodeSpec = default_instance(NodeSpec)
    status: NodeStatus = default_instance(NodeStatus)

    @property
    def ready(self) -> bool:
        """Whether the node's Ready condition is true."""
        return self.status.condition_is_true("Ready")

    @property
    def control_plane(self) -> bool:
        """Whether the node has a control-plane role label."""
        return any(label in self.labels for label in CONTROL_PLANE_LABELS)

    @property
    def has_etcd_role(self) -> bool:
        """Whether the node's role labels say that it runs a member of etcd."""
        return self.labels.get(ETCD_LABEL, "false") != "false"

    @property
    def is_worker(self) -> bool:
        """Whether the node is there for applications, and not for the control plane or for etcd alone."""
        return not self.control_plane and (not self.has_etcd_role or WORKER_LABEL in self.labels)

    @property
    def is_virtual(self) -> bool:
        """Whether it stands for a serverless platform, such as Fargate, and is no machine that its user can reach."""
        return (
            self.labels.get("eks.amazonaws.com/compute-type") == "fargate"
            or self.labels.get("type") == "virtual-kubelet"
            or any(taint.key == "virtual-kubelet.io/provider" for taint in self.spec.taints or ())
        )

    @property
    def is_for_prerequisites(self) -> bool:
        """Whether it runs only stand-ins for what a real cluster has elsewhere. No plan disrupts such a node."""
        return PREREQUISITE_LABEL in self.labels

    @property
    def schedulable(self) -> bool:
        """Whether a pod without tolerations may be scheduled here: no cordon, no NoSchedule or NoExecute taint.

        Source: Kubernetes documentation, "Taints and Tolerations".
        """
        if self.spec.unschedulable:
            return False
        return not any(t.effect in ("NoSchedule", "NoExecute") for t in self.spec.taints or ())

    @property
    def zone(self) -> str:
        """The value of the node's zone label, or an empty string."""
        return next((self.labels[label] for label in ZONE_LABELS if self.labels.get(label)), "")

    @property
    def addresses(self) -> list[str]:
        """All addresses in the node's status, of any type."""
        return [a.address for a in self.status.addresses or ()]

    @property
    def address(self) -> str:
        """The node's first InternalIP, or an empty string if it has none yet."""
        return next((a.address for a in self.status.addresses or () if a.type == "InternalIP"), "")

    @property
    def role(self) -> str:
        """The node's role, which is "control-plane" or "worker"."""
        return "control-plane" if self.control_plane else "worker"


@Kind("namespaces", namespaced=False)
class Namespace(Object):
    """A Namespace resource."""

    status: Status = default_instance(Status)


class LeaseSpec(Model):
    """The spec of a Lease."""

    holder_identity: str | None = None
    lease_duration_seconds: int | None = None
    acquire_time: str | None = None
    renew_time: str | None = None
    lease_transitions: int | None = None


@Kind("leases", "coordination.k8s.io")
class Lease(Object):
    """A Lease resource, as used for leader election and heartbeats."""

    spec: LeaseSpec = default_instance(LeaseSpec)


class _Versioned(Metadata):
    resource_version: str = ""


class VersionedLease(Lease):
    """A Lease that includes its `metadata.resourceVersion`."""

    metadata: _Versioned = default_instance(_Versioned)


@Kind("configmaps")
class ConfigMap(Object):
    """A ConfigMap resource, without its binary data."""

    data: dict[str, FreeText] | None = None
    immutable: bool | None = None


@Kind("secrets", metadata_only=True)
class Secret(Object):
    """The metadata and type of a Secret. There is no field for its data, so none can be kept, saved or printed."""

    type: str = ""
