"""F-30: nothing is left that could help anything else up again: each node must start by itself, etcd find its quorum,
and what was promised before must be there. Outages are counted from the cut, so they contain the dark seconds."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, inside
from evenkeel.chaos.faults.fault import Evidence, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.workers import PowerCut, switch_on
from evenkeel.chaos.observing.observer import Watched
from evenkeel.kube.rest import RestError
from evenkeel.safety.preflight import Refusal

DARK_S = 2.0
NAMES = "names"
ANSWERED, SILENT = "answered", "silent"


class WholeClusterPowerCut(PowerCut):
    """The whole cluster loses power and comes back.

    Every node is off in the same instant, and on again a moment later. All must start without help, every acknowledged
    write be there, and names and ClusterIPs work again.
    """

    id = "F-30"
    title = "cut the power of the whole cluster"
    targets = {"all": "every node at once, all on again after a moment"}
    observe_s = (10, 150)
    healthy_within_s = 240
    settle_s = 12
    exceeds = "every node loses power, so that nothing answers until they are back"
    watches_leaders = True
    permissions = (inside.PERMISSION,)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        nodes = sorted(n.name for n in context.cluster.nodes())
        if not nodes:
            raise NoVictimError(f"{context.cluster.name} has no nodes that its provider knows")
        inside.require(context)
        return Victim(
            "Cluster",
            context.cluster.name,
            node=",".join(nodes),
            why=f"{len(nodes)} nodes",
            leads=elections.LEADERS,
            replicas=sum(pod.ready for pod in context.app_pods()),
        )

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """None: nothing has to be left, and `exceeds` asks for the permission."""
        return []

    def watches(self, context: ExperimentContext) -> list[Watched]:
        """A pod resolves the API's name and calls it by its ClusterIP: DNS, proxies and pod network in one."""

        def look() -> Mapping[str, Any]:
            try:
                return {NAMES: ANSWERED if inside.answered(context) else SILENT}
            except RestError:
                return {NAMES: SILENT}

        return [Watched(NAMES, look)]

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Every node has booted anew."""
        return super().proven(victim, before, after) and "off" not in after.values()

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        super().inject(context, victim)
        time.sleep(DARK_S)
        switch_on(context.cluster, victim.nodes)

    def steps(self, seen: Observation) -> list[Step]:
        answered = seen.first(NAMES, lambda said: said == ANSWERED)
        what = "a pod resolves a name and reaches its ClusterIP"
        names = Step("recovered", answered, "name-resolved", what, looks=NAMES, budget="names", passes=True)
        return [*super().steps(seen), names]
