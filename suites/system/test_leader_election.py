"""Leader election: one replica is active, the others are on standby."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import ControlPlane, Etcd, Expect, Leases, Nodes, Profile, Snapshot, control
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.views.control_plane import (
    CONTROLLER_MANAGER,
    LEADER_ELECTED_COMPONENTS,
    NAMESPACE,
    SCHEDULER,
)
from evenkeel.kube.snapshot.views.leases import election_leases, holder_hostname

DAY_S = 86_400.0


@control(
    "SYS-06",
    "Every leader is alive and renews its Lease",
    severity="high",
    live=True,
    reason="While nobody renews the Lease there is no leader: no pod is scheduled, replaced or reconciled.",
    remedy="Look at the logs of the component's pods; delete the Lease if its component was uninstalled.",
)
def test_leases_are_renewed(control_plane: ControlPlane, leases: Leases, nodes: Nodes, expect: Expect) -> None:
    """Each Lease with a holder, except the heartbeats of nodes and API servers, must have been renewed within its
    duration plus two seconds for clock skew. The controller-manager and the scheduler must each have a Lease whose
    holder, identified by its node's name, is one of their Ready pods. A Lease outside kube-system that is older than a
    day is assumed to be left over from an uninstalled add-on, and is only noted.
    """
    for lease in election_leases(leases.snapshot):
        age = leases.age_s(lease)
        duration = lease.spec.lease_duration_seconds
        if duration is None:
            continue
        stale = leases.is_expired(lease)
        detail = f"not renewed for {_format_duration(age)}"
        looks_abandoned = age is None or age > thresholds.ABANDONED_LEASE_S
        if stale and looks_abandoned and lease.namespace != NAMESPACE:
            expect.note(f"{lease.reference} looks abandoned: {detail}")
        else:
            message = f"{detail}, though its lease duration is {duration} s; last holder: {lease.spec.holder_identity}"
            expect(lease, not stale, message, path="spec.renewTime", value=lease.spec.renew_time)
    if control_plane.provider_managed:
        return
    for component in (CONTROLLER_MANAGER, SCHEDULER):
        leader_lease = leases.snapshot.get_object(Lease, NAMESPACE, component)
        pods = control_plane.pods(component)
        if leader_lease is not None and leader_lease.spec.holder_identity and pods:
            _check_holder(leader_lease, pods, nodes, expect)
        elif pods:
            expect(f"Lease {NAMESPACE}/{component}", False, f"no {component} holds it: there is no leader", path="spec")


def _check_holder(lease: Lease, pods: Sequence[Pod], nodes: Nodes, expect: Expect) -> None:
    """Check that the Lease's holder, which is named after a node or a pod, is a Ready pod among `pods`."""
    identity = lease.spec.holder_identity or ""
    host = holder_hostname(identity)
    node = next(
        (
            candidate
            for candidate in nodes.all()
            if host in (candidate.name, candidate.labels.get("kubernetes.io/hostname"))
        ),
        None,
    )
    holder_pods = [pod for pod in pods if host == pod.name or (node is not None and pod.spec.node_name == node.name)]
    if node is None and not holder_pods:
        expect.uncertain(lease, f"its holder {identity} matches neither a node nor a pod of the component")
        return
    alive = any(pod.ready for pod in holder_pods)
    expect(lease, alive, f"the pod of its holder {identity} is not Ready", path="spec.holderIdentity", value=identity)


def _format_duration(seconds: float | None) -> str:
    if seconds is None:
        return "ever"
    return f"{seconds:.0f} s" if seconds < 600 else f"{seconds / 3600:.1f} h"


@control(
    "SYS-07",
    "Leaders change rarely, in the control plane and in etcd",
    severity="medium",
    live=True,
    reason="Each change means seconds without a leader. Frequent changes point to slow disks, slow networks or "
    "overloaded nodes.",
    remedy="Look at the disk latency of etcd (SYS-13), at the CPU of the control-plane nodes, and at the leaders' "
    "logs.",
)
def test_leaders_change_rarely(
    control_plane: ControlPlane, snapshot: Snapshot, etcd: Etcd, profile: Profile, expect: Expect
) -> None:
    """For the Leases of controller-manager, scheduler and cloud-controller-manager, leaseTransitions divided by the
    Lease's age must be at most the policy's `max_lease_transitions_per_day`. For each etcd member,
    etcd_server_leader_changes_seen_total divided by its uptime must be at most `etcd.max_leader_changes_per_day`. An
    age below one day counts as one day, so that the elections at startup are not a finding.
    """
    control_plane.nodes  # noqa: B018 - ends the control as not applicable for a managed control plane
    for component in LEADER_ELECTED_COMPONENTS:
        lease = snapshot.get_object(Lease, NAMESPACE, component)
        if lease is not None:
            changes = lease.spec.lease_transitions or 0
            rate = changes / max(1.0, (snapshot.age_s(lease.metadata.creation_timestamp) or 0) / DAY_S)
            message = f"the leader changed {rate:.1f} times a day, {changes} times in all"
            is_stable = rate <= profile.max_lease_transitions_per_day
            expect(lease, is_stable, message, path="spec.leaseTransitions", value=lease.spec.lease_transitions)
    series = "etcd_server_leader_changes_seen_total"
    for pod, samples in etcd.metrics.items():
        etcd_changes = samples.get(series)
        started = samples.get("process_start_time_seconds")
        if etcd_changes is None or started is None:
            expect.uncertain(f"etcd {pod}", "its metrics don't show how often the leader changed")
        else:
            rate = etcd_changes / max(1.0, (snapshot.taken.timestamp() - started) / DAY_S)
            message = f"saw the leader change {rate:.1f} times a day"
            is_stable = rate <= profile.etcd.max_leader_changes_per_day
            expect(f"etcd {pod}", is_stable, message, path=series, value=etcd_changes)
