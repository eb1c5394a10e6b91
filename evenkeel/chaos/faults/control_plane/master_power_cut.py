"""F-10: every process of a control-plane node is gone at once, and whatever leads on it falls with it."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.chaos.faults.workers import MastersHit, PowerCut, master
from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.undo import undoes


class MasterPowerCut(MastersHit, PowerCut):
    """A master loses power.

    Target leader is the master that leads etcd: whatever else leads on it falls with it. Target follower is one that
    does not. Reads go on, writes return, leaders are replaced, and the node comes back.
    """

    id = "F-10"
    title = "cut the power of a master"
    targets = {"leader": "the master that leads etcd", "follower": "a master that does not lead etcd"}
    observe_s = (8, 90)
    soaks = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        return master(context, leads=target == "leader")

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        boots = super().evidence(context, victim)
        return {**boots, **etcd.evidence(context, avoid=victim.nodes if "off" in boots.values() else ())}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """The boot id must differ; and where the node led etcd, somebody else must lead it in a later term."""
        boot = f"boot id of {victim.node}"
        return after[boot] != before[boot] and etcd.follows_another(before, after, victim.nodes)


@undoes
def switch_on(cluster: Cluster, node: str) -> None:
    """Only journals of earlier versions name it."""
    cluster.power_on(node)
