"""F-19: meanwhile a pod of the application is asked, through the API, to resolve a name as any program in the cluster
would: by the resolver of its own container."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import inside, killed_pods
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.prober.config import Target
from evenkeel.safety.preflight import Refusal


class CorednsKill(killed_pods.SystemPodsKill):
    """CoreDNS is killed.

    Target one kills one of its pods, target all every one at once. Names are asked for from inside meanwhile.
    """

    id = "F-19"
    title = "kill CoreDNS"
    targets = {"one": "one of its pods", "all": "all of its pods at once"}
    soaks = True
    selector = "k8s-app=kube-dns"

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        pods = [p for p in killed_pods.of_service(context, self.selector) if p.ready]
        if not pods:
            raise NoVictimError(f"no Ready pod with label {self.selector} in kube-system; is DNS named otherwise?")
        if "dns" not in context.inside:  # then clients of our own ask, and there is a baseline of theirs
            inside.require(context)
        chosen = pods if target == "all" else pods[:1]
        return Victim.of(*chosen, why=f"{len(chosen)} of {len(pods)} Ready")

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        pods = killed_pods.of_service(context, self.selector)
        sick = [p.name for p in pods if not p.ready and not p.metadata.deletion_timestamp]
        return [Refusal(f"Pod {pod}", "not Ready", "DNS is already reduced: wait for it") for pod in sick[:1]]

    def probes(self, context: ExperimentContext) -> list[Target]:
        """One pod of the application, which this fault leaves alone. None where it can't be asked: `choose` says so."""
        return inside.targets(context)
