"""Leader-election Leases, and whether they are still being renewed."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.snapshot.snapshot import Snapshot, View

API_SERVER_IDENTITY_LABEL = "apiserver.kubernetes.io/identity"  # marks Leases that elect no leader
NODE_LEASE_NAMESPACE = "kube-node-lease"
CLOCK_SKEW_S = 2.0  # the holder has its own clock, and the API server's Date header has whole seconds


def election_leases(snapshot: Snapshot) -> Iterator[Lease]:
    """Yield the held Leases that elect a leader, excluding node heartbeats and API server identities.

    Source: Kubernetes documentation, "Leases".
    """
    for lease in snapshot.list_objects(Lease):
        if (
            lease.namespace != NODE_LEASE_NAMESPACE
            and API_SERVER_IDENTITY_LABEL not in lease.labels
            and lease.spec.holder_identity
        ):
            yield lease


def holder_hostname(identity: str) -> str:
    """Return the host name in a `holderIdentity` of the form `host_id`. A static pod has its node's host name."""
    return identity.rpartition("_")[0] or identity


class Leases(View):
    """A view of leader-election Leases."""

    def age_s(self, lease: Lease) -> float | None:
        """Return the seconds since the Lease was renewed, by the cluster's clock, or None if it never was."""
        return self.snapshot.age_s(lease.spec.renew_time)

    def is_expired(self, lease: Lease) -> bool:
        """Return whether the Lease has expired, allowing `CLOCK_SKEW_S` for differences between clocks."""
        age = self.age_s(lease)
        return age is None or age > (lease.spec.lease_duration_seconds or 0) + CLOCK_SKEW_S
