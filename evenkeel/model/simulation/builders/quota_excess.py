"""Adds up what the pods of manifests are charged by their ResourceQuotas."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import repeat

from evenkeel.kube.objects.policy import ResourceQuota
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.simulation.builders.admission_defaults import with_admission_defaults
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.quotas import Quota


def quota_excess(snapshot: Snapshot) -> dict[tuple[str, str, str], int]:
    """Return by how much the replicas exceed their quotas, by namespace, the quota's reference and resource name."""
    amounts: dict[tuple[str, str, str], int] = {}
    for quota in list_if_readable(snapshot, ResourceQuota):
        free = Quota(quota, _pods(snapshot, quota.namespace), defaults_known=True).free
        amounts |= {(quota.namespace, quota.reference, name): -amount for name, amount in free.items() if amount < 0}
    return amounts


def _pods(snapshot: Snapshot, namespace: str) -> Iterator[PodInfo]:
    for workload in all_workloads(snapshot):
        if workload.namespace == namespace and workload.replicated:
            spec = with_admission_defaults(workload.spec, namespace, snapshot)
            yield from repeat(PodInfo(namespace, workload.pod_labels, spec), workload.effective_replicas)
