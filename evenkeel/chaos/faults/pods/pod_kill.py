"""F-01: with grace 0 a pod's processes end at once, and its object is gone at once."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.faults.killed_pods import DELETE, PodsKill
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.safety.preflight import Refusal

KILL = "kill"


class PodKill(PodsKill):
    """A pod of the application is killed.

    The application must not be missed: the others serve on, and a replacement is Ready soon. Target kill ends the pod
    without grace, target delete as a rolling update would.
    """

    id = "F-01"
    title = "kill a pod"
    targets = {KILL: "without grace, as when its process crashes for good", DELETE: "with its own grace period"}
    soaks = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        ready = app_pods.ready(context)
        how = "without grace" if target == KILL else "gracefully"
        return Victim.of(ready[0], why=f"one of {len(ready)} Ready, {how}", target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return app_pods.needed(context, victim)
