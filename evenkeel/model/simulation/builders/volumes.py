"""Finds the nodes from which the volumes of a pod can be reached.

Source: Kubernetes documentation, "Persistent Volumes" and "Storage Classes".
"""

from __future__ import annotations

import re

import msgspec

from evenkeel.kube.node_matching import HOSTNAME_LABEL
from evenkeel.kube.objects.cluster import ZONE_LABELS
from evenkeel.kube.objects.pod import NodeSelector, NodeSelectorTerm, Requirement
from evenkeel.kube.objects.storage import ClaimSpec, PersistentVolume, PersistentVolumeClaim, StorageClass
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.scheduling.pods import Claim
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.builders.reading import list_if_readable

MULTI_NODE_ACCESS_MODES = {"ReadWriteMany", "ReadOnlyMany"}
_MIGRATED_DRIVERS = {
    "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
    "kubernetes.io/azure-disk": "disk.csi.azure.com",
    "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
}
"""The CSI drivers that attach the volumes of former in-tree provisioners."""
_LOCAL_STORAGE = re.compile(r"no-provisioner|local-?(path|storage|pv)|local\.|/local$|hostpath|topolvm|lvm|directpv")
_NO_PROVISIONER = "kubernetes.io/no-provisioner"
_DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"
_PROVISIONER_ANNOTATIONS = ("volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner")


class Volumes:
    """The claims, volumes and storage classes of a snapshot."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._claims = {claim.key: claim for claim in list_if_readable(snapshot, PersistentVolumeClaim)}
        self._volumes = {volume.name: volume for volume in list_if_readable(snapshot, PersistentVolume)}
        classes = list_if_readable(snapshot, StorageClass)
        self._provisioners = {item.name: item.provisioner for item in classes}
        defaults = (item.name for item in classes if item.annotations.get(_DEFAULT_CLASS_ANNOTATION) == "true")
        self._default_class = next(defaults, "")
        self._local_classes: dict[str, bool] = {}

    def claim(self, namespace: str, name: str, node: NodeInfo | None, template: ClaimSpec | None = None) -> Claim:
        """Return the claim that a pod on `node` mounts. `template` stands for a claim that does not exist yet.

        If its volume is not known, a ReadWriteOnce claim is assumed to be a disk in the node's zone, or on the node for
        a local storage class.
        """
        existing = self._claims.get((namespace, name))
        spec = existing.spec if existing is not None else template or ClaimSpec()
        modes = spec.access_modes or ()
        single_node = bool(modes) and MULTI_NODE_ACCESS_MODES.isdisjoint(modes)
        volume = self._volumes.get(spec.volume_name)
        # `affinity` selects the nodes that can reach the volume. None means that every node can.
        if volume is None:
            storage_class = self._default_class if spec.storage_class_name is None else spec.storage_class_name
            node_local = self._is_local_class(storage_class) or _has_local_provisioner(existing)
            affinity = _in_zones([node.zone]) if single_node and node is not None and node.zone else None
        else:
            affinity = _volume_affinity(volume)
            node_local = volume.spec.local is not None or volume.spec.host_path is not None or _names_host(affinity)
            if affinity is not None and node is not None and node.synthetic:  # a made-up node lacks the real labels
                affinity = None if node_local else _in_zones([node.zone])
        if node_local and node is not None and (volume is None or affinity is None):
            affinity = _selector(NodeSelectorTerm(match_fields=[_one_of("metadata.name", [node.name])]))
        driver = self._provisioners.get(spec.storage_class_name or "", "")
        if volume is not None:
            driver = volume.spec.csi.driver if volume.spec.csi else _MIGRATED_DRIVERS.get(driver, "")
        return Claim(namespace, name, single_node, "ReadWriteOncePod" in modes, node_local, affinity, driver)

    def _is_local_class(self, name: str) -> bool:
        if name not in self._local_classes:
            self._local_classes[name] = self._has_local_volumes(name)
        return self._local_classes[name]

    def _has_local_volumes(self, storage_class: str) -> bool:
        """Return whether the volumes of a storage class seem to be tied to one node.

        The existing volumes decide if the class has no provisioner or no StorageClass object. Otherwise the name of the
        provisioner decides, or that of the class if the provisioner is not known.
        """
        provisioner = self._provisioners.get(storage_class, storage_class)
        volumes = [volume.spec for volume in self._volumes.values() if volume.spec.storage_class_name == storage_class]
        if provisioner == _NO_PROVISIONER:  # volumes that were created by hand may be NFS exports
            return not volumes or not all(spec.is_reachable_from_any_node for spec in volumes)
        if storage_class and volumes and storage_class not in self._provisioners:  # it only pairs claims with volumes
            return all(spec.host_path or spec.local for spec in volumes)
        return _LOCAL_STORAGE.search(provisioner) is not None


def _has_local_provisioner(claim: PersistentVolumeClaim | None) -> bool:
    """Return whether the claim names a local provisioner, as it does in a dump that lacks volumes and classes."""
    return claim is not None and any(
        _LOCAL_STORAGE.search(claim.annotations.get(key, "")) for key in _PROVISIONER_ANNOTATIONS
    )


def _volume_affinity(volume: PersistentVolume) -> NodeSelector | None:
    try:
        affinity = msgspec.convert((volume.spec.node_affinity or {}).get("required"), NodeSelector | None)
    except msgspec.ValidationError:
        affinity = None
    zones = next((volume.labels[label] for label in ZONE_LABELS if label in volume.labels), "")
    return affinity or (_in_zones(zones.split("__")) if zones else None)


def _names_host(affinity: NodeSelector | None) -> bool:
    terms = (affinity and affinity.node_selector_terms) or ()
    requirements = [requirement for term in terms for requirement in term.match_expressions or ()]
    return len(terms) == 1 and any(r.key == HOSTNAME_LABEL and len(r.values or ()) == 1 for r in requirements)


def _in_zones(zones: list[str]) -> NodeSelector:
    return _selector(*(NodeSelectorTerm(match_expressions=[_one_of(label, zones)]) for label in ZONE_LABELS))


def _one_of(key: str, values: list[str]) -> Requirement:
    return Requirement(key=key, operator="In", values=values)


def _selector(*terms: NodeSelectorTerm) -> NodeSelector:
    return NodeSelector(node_selector_terms=list(terms))
