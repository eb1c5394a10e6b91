"""F-48: no member is left to take over. Each is made anew, with its disk: they must find each other, and have
everything that they acknowledged."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import replacements
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.killed_pods import PodsKill
from evenkeel.chaos.faults.systems.leader_kill import LeaderKill, selector, system_and_place
from evenkeel.safety.preflight import Refusal


class MembersKill(LeaderKill):
    """All members of a stateful system are killed.

    At once and without grace. Its clients must wait until it serves again by itself, and nothing that was acknowledged
    may be missing then.
    """

    id = "F-48"
    title = "kill all members of a stateful system"
    observe_s = (10.0, 180.0)
    exceeds = "every member of the system: it serves nobody until they are made anew"

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        system, place = system_and_place(context)
        pods = place.pods(system.name)
        if not pods or not all(pod.ready for pod in pods):
            ready = sum(pod.ready for pod in pods)
            raise NoVictimError(f"{ready} of {len(pods)} members of {system.title} are Ready: wait until all are")
        return Victim.of(*pods, why=f"all members of {system.title}", target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """None: no majority has to be left, and `exceeds` asks for the permission."""
        return []

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return PodsKill.evidence(self, context, victim)

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return Fault.proven(self, victim, before, after)

    def steps(self, seen: Observation) -> list[Step]:
        return replacements.steps(seen, selector(seen))
