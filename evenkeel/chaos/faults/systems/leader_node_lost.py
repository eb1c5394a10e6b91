"""What F-46 and F-47 have in common: a stateful system loses the node that its leader runs on."""

from __future__ import annotations

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import replacements, workers
from evenkeel.chaos.faults.fault import Evidence, Observation, Step, Victim
from evenkeel.chaos.faults.systems.leader_kill import LeaderKill, selector, system_and_place, takeover
from evenkeel.chaos.result import Check, checked
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import Refusal, survivors
from evenkeel.timing.waiting import attempts


class LeaderNodeLost(LeaderKill):
    """The leader's disk is on that node, so its pod can't start on another one. The other members must serve until the
    node is back."""

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return super().blast(context, victim) + survivors(context.cluster_state(), victim.nodes)

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        return [Footprint(nodes=victim.nodes)]

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """It led until the end, and its node is not as it was."""
        (led, *node), (_, *now) = before.values(), after.values()
        return bool(led == victim.name and node != now)

    def steps(self, seen: Observation) -> list[Step]:
        """The lost member can't be Ready before its node is back: `examine` looks at that."""
        back = replacements.steps(seen, selector(seen), must=False)
        return [*workers.noticed(seen), takeover(seen), *back]

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """Whether the lost member has joined the others again. The cluster is healthy when this begins. Raises
        `RestError`."""
        system, place = system_and_place(context)
        budget_s, pods = aftermath.budget("return"), place.pods(system.name)
        for _ in attempts(budget_s, every_s=0.5):
            pods = place.pods(system.name)
            if all(pod.ready for pod in pods):
                break
        ready, members = sum(pod.ready for pod in pods), len(pods)
        allowed = f"they had {budget_s:g} s after the cluster was healthy"
        said = f"{ready} of {members} members of {system.title} are Ready; {allowed}"
        return [checked("members-return", ready == members, said)]
