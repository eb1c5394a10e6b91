"""PersistentVolumeClaims, PersistentVolumes, StorageClasses, CSINodes and Ceph's pools."""

from __future__ import annotations

from typing import Any

from evenkeel.kube.objects.base import CustomResource, FreeText, Kind, Model, Object, default_instance
from evenkeel.kube.objects.pod import HostPath, NFSExport, Resources


class ClaimSpec(Model):
    """The spec of a PersistentVolumeClaim."""

    access_modes: list[str] | None = None
    storage_class_name: str | None = None
    volume_name: str = ""
    resources: Resources = default_instance(Resources)


class ClaimStatus(Model):
    """The status of a PersistentVolumeClaim."""

    phase: str = ""


@Kind("persistentvolumeclaims")
class PersistentVolumeClaim(Object):
    """A PersistentVolumeClaim resource, or a StatefulSet's claim template."""

    spec: ClaimSpec = default_instance(ClaimSpec)
    status: ClaimStatus = default_instance(ClaimStatus)


class CSIVolume(Model):
    """The CSI source of a PersistentVolume. Of its attributes, only the server that NFS drivers mount is kept."""

    driver: str = ""
    volume_attributes: NFSExport | None = None


class VolumeSpec(Model):
    """The spec of a PersistentVolume. `host_path` and `local` volumes are lost with their node."""

    storage_class_name: str = ""
    access_modes: list[str] | None = None
    host_path: HostPath | None = None
    local: HostPath | None = None
    node_affinity: dict[str, Any] | None = None
    nfs: NFSExport | None = None
    csi: CSIVolume | None = None

    @property
    def is_reachable_from_any_node(self) -> bool:
        """Whether the volume is neither a directory of a node nor restricted to some nodes."""
        return not (self.host_path or self.local or self.node_affinity)

    @property
    def nfs_server(self) -> str:
        """The host name or address of the volume's NFS server, or an empty string."""
        export = self.nfs or (self.csi.volume_attributes if self.csi is not None else None)
        return export.server if export is not None else ""


@Kind("persistentvolumes", namespaced=False)
class PersistentVolume(Object):
    """A PersistentVolume resource."""

    spec: VolumeSpec = default_instance(VolumeSpec)


class TopologyLabel(Model):
    """A node label with the values for which a volume may be provisioned."""

    key: str = ""
    values: list[str] | None = None


class Topology(Model):
    """An entry of a StorageClass's `allowedTopologies`."""

    match_label_expressions: list[TopologyLabel] | None = None


@Kind("storageclasses", "storage.k8s.io", namespaced=False)
class StorageClass(Object):
    """A StorageClass resource, with the API's defaults.

    Source: Kubernetes documentation, "Storage Classes".
    """

    provisioner: str = ""
    volume_binding_mode: str = "Immediate"
    reclaim_policy: str = "Delete"
    parameters: dict[str, FreeText] | None = None
    allowed_topologies: list[Topology] | None = None


@Kind("cephblockpools", "ceph.rook.io")
class CephBlockPool(CustomResource):
    """A CephBlockPool resource of Rook."""


@Kind("cephfilesystems", "ceph.rook.io", creates_pods=True)
class CephFilesystem(CustomResource):
    """A CephFilesystem resource of Rook."""


class VolumeNodeResources(Model):
    """The number of volumes that a driver can attach to a node. None means any number."""

    count: int | None = None


class CSINodeDriver(Model):
    """A CSI driver on one node."""

    name: str = ""
    allocatable: VolumeNodeResources | None = None


class CSINodeSpec(Model):
    """The spec of a CSINode."""

    drivers: list[CSINodeDriver] | None = None


@Kind("csinodes", "storage.k8s.io", namespaced=False)
class CSINode(Object):
    """A CSINode resource, which has the name of its node."""

    spec: CSINodeSpec = default_instance(CSINodeSpec)

    @property
    def volume_limits(self) -> dict[str, int]:
        """The most volumes that can be attached to the node, by the name of each driver that has a limit."""
        return {
            driver.name: driver.allocatable.count
            for driver in self.spec.drivers or ()
            if driver.allocatable is not None and driver.allocatable.count is not None
        }
