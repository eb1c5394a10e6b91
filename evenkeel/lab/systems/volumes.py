"""Creates local volumes for stateful pods: one directory on a worker for each claim.

The lab has no storage provisioner by default. A directory outlives its pod and survives a power cut of its node.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.lab import templates
from evenkeel.lab.systems.system import parse_documents

HOST_PATH_ROOT = "/var/lib/kubelet/evenkeel-volumes"  # on one of the node's persistent disks


class Disk(msgspec.Struct, frozen=True, kw_only=True):
    """A directory on one node that backs one PersistentVolumeClaim."""

    node: str
    namespace: str
    claim: str
    size: str

    @property
    def name(self) -> str:
        """The name of the PersistentVolume."""
        return f"{self.namespace}-{self.claim}"

    @property
    def path(self) -> str:
        """The directory's path on the node."""
        return f"{HOST_PATH_ROOT}/{self.name}"


def objects(disks: Sequence[Disk]) -> list[dict[str, Any]]:
    """Return the StorageClass, followed by a PersistentVolume for each disk."""
    return parse_documents(templates.text("volumes.yaml", disks=disks))


def disks(system_objects: Iterable[Mapping[str, Any]], workers: Sequence[str]) -> list[Disk]:
    """Return one disk for each claim. The members of a StatefulSet are assigned to the workers in turn."""
    return [
        Disk(
            node=workers[ordinal % len(workers)],
            namespace=item["metadata"]["namespace"],
            claim=name,
            size=claim["spec"]["resources"]["requests"]["storage"],
        )
        for item in system_objects
        for ordinal, name, claim in _iter_claims(item)
    ]


def _iter_claims(item: Mapping[str, Any]) -> Iterator[tuple[int, str, Mapping[str, Any]]]:
    """Yield the ordinal of the pod that uses each of an object's claims, the claim's name, and the claim."""
    if item["kind"] == "PersistentVolumeClaim":
        yield 0, item["metadata"]["name"], item
    if item["kind"] == "Cluster":  # CloudNativePG numbers its instances, and their claims, from 1
        claim = {"spec": {"resources": {"requests": {"storage": item["spec"]["storage"]["size"]}}}}
        for ordinal in range(item["spec"]["instances"]):
            yield ordinal, f"{item['metadata']['name']}-{ordinal + 1}", claim
    if item["kind"] == "StatefulSet":
        for claim in item["spec"].get("volumeClaimTemplates", ()):
            for ordinal in range(item["spec"]["replicas"]):
                yield ordinal, f"{claim['metadata']['name']}-{item['metadata']['name']}-{ordinal}", claim


def host_paths(system_objects: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return the hostPath directories under `HOST_PATH_ROOT` that the system's DaemonSets use on every node."""
    return [
        volume["hostPath"]["path"]
        for item in system_objects
        if item["kind"] == "DaemonSet"
        for volume in item["spec"]["template"]["spec"].get("volumes", ())
        if volume.get("hostPath", {}).get("path", "").startswith(f"{HOST_PATH_ROOT}/")
    ]
