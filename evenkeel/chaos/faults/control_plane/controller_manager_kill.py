"""F-12: SIGKILL to the leader's process in its node. Its Lease is not given back: it must run out first."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, static_pods
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.clusters.cluster import Capability
from evenkeel.safety.preflight import Refusal


class LeaderKill(Fault):
    """The leading controller-manager is killed.

    Another one takes the Lease over once it has run out. Target scheduler kills the leading scheduler instead.
    """

    id = "F-12"
    title = "kill the leading controller-manager"
    targets = {"controller-manager": "kube-controller-manager", "scheduler": "kube-scheduler"}
    soaks = True
    needs = {Capability.NODE_EXEC}
    watches_leaders = True
    permissions = (elections.PERMISSION,)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        return elections.leader(context, self.targets[target])

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return elections.no_successor(context, victim.name, victim.node)

    def restarts(self, victim: Victim) -> set[str]:
        return {f"{victim.name}-{victim.node}"}

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        lease = context.lease(victim.name).spec
        return {f"holder of Lease {victim.name}": lease.holder_identity, "leaseTransitions": lease.lease_transitions}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        static_pods.kill(context.cluster, victim, victim.name)

    def steps(self, seen: Observation) -> list[Step]:
        return elections.takeovers(seen)
