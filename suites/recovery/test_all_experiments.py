"""Invariants that must hold for every fault. They are checked last, over all experiments of the run."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit.fixtures import Expect, control
from evenkeel.chaos.checks import acknowledged_writes, audits, coupled_restarts, single_leader
from evenkeel.chaos.checks.evaluation import find_violations
from evenkeel.chaos.result import Result


@control(
    "REC-40",
    "After every fault the audits have no new findings",
    severity="high",
    reason="A cluster may respond again and still be damaged: what a fault leaves behind makes the next one worse.",
    remedy="Look at the object that the finding names, and find out which controller should have repaired it.",
    last=True,
)
def test_faults_cause_no_new_findings(experiments: Sequence[Result], expect: Expect) -> None:
    """The audits' controls check a snapshot from before the first fault and one after each fault; only Kubernetes
    objects are compared. No control may have a new finding or have become unknown. Findings on pods count for their
    controllers, and temporary findings have 40 s to disappear. Restart counts, which never decrease, and the run's own
    namespace are skipped.
    """
    new_findings = find_violations(experiments, audits.CHECK_NAME, expect)
    assert new_findings == []


@control(
    "REC-41",
    "Every acknowledged write survives every fault",
    severity="high",
    reason="Clients rely on acknowledged writes: if one is lost, the state of the cluster can no longer be trusted.",
    remedy="Run three etcd members or more, on separate disks that really sync writes (fsync); never restore an old "
    "snapshot while clients are running.",
    last=True,
)
def test_no_acknowledged_write_is_lost(experiments: Sequence[Result], expect: Expect) -> None:
    """In every experiment of the run objects with unique keys are created through the API at a steady rate, and read
    back with a quorum afterwards: each acknowledged one must exist exactly once, and a later one must have a higher
    resourceVersion than an earlier one.
    """
    lost_writes = find_violations(experiments, acknowledged_writes.CHECK_NAME, expect)
    assert lost_writes == []


@control(
    "REC-42",
    "There are never two leaders at once",
    severity="high",
    reason="Two leaders undo each other's work, usually without any error message.",
    remedy="Use leader election with Leases, a renew deadline shorter than the lease duration, and clocks that run at "
    "the same rate.",
    last=True,
)
def test_there_are_never_two_leaders(experiments: Sequence[Result], expect: Expect) -> None:
    """In every experiment whose fault may change a leader, the Leases are read every 0.2 s. A new holder may take over
    only after the old one's Lease has expired or was released, and leaseTransitions must count each change.
    """
    second_leaders = find_violations(experiments, single_leader.CHECK_NAME, expect)
    assert second_leaders == []


@control(
    "REC-46",
    "A restart of one control-plane component causes no restart of another",
    severity="medium",
    reason="If other components restart as well, a short interruption becomes a long one.",
    remedy="Let controllers use the load balancer's address, or make their renew deadline longer than a restart of "
    "the API server; allow liveness probes more failures.",
    set="complete",
    last=True,
)
def test_component_restart_causes_no_other_restart(experiments: Sequence[Result], expect: Expect) -> None:
    """In every experiment that restarts one component of the control plane, the restart counts of all other components'
    pods, on every node, must not change. A leader that could not renew its Lease in the meantime is skipped: it has to
    exit, or there could be two leaders.
    """
    other_restarts = find_violations(experiments, coupled_restarts.CHECK_NAME, expect)
    assert other_restarts == []
