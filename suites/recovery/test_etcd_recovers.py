"""Whether the cluster survives faults of etcd: lost members, a lost quorum, a full database, a restore."""

from __future__ import annotations

from evenkeel.testing import Chaos, control


@control(
    "REC-13",
    "etcd elects a new leader soon after the leader's process fails",
    severity="high",
    reason="Every write goes through etcd's leader: until a new one is elected, nothing in the cluster can change.",
    remedy="Run three members on fast disks with a short election timeout (a few round trips), and a load balancer "
    "that leaves out an API server whose etcd is down.",
    source="F-13",
    set="complete",
)
def test_etcd_elects_a_new_leader_in_time(chaos: Chaos) -> None:
    """The process of etcd's leader is killed. A new leader must be elected, and reads and writes must work again,
    within the policy's recovery objectives for F-13. No acknowledged write may be lost, and there may never be two
    leaders at once.
    """
    kill = chaos.measure("etcd-member-kill", target="leader")
    assert kill.api_reads.outage.within_objective
    assert kill.api_writes.outage.within_objective
    assert kill.time_to_new_leader.within_objective
    assert kill.kept_acknowledged_writes
    assert kill.never_had_two_leaders
    if kill.seen_by_prometheus:
        assert kill.recovered_in_prometheus


@control(
    "REC-14",
    "An etcd member that is lost permanently can be replaced without an outage",
    severity="high",
    reason="With two of three members left, the next failure costs the quorum. So a member whose disk failed must be "
    "replaced.",
    remedy="Run three members or more, and practise the replacement: member remove, member add --learner, start with "
    "--initial-cluster-state=existing, member promote.",
    source="F-14; etcd: Runtime reconfiguration",
    set="complete",
)
def test_a_lost_etcd_member_is_replaced(chaos: Chaos) -> None:
    """A follower is stopped, its data is deleted, and it is removed from the members. Outages must stay within the
    policy's recovery objectives for F-14, a new member must vote in its place at the end, and no acknowledged write
    may be lost.
    """
    loss = chaos.measure("etcd-member-loss")
    assert loss.api_reads.outage.within_objective
    assert loss.api_writes.outage.within_objective
    assert loss.replaced_etcd_member
    assert loss.kept_acknowledged_writes


@control(
    "REC-15",
    "Without etcd's quorum writes fail quickly and pods keep serving; afterwards no acknowledged write is lost",
    severity="high",
    reason="Clients need an error instead of an endless wait, and a write that only a minority has stored would be "
    "lost.",
    remedy="Spread the members over three zones, set timeouts in clients, build applications that serve without the "
    "API server, and practise the recovery.",
    source="F-15",
    set="complete",
)
def test_etcd_quorum_loss_is_survived(chaos: Chaos) -> None:
    """Two of three members, among them the leader, are stopped at once and started again after ten seconds. In between
    no write may be acknowledged, requests must fail within the policy's recovery objective `refusal` for F-15, and the
    application must have no outage. Afterwards reads and writes must work again within `return`, and every acknowledged
    write must exist.
    """
    loss = chaos.measure("etcd-quorum-loss")
    assert loss.refused_without_hanging
    assert loss.api_writes.all_refused
    assert loss.api_reads.time_to_return.within_objective
    assert loss.api_writes.time_to_return.within_objective
    assert loss.kept_acknowledged_writes


@control(
    "REC-16",
    "A full etcd is reported, refuses writes with an error, and accepts them again after a cleanup",
    severity="high",
    reason="At its quota etcd makes the whole cluster read-only, and the cause is hard to find without an alert.",
    remedy="Alert on etcd's alarms and on the size of its database. When it is full: compact, defragment, disarm the "
    "alarm, and find out which objects fill it.",
    source="F-16; etcd: Maintenance, Space quota",
    set="complete",
)
def test_full_etcd_is_reported_and_recovers(chaos: Chaos) -> None:
    """A member is filled up to its quota. During its NOSPACE alarm SYS-11 must report it, no write may be acknowledged,
    and reads and the application must keep working. After compacting, defragmenting and disarming the alarm, writes
    must work again within the policy's recovery objective `return` for F-16, and no alarm may be left.
    """
    full = chaos.measure("etcd-full")
    assert full.api_reads.outage.within_objective
    assert full.audit_found_etcd_alarm
    assert full.api_writes.all_refused
    assert full.api_writes.time_to_return.within_objective
    assert full.cleared_etcd_alarms


@control(
    "REC-23",
    "An expiring certificate is reported beforehand, and an expired one affects only its own API server",
    severity="high",
    reason="An API server with an expired certificate still passes health checks that don't verify it, so the load "
    "balancer keeps sending clients there, and they fail.",
    remedy="Let the load balancer's health checks verify the certificate, set an alert thirty days ahead (SYS-17), "
    "and renew certificates regularly.",
    source="F-23",
    set="complete",
)
def test_expired_certificate_affects_only_its_api_server(chaos: Chaos) -> None:
    """One API server gets a serving certificate that is valid for seconds. SYS-17 must report it. After it has expired,
    outages of reads and writes through the load balancer must stay within the policy's recovery objectives for F-23,
    and after the renewal clients must trust that server again.
    """
    expiry = chaos.measure("certificate-expiry")
    assert expiry.api_reads.outage.within_objective
    assert expiry.api_writes.outage.within_objective
    assert expiry.audit_found_expiring_certificate
    assert expiry.renewed_certificates


@control(
    "REC-31",
    "A control-plane node that is lost permanently can be replaced by a new machine, without losing acknowledged "
    "writes",
    severity="high",
    reason="Machines fail permanently sooner or later. Each time the cluster must get back its third control-plane "
    "node.",
    remedy="Practise the steps: remove the lost etcd member and the Node, prepare a machine, join it as a "
    "control-plane node.",
    source="F-31; Kubernetes: Creating highly available clusters with kubeadm",
    set="complete",
)
def test_lost_control_plane_node_is_replaced(chaos: Chaos) -> None:
    """A control-plane node loses power and all of its disks, its etcd member is removed and its Node deleted; then a
    new machine joins. Outages must stay within the policy's recovery objectives for F-31, and the new node must be
    Ready with a voting etcd member. No acknowledged write may be lost, and there may never be two leaders at once.
    """
    loss = chaos.measure("control-plane-loss")
    assert loss.api_reads.outage.within_objective
    assert loss.api_writes.outage.within_objective
    assert loss.replaced_control_plane_node
    assert loss.kept_acknowledged_writes
    assert loss.never_had_two_leaders


@control(
    "REC-32",
    "The control plane's certificates can be renewed without an outage",
    severity="high",
    reason="This has to be done every year on every control-plane node, so it must be safe to do at any time.",
    remedy="Run `kubeadm certs renew all` and restart the static pods on one node after the other, and wait until "
    "each is Ready.",
    source="F-32; Kubernetes: Certificate management with kubeadm",
    set="complete",
)
def test_certificates_are_renewed_without_an_outage(chaos: Chaos) -> None:
    """On one control-plane node after the other kubeadm renews every certificate and the static pods are restarted.
    Afterwards each certificate must be a new one. Outages must stay within the policy's recovery objectives for F-32,
    no acknowledged write may be lost, and there may never be two leaders at once.
    """
    renewal = chaos.measure("certificate-renewal")
    assert renewal.api_reads.outage.within_objective
    assert renewal.api_writes.outage.within_objective
    assert renewal.renewed_certificates
    assert renewal.kept_acknowledged_writes
    assert renewal.never_had_two_leaders


@control(
    "REC-33",
    "etcd can be restored from a snapshot, with every write made before it",
    severity="high",
    reason="Only a real restore shows that the backup works, how long it takes, and which writes are lost.",
    remedy="Take snapshots as often as the acceptable loss of data requires. Restore all members from the same "
    "snapshot, with --bump-revision and --mark-compacted, restart components that cache objects, and practise this.",
    source="F-33; etcd: Disaster recovery",
    set="complete",
)
def test_etcd_is_restored_from_a_snapshot(chaos: Chaos) -> None:
    """A snapshot is taken, the data of all members is deleted, and the snapshot is restored on each member. Every write
    acknowledged before the snapshot was started, or after the restore, must exist. Any restore loses the writes in
    between, so those are only counted. The application must have no outage, and reads and writes must work again within
    the policy's recovery objective `return` for F-33.
    """
    restore = chaos.measure("etcd-restore")
    assert restore.restored_etcd
    assert restore.api_reads.time_to_return.within_objective
    assert restore.api_writes.time_to_return.within_objective
    assert restore.kept_acknowledged_writes
