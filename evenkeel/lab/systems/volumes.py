"""Disks for stateful pods: a directory on a worker for each claim. It outlives the pod, and the node's power.

The lab has no provisioner of storage. Local volumes, made beforehand, are what databases are often given anyway.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import msgspec

from evenkeel.lab import templates
from evenkeel.lab.systems.system import documents

FOLDER = "/var/lib/kubelet/evenkeel-volumes"  # one of the directories that a node keeps


class Disk(msgspec.Struct, frozen=True, kw_only=True):
    """One directory of one node, and the claim that it is for."""

    node: str
    namespace: str
    claim: str
    size: str

    @property
    def name(self) -> str:
        return f"{self.namespace}-{self.claim}"

    @property
    def path(self) -> str:
        return f"{FOLDER}/{self.name}"


def objects(disks: Sequence[Disk]) -> list[dict[str, Any]]:
    """Their StorageClass, and a PersistentVolume for each."""
    return documents(templates.text("volumes.yaml", disks=disks))


def disks(system: Iterable[Mapping[str, Any]], workers: Sequence[str]) -> list[Disk]:
    """One for each claim: that of the first member of a StatefulSet on the first worker, and so on."""
    return [
        Disk(
            node=workers[number % len(workers)],
            namespace=one["metadata"]["namespace"],
            claim=name,
            size=claim["spec"]["resources"]["requests"]["storage"],
        )
        for one in system
        for number, name, claim in _claims(one)
    ]


def _claims(one: Mapping[str, Any]) -> Iterator[tuple[int, str, Mapping[str, Any]]]:
    """The claims of an object: the number of the member that uses each, its name, and what it asks for."""
    if one["kind"] == "PersistentVolumeClaim":
        yield 0, one["metadata"]["name"], one
    if one["kind"] == "StatefulSet":
        for claim in one["spec"].get("volumeClaimTemplates", ()):
            for number in range(one["spec"]["replicas"]):
                yield number, f"{claim['metadata']['name']}-{one['metadata']['name']}-{number}", claim


def folders(system: Iterable[Mapping[str, Any]]) -> list[str]:
    """Of every node: what a DaemonSet keeps there, outside of any claim."""
    return [
        volume["hostPath"]["path"]
        for one in system
        if one["kind"] == "DaemonSet"
        for volume in one["spec"]["template"]["spec"].get("volumes", ())
        if volume.get("hostPath", {}).get("path", "").startswith(f"{FOLDER}/")
    ]
