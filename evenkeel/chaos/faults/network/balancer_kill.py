"""F-20: every client's connection goes through the active balancer and is lost with it; what is judged is when the next
one succeeds."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.observing.observer import Watched
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.safety.preflight import Refusal
from evenkeel.safety.undo import Undo, rollback, undoes

SUBJECT = "balanced-address"
MACHINE, PROCESS = "Balancer", "Proxy"
LOOK_S = 0.1


class BalancerKill(Fault):
    """The active balancer dies.

    The machine that has the balanced address of API and application, or its proxy alone. The other one must take the
    address over before anybody has waited for long.
    """

    id = "F-20"
    title = "kill the active balancer"
    targets = {
        "machine": "the machine that has the balanced address: its neighbours must miss it",
        "process": "the proxy on that machine, for good: its machine must notice and give the address up",
    }
    observe_s = (6, 60)
    healthy_within_s = 60
    needs = {Capability.LOAD_BALANCER}
    watches_leaders = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        holders = context.cluster.balanced_by()
        if len(holders) != 1:
            held = f"the balanced address of {context.cluster.name} is held by {holders or 'nobody'}"
            raise NoVictimError(f"{held}, not by one")
        kind = MACHINE if target == "machine" else PROCESS
        return Victim(kind, holders[0], node=holders[0], why="has the balanced address")

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        others = [b for b in context.cluster.balancers() if b.name != victim.name]
        if any(b.power == "on" and b.serves for b in others):
            return []
        value = f"no other balancer serves: {', '.join(b.name for b in others) or 'there is none'}"
        return [Refusal(str(victim), value, "nobody could take the address over: start a second one")]

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [Watched(SUBJECT, lambda: {SUBJECT: tuple(context.cluster.balanced_by())}, LOOK_S)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return rollback(start_again, f"start {victim.name} again", context.cluster, {"balancer": victim.name})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """What became of the victim. Whether anybody takes the address over is the question, not the proof."""
        found = next(b for b in context.cluster.balancers() if b.name == victim.name)
        state = found.power if victim.kind == MACHINE else ("runs" if found.serves else "dead")
        return {f"{victim.kind.lower()} {victim.name}": state}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.stop_balancer(victim.name, whole=victim.kind == MACHINE)

    def steps(self, seen: Observation) -> list[Step]:
        """By the first look at which only others had the address."""
        taken = next((c for c in seen.of(SUBJECT) if c.new and seen.victim.name not in c.new), None)
        what = f"{taken.new[-1] if taken else 'another balancer'} has the balanced address"
        return [Step("acted", taken.at if taken else None, "takeover", what, subject="balancer", looks=SUBJECT)]


@undoes
def start_again(cluster: Cluster, balancer: str) -> None:
    """Switch the balancer on and start what it runs; running already is fine."""
    cluster.start_balancer(balancer)
