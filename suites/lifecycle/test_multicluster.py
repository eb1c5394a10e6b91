"""Many clusters with one hub (Open Cluster Management): a redundant hub, and connected clusters."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Leases, Snapshot, Workloads, control
from evenkeel.audit.lifecycle import access_keys, members
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.objects.delivery import ManagedCluster, Placement
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.leases import CLOCK_SKEW_S
from evenkeel.kube.unstructured import condition, integer, text

HUB_NAMESPACES = ("open-cluster-management", "open-cluster-management-hub")
ACCEPTED_CONDITION = "HubAcceptedManagedCluster"
PROBLEM_BY_CONDITION = {
    ACCEPTED_CONDITION: "the hub has not accepted it",
    "ManagedClusterJoined": "it has not joined",
    "ManagedClusterConditionAvailable": "it is not available",
}
LEASE_NAME = "managed-cluster-lease"
DEFAULT_LEASE_DURATION_S = 60  # where spec.leaseDurationSeconds is 0
LEASE_GRACE_FACTOR = 5  # the hub waits this many lease durations (pkg/registration/hub/lease)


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
)
def test_hub_is_redundant_and_clusters_are_available(
    workloads: Workloads, snapshot: Snapshot, leases: Leases, expect: Expect
) -> None:
    """This control applies if there are ManagedClusters. Every Deployment in the hub's namespaces must have three Ready
    pods. Each cluster's conditions must show that it is accepted, joined and available, and its Lease must have been
    renewed within five times its duration, as the hub requires. Each Placement must be satisfied. No Secret may hold a
    cluster's credentials (recognised by the labels of KubeVela and Argo CD, or the names in `lifecycle.cluster_keys`),
    except those that ManagedServiceAccounts rotate and the agent's own credentials for the hub.
    """
    clusters = snapshot.list_objects(ManagedCluster)
    if not clusters:
        expect.not_applicable("there is no ManagedCluster: this cluster is not a hub")
    for workload in workloads.in_all_namespaces():
        if workload.namespace in HUB_NAMESPACES and workload.replicated and workload.effective_replicas > 0:
            members.check_ready_replicas(workload, thresholds.MIN_HUB_REPLICAS, expect)
    for cluster in clusters:
        _check_managed_cluster(cluster, leases, expect)
    for placement in snapshot.list_objects(Placement):
        reported = condition(placement.status, "PlacementSatisfied")
        status = text(reported, "status")
        message = f"the placement is not satisfied: {text(reported, 'message') or 'no decision yet'}"
        expect(placement, status == "True", message, path="status.conditions[PlacementSatisfied]", value=status)
    try:
        for secret, path in access_keys.cluster_credentials(workloads):
            expect(secret, False, "stores a cluster's credentials on the hub cluster", path=path, value=secret.name)
    except Unreadable as error:
        expect.uncertain(
            "hub", f"can't tell whether it stores credentials of managed clusters: {error}", error.reason.code
        )


def _check_managed_cluster(cluster: ManagedCluster, leases: Leases, expect: Expect) -> None:
    """Check that the cluster is accepted, joined and available, and that its agent renews its Lease on the hub."""
    accepted = cluster.spec.get("hubAcceptsClient")
    if not expect(
        cluster,
        accepted is True,
        PROBLEM_BY_CONDITION[ACCEPTED_CONDITION],
        path="spec.hubAcceptsClient",
        value=accepted,
    ):
        return
    for condition_type, problem in PROBLEM_BY_CONDITION.items():
        reported = condition(cluster.status, condition_type)
        message = f"{problem}: {text(reported, 'message')}".rstrip(": ")
        status = text(reported, "status")
        expect(cluster, status == "True", message, path=f"status.conditions[{condition_type}]", value=status)
    lease = leases.snapshot.get_object(Lease, cluster.name, LEASE_NAME)
    age = None if lease is None else leases.age_s(lease)
    timeout_s = LEASE_GRACE_FACTOR * (integer(cluster.spec, "leaseDurationSeconds") or DEFAULT_LEASE_DURATION_S)
    renewed = "never" if age is None else f"{age:.0f} s ago"
    message = (
        f"its agent renewed the Lease {renewed}, the limit is {timeout_s} s" if lease else "has no Lease on the hub"
    )
    fresh = age is not None and age <= timeout_s + CLOCK_SKEW_S
    value = lease and lease.spec.renew_time
    expect(cluster, fresh, message, path=f"Lease {cluster.name}/{LEASE_NAME} spec.renewTime", value=value)
