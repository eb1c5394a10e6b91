"""Persistent volume claims: the workloads that use them, and whether their data is tied to a node or zone."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workload

DEFAULT_CLASS_ANNOTATIONS = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)
LEGACY_CLASS_ANNOTATION = "volume.beta.kubernetes.io/storage-class"
MULTI_NODE_ACCESS_MODES = frozenset({"ReadWriteMany", "ReadOnlyMany"})
"""The access modes with which several nodes can mount a claim.

Source: Kubernetes documentation, "Persistent Volumes".
"""
NO_PROVISIONER = "kubernetes.io/no-provisioner"
NODE_LOCAL_PROVISIONERS = frozenset(
    {
        NO_PROVISIONER,
        "rancher.io/local-path",
        "openebs.io/local",
        "local.csi.openebs.io",
        "zfs.csi.openebs.io",
        "topolvm.io",
        "topolvm.cybozu.com",
        "hostpath.csi.k8s.io",
        "k8s.io/minikube-hostpath",
        "microk8s.io/hostpath",
        "docker.io/hostpath",
        "yodaplugin.csi.alibabacloud.com",
    }
)
"""Provisioners whose volumes are on one node, and are lost with it."""
ZONAL_PROVISIONERS = frozenset(
    {
        "ebs.csi.aws.com",
        "kubernetes.io/aws-ebs",
        "pd.csi.storage.gke.io",
        "kubernetes.io/gce-pd",
        "disk.csi.azure.com",
        "kubernetes.io/azure-disk",
        "cinder.csi.openstack.org",
        "kubernetes.io/cinder",
        "diskplugin.csi.alibabacloud.com",
        "com.tencent.cloud.csi.cbs",
        "csi.vsphere.vmware.com",
        "dobs.csi.digitalocean.com",
        "csi.hetzner.cloud",
    }
)
"""Provisioners whose volumes are in one zone, and can't follow a pod to another."""


def storage_class_of(snapshot: Snapshot, claim: PersistentVolumeClaim) -> StorageClass | None:
    """Return the claim's StorageClass, or None. A claim that names none gets the newest default class.

    An empty storageClassName means no class.

    Source: Kubernetes documentation, "Storage Classes".
    """
    name = claim.spec.storage_class_name
    name = claim.annotations.get(LEGACY_CLASS_ANNOTATION) if name is None else name
    if name is not None:
        return snapshot.get_object(StorageClass, "", name)
    defaults = [
        c
        for c in snapshot.list_objects(StorageClass)
        if any(c.annotations.get(key) == "true" for key in DEFAULT_CLASS_ANNOTATIONS)
    ]
    return max(defaults, key=lambda storage_class: storage_class.metadata.creation_timestamp or "", default=None)


def node_local_backing(snapshot: Snapshot, claim: PersistentVolumeClaim) -> str:
    """Return the hostPath, local volume or provisioner that ties the claim's data to one node, or "" if none is
    known.
    """
    volume = snapshot.get_object(PersistentVolume, "", claim.spec.volume_name)
    if volume is not None and volume.spec.host_path:
        return f"hostPath {volume.spec.host_path.path}"
    if volume is not None and volume.spec.local:
        return f"local {volume.spec.local.path}"
    storage_class = storage_class_of(snapshot, claim)
    if storage_class is None or not is_node_local(snapshot, storage_class):
        return ""
    # A class of volumes that were created by hand may mix local and network volumes, so the bound one decides.
    if storage_class.provisioner == NO_PROVISIONER and volume is not None and volume.spec.is_reachable_from_any_node:
        return ""
    return storage_class.provisioner


def is_node_local(snapshot: Snapshot, storage_class: StorageClass) -> bool:
    """Return whether volumes of the class are on one node.

    A class without a provisioner groups volumes that were created by hand, which may also be NFS exports or iSCSI
    targets. It is assumed to be local unless its volumes show otherwise.
    """
    if storage_class.provisioner != NO_PROVISIONER:
        return storage_class.provisioner in NODE_LOCAL_PROVISIONERS
    volumes = snapshot.list_objects(PersistentVolume)
    members = [volume.spec for volume in volumes if volume.spec.storage_class_name == storage_class.name]
    return not members or not all(member.is_reachable_from_any_node for member in members)


class ClaimUse(NamedTuple):
    """A workload's use of a claim, by name or through a volumeClaimTemplate. `path` is the field that names it."""

    workload: Workload
    claim: PersistentVolumeClaim
    path: str


def claim_uses(workloads: Iterable[Workload]) -> Iterator[ClaimUse]:
    """Yield the claims that the workloads use. References to missing claims are skipped.

    A StatefulSet's claim template is represented by the claim of its pod 0, or by itself if that claim is absent.
    """
    for workload in workloads:
        snapshot = workload.snapshot
        namespace = workload.namespace
        for index, volume in workload.volumes:
            if volume.persistent_volume_claim:
                claim = snapshot.get_object(PersistentVolumeClaim, namespace, volume.persistent_volume_claim.claim_name)
                if claim is not None:
                    yield ClaimUse(workload, claim, f"{workload.spec_path}.volumes[{index}]")
        if isinstance(workload.object, StatefulSet):
            for index, template in enumerate(workload.object.spec.volume_claim_templates or ()):
                first_claim = snapshot.get_object(
                    PersistentVolumeClaim, namespace, f"{template.name}-{workload.name}-0"
                )
                yield ClaimUse(workload, first_claim or template, f"spec.volumeClaimTemplates[{index}]")
