"""Guesses what operators would create. Manifests contain custom resources, but not the pods created for them."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.permissions import by_account
from evenkeel.kube.snapshot.views.template_owners import is_fully_known
from evenkeel.kube.snapshot.views.workloads import all_workloads

GROUPS_WITHOUT_PODS = (
    "k8s.io",
    "istio.io",
    "cert-manager.io",
    "kyverno.io",
    "keda.sh",
    "external-secrets.io",
    "bitnami.com",
    "traefik.io",
    "projectcalico.org",
    "cilium.io",
)
"""Suffixes of the API groups whose objects never cause pods to be created."""
KINDS_WITHOUT_PODS = frozenset({"ServiceMonitor", "PodMonitor", "PrometheusRule", "Probe", "AppProject"})


def possible_owner(snapshot: Snapshot, namespace: str, name: str = "") -> str:
    """Return `Kind name` of a custom resource in the namespace whose operator may create pods, or an empty string.

    With `name`, the operator must also be likely to create the Service of that name: it contains the name of the custom
    resource, or ends in `-operated` as the Prometheus operator's do. The result is always empty for a live cluster.
    """
    for custom in _custom_resources(snapshot, namespace):
        if not name or custom.name in name or name.endswith("-operated"):
            return f"{custom.kind} {custom.name}"
    return ""


def _custom_resources(snapshot: Snapshot, namespace: str) -> Iterator[Object]:
    if not snapshot.live:
        yield from (
            obj for obj in snapshot.other_objects if _may_create_pods(obj) and (obj.namespace or "default") == namespace
        )
        for kind in ALL_KINDS:
            if kind.creates_pods:
                resources = snapshot.list_in_namespace(kind.model, namespace)
                yield from (resource for resource in resources if not is_fully_known(resource, snapshot))


def workload_allowed_to_update(snapshot: Snapshot, namespace: str, resource: str) -> str:
    """Return the reference of a workload in the namespace whose service account may update or patch `resource`.

    Some applications label their leader's pod, or write their leader into Endpoints. The result is empty if there is no
    such workload, and always for a live cluster.
    """
    if snapshot.live:
        return ""
    accounts = snapshot.derive(by_account)
    for workload in snapshot.derive(all_workloads):
        permissions = (
            accounts.get((namespace, workload.spec.effective_service_account))
            if workload.namespace == namespace
            else None
        )
        if permissions is not None and permissions.allows(("update", "patch"), "", resource):
            return workload.reference
    return ""


def _may_create_pods(obj: Object) -> bool:
    group = obj.api_version.rpartition("/")[0]
    return "." in group and not group.endswith(GROUPS_WITHOUT_PODS) and obj.kind not in KINDS_WITHOUT_PODS
