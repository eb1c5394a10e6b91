"""The shared parts of F-46 and F-47, in which a stateful system loses the node of its leader.

The leader's volume is on that node, so its pod cannot start elsewhere. The other members must serve until the rollback.
"""

from __future__ import annotations

from functools import partial

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.systems import stateful
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Check, checked


def leader_node_changed(victim: Victim, before: Evidence, after: Evidence) -> bool:
    """Return whether the victim led until the injection, and the evidence about its node has changed.

    The first value of the evidence is the leader, and the others describe the node.
    """
    old_leader, *node_before = before.values()
    _, *node_after = after.values()
    return bool(old_leader == victim.name and node_before != node_after)


def check_members_rejoin(context: ExperimentContext, victim: Victim, limit_s: float) -> list[Check]:
    """Check that all members are Ready within the policy's limit `return`, counted from when the cluster is healthy."""
    system = stateful.victim_system(context)
    for _ in attempts(limit_s, every_s=0.5):
        pods = system.pods()
        ready, members = sum(pod.ready for pod in pods), max(len(pods), victim.system_size)
        if ready == members:
            break
    allowed = f"they had {limit_s:g} s after the cluster was healthy"
    message = f"{ready} of {members} members of {system.title} are Ready; {allowed}"
    return [checked("members-return", ready == members, message)]


DISRUPTION = FaultDisruption(
    safeguards=(stateful.require_majority, node_failures.require_spare_nodes), footprints=node_failures.node_footprints
)
OBSERVERS = (
    *stateful.OBSERVERS,
    Steps(node_failures.readiness_steps),
    Steps(stateful.takeover_steps),
    Steps(partial(stateful.member_replacement_steps, required=False)),  # the member can't be Ready without its node
)
