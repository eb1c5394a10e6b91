"""Causes for replicated systems without a leader or a quorum."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause
from evenkeel.model.impact.causes.common import scaling_remedy, workload_cause
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.model import Owner
from evenkeel.model.software.replication import SMALLEST_QUORUM_GROUP

PROMPT_FAILOVER_S = 90.0
"""The seconds that an operator needs at most to replace a primary, including the detection of its failed node."""


def leader_election(owner: Owner, seconds: float, setting: str) -> Cause:
    """Return the cause for a system that has no leader for `seconds`. `setting` names its election timeout."""
    problem = f"accepts no writes after its leader fails until a new one is elected: {seconds:g} s"
    return workload_cause(CauseCode.LEADER_ELECTION, owner, problem, f"Detect a failed leader sooner: lower {setting}")


def slow_rerouting(owner: Owner, seconds: float) -> Cause:
    """Return the cause for an operator or proxy that needs up to `seconds` to send clients to a new leader."""
    return workload_cause(
        CauseCode.SLOW_REROUTING,
        owner,
        f"accepts no writes until clients are sent to a new leader: up to {seconds:g} s",
    )


def quorum_lost(owner: Owner, election: LeaderElection | None) -> Cause:
    """Return the cause for a replicated system that loses the majority of its members, or all replicas of some data."""
    if election is not None and election.quorum > election.members // 2 + 1:
        problem = f"accepts all writes only while {election.quorum} of its {election.members} members run"
        remedy = "Keep more replicas of the data than a write needs, on members in different nodes and zones"
        return workload_cause(CauseCode.QUORUM_LOST, owner, problem, remedy, "LCM-16")
    problem = "accepts no writes when half of its members are down: it loses quorum"
    remedy = "Run three members, each on a node and in a zone of its own"
    if election is not None and election.members < SMALLEST_QUORUM_GROUP:
        remedy = scaling_remedy(owner, remedy)
    return workload_cause(CauseCode.QUORUM_LOST, owner, problem, remedy, "ACC-11", "LCM-16", "LCM-17")


def leader_handover(owner: Owner, seconds: float) -> Cause:
    """Return the cause for a Service that has no endpoint for `seconds` while the leader's label moves."""
    return workload_cause(
        CauseCode.LEADER_HANDOVER,
        owner,
        f"has no leader behind the Service while it hands over the role: {seconds:g} s",
    )


def failover(owner: Owner, seconds: float) -> Cause:
    """Return the cause for the `seconds` until an operator has promoted a replica."""
    remedy = "Run two pods of the operator on different nodes, and do not delay its failover"
    problem = f"accepts no writes until a replica is promoted: {seconds:g} s"
    return workload_cause(CauseCode.FAILOVER, owner, problem, remedy if seconds > PROMPT_FAILOVER_S else "")


def no_promotion(owner: Owner) -> Cause:
    """Return the cause for a failover that lacks a replica, the operator or the control plane."""
    remedy = "Spread its instances, two pods of its operator and the control plane over nodes and zones"
    return workload_cause(
        CauseCode.NO_PROMOTION, owner, "loses its primary together with what is needed to promote a replica", remedy
    )


def primary_restarted(owner: Owner) -> Cause:
    """Return the cause for an update in which the operator restarts the primary instead of promoting a replica."""
    remedy = "Make the operator switch over first, in CloudNativePG with primaryUpdateMethod: switchover"
    return workload_cause(
        CauseCode.PRIMARY_RESTARTED, owner, "accepts no writes while an update restarts its primary", remedy
    )
