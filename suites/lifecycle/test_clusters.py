"""Many clusters with one hub (Open Cluster Management): a redundant hub, and connected clusters."""

from __future__ import annotations

from evenkeel.audit.lifecycle import access_keys, members
from evenkeel.audit.nouns import Expect, Leases, Profile, Snapshot, Workloads, control
from evenkeel.kube.loose import condition, text, whole
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.objects.delivery import ManagedCluster, Placement
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.leases import CLOCKS_S

HUB = ("open-cluster-management", "open-cluster-management-hub")
ACCEPTED = "HubAcceptedManagedCluster"
CONDITIONS = {
    ACCEPTED: "the hub has not accepted it",
    "ManagedClusterJoined": "it has not joined",
    "ManagedClusterConditionAvailable": "it is not available",
}
LEASE = "managed-cluster-lease"
LEASE_S = 60  # where spec.leaseDurationSeconds is 0
GRACE = 5  # leases long: the hub's own patience (pkg/registration/hub/lease)


@control(
    "LCM-04",
    "The multi-cluster hub is redundant, its clusters are available, and it holds no credentials for them",
    severity="high",
    live=True,
    cluster_wide=True,
    reason="When the hub fails, nothing is delivered or moved between clusters. If it holds credentials, an attacker "
    "on the hub controls every cluster.",
    remedy="Run the hub with three control-plane nodes; check the klusterlet of missing clusters; let clusters pull "
    "their work instead of storing their credentials.",
    source="S1-8, S1-13, S1-17, S1-18, S1-20, S1-21, S1-22",
)
def test_hub(workloads: Workloads, snapshot: Snapshot, leases: Leases, profile: Profile, expect: Expect) -> None:
    """Where there are ManagedClusters: every Deployment in the hub's namespaces has `lifecycle.min_hub_replicas` Ready
    pods; each cluster is accepted, has joined and is available (conditions), its Lease was renewed within five times
    its duration, as the hub requires; each Placement is satisfied; and no Secret holds a cluster's credentials (by the
    labels of KubeVela and Argo CD, or the names in `lifecycle.cluster_keys`), except those that ManagedServiceAccounts
    rotate and the agent's own towards the hub.
    """
    clusters = snapshot.of(ManagedCluster)
    if not clusters:
        expect.not_applicable("there is no ManagedCluster: this cluster is not a hub")
    for workload in workloads.everywhere():
        if workload.namespace in HUB and workload.kind == "Deployment" and workload.effective_replicas > 0:
            members.ready(workload, profile.lifecycle.min_hub_replicas, expect)
    for cluster in clusters:
        _there(cluster, leases, expect)
    for placement in snapshot.of(Placement):
        found = condition(placement.status, "PlacementSatisfied")
        said = text(found, "status")
        message = f"not satisfied: {text(found, 'message') or 'no decision yet'}"
        expect(placement, said == "True", message, path="status.conditions[PlacementSatisfied]", value=said)
    try:
        for secret, path in access_keys.of_clusters(workloads):
            expect(secret, False, "the hub holds a cluster's credentials", path=path, value=secret.name)
    except Unreadable as error:
        expect.uncertain("hub", f"can't tell whether it holds clusters' credentials: {error}")


def _there(cluster: ManagedCluster, leases: Leases, expect: Expect) -> None:
    accepted = cluster.spec.get("hubAcceptsClient")
    if not expect(cluster, accepted is True, CONDITIONS[ACCEPTED], path="spec.hubAcceptsClient", value=accepted):
        return
    for kind, wrong in CONDITIONS.items():
        found = condition(cluster.status, kind)
        message = f"{wrong}: {text(found, 'message')}".rstrip(": ")
        said = text(found, "status")
        expect(cluster, said == "True", message, path=f"status.conditions[{kind}]", value=said)
    lease = leases.snapshot.named(Lease, cluster.name, LEASE)
    age = None if lease is None else leases.age_s(lease)
    patience = GRACE * (whole(cluster.spec, "leaseDurationSeconds") or LEASE_S)
    renewed = "never" if age is None else f"{age:.0f} s ago"
    message = f"its agent renewed the Lease {renewed}, allowed are {patience} s" if lease else "has no Lease on the hub"
    fresh = age is not None and age <= patience + CLOCKS_S
    value = lease and lease.spec.renew_time
    expect(cluster, fresh, message, path=f"Lease {cluster.name}/{LEASE} spec.renewTime", value=value)
