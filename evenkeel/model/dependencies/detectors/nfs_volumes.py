"""Finds the workloads that mount a volume from an NFS server which runs in the cluster."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Component, Inventory


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield an edge from each workload to the Service of each NFS server that it mounts.

    The edge is inferred, because requests that do not touch the volume may still succeed.
    """
    servers_by_claim = _servers_by_claim(inventory)
    for component in inventory.components:
        for field, server in _servers(component, servers_by_claim.get(component.namespace, {})):
            named = inventory.services.resolve(server.lower().rstrip("."), component.namespace)
            service = inventory.services.follow_aliases(named)
            if service is not None and not component.is_behind(service):
                evidence = f"{component.reference}: {field} is on the NFS server {service.name}"
                yield Edge(component.reference, service.reference, Strength.INFERRED, evidence)


def _servers_by_claim(inventory: Inventory) -> dict[str, dict[str, str]]:
    """Return the NFS server of each claim that has one, by the claim's namespace and name."""
    by_volume = {volume.name: volume.spec.nfs_server for volume in inventory.snapshot.list_objects(PersistentVolume)}
    servers: dict[str, dict[str, str]] = defaultdict(dict)
    for claim in inventory.snapshot.list_objects(PersistentVolumeClaim):
        if server := by_volume.get(claim.spec.volume_name):
            servers[claim.namespace][claim.name] = server
    return servers


def _servers(component: Component, servers_by_claim: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the description and the server of each NFS volume of the component."""
    for volume in component.spec.volumes or ():
        claim = volume.persistent_volume_claim
        if volume.nfs is not None:
            yield f"volume {volume.name}", volume.nfs.server
        elif claim is not None and claim.claim_name in servers_by_claim:
            yield f"volume {volume.name}", servers_by_claim[claim.claim_name]
    if isinstance(component.object, StatefulSet):
        for template in component.object.spec.volume_claim_templates or ():
            if server := servers_by_claim.get(f"{template.name}-{component.object.name}-0"):
                yield f"volume {template.name}", server
