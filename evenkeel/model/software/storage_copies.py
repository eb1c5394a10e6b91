"""Finds volumes of replicated storage that have only one copy, and so are lost with a node like a local disk."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube import unstructured
from evenkeel.kube.objects.storage import CephBlockPool, CephFilesystem, StorageClass
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.storage import claim_uses, storage_class_of
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.replication import unreplicated_state


class StorageSystem(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An entry of `storage_copies.yaml`."""

    provisioners: tuple[str, ...]
    parameters: tuple[str, ...]
    default: int | None = None


SYSTEMS = msgspec.convert(bounded_yaml.load_file(Path(__file__).with_suffix(".yaml")), tuple[StorageSystem, ...])
_BY_PROVISIONER = {provisioner: system for system in SYSTEMS for provisioner in system.provisioners}


def single_copy_claims(workload: Workload) -> Iterator[tuple[str, str]]:
    """Yield a description and the field path of each claim whose data has no second copy anywhere.

    A claim template is not reported if several members replicate their data themselves, and so need only one copy each.

    Raises:
        Unreadable: The storage classes, the claims or Ceph's pools could not be read.
    """
    if not workload.volumes and workload.kind != "StatefulSet":
        return
    classes = workload.snapshot.derive(_single_copy_classes)
    for _, claim, path in claim_uses([workload]) if classes else ():
        storage_class = storage_class_of(workload.snapshot, claim)
        if storage_class is None or storage_class.name not in classes:
            continue
        is_per_member = path.startswith("spec.volumeClaimTemplates") and workload.effective_replicas > 1
        if not is_per_member or unreplicated_state([workload]):
            yield f"keeps the only copy of volume {claim.name} on one node ({classes[storage_class.name]})", path


def _single_copy_classes(snapshot: Snapshot) -> dict[str, str]:
    reasons = (
        (storage_class.name, _why_single_copy(snapshot, storage_class))
        for storage_class in snapshot.list_objects(StorageClass)
    )
    return {name: reason for name, reason in reasons if reason}


def _why_single_copy(snapshot: Snapshot, storage_class: StorageClass) -> str:
    """Return why the volumes of a StorageClass have only one copy, or an empty string if nothing shows that."""
    parameters = storage_class.parameters or {}
    if storage_class.provisioner.endswith(".csi.ceph.com"):
        return next(_single_copy_pools(snapshot, parameters), "")
    system = _BY_PROVISIONER.get(storage_class.provisioner)
    if system is None:
        return ""
    copies_parameter = next((parameter for parameter in system.parameters if parameter in parameters), None)
    if copies_parameter is None:
        return f"{storage_class.reference} does not set {system.parameters[0]}" if system.default == 1 else ""
    return f"{storage_class.reference} has {copies_parameter}: 1" if parameters[copies_parameter].strip() == "1" else ""


def _single_copy_pools(snapshot: Snapshot, parameters: dict[str, str]) -> Iterator[str]:
    """Yield a reason for each Ceph pool of a StorageClass that may keep all copies of the data on one node.

    Source: Rook documentation, "CephBlockPool CRD" and "CephFilesystem CRD".
    """
    pools: list[tuple[str, Any]] = []
    if "fsName" in parameters:
        for system in snapshot.list_objects(CephFilesystem):
            if system.name == parameters["fsName"]:
                data = list(unstructured.mappings(system.spec, "dataPools"))
                used = [system.spec.get("metadataPool"), *(data if len(data) == 1 else ())]
                pools += [(system.reference, pool_spec) for pool_spec in used]
    else:
        named = (
            block_pool
            for block_pool in snapshot.list_objects(CephBlockPool)
            if block_pool.name == parameters.get("pool")
        )
        pools += [(block_pool.reference, block_pool.spec) for block_pool in named]
    for reference, pool in pools:
        if unstructured.get_nested(pool, "replicated.size") == 1:
            yield f"{reference} has replicated.size: 1"
        elif unstructured.get_nested(pool, "failureDomain") == "osd":
            yield f"{reference} has failureDomain: osd, which lets one node hold all copies"
