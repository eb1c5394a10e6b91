"""F-44: the Service and its pods are ours, because ours can be told apart by their answers, and because a readiness
gate closes without a word to the process: it would answer, so that traffic which still comes is seen."""

from __future__ import annotations

import time

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.faults.pods import endpoints
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import name
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Refusal
from evenkeel.safety.undo import Undo, rollback
from evenkeel.timing.waiting import attempts

DELETED, UNREADY = "deleted", "unready"
HELD_S = 4.0  # how long it is not ready: traffic has time to come, if it still comes
LEAVES_WITHIN_S = 30.0


class EndpointLoss(Fault):
    """A Service loses one of its endpoints.

    Of the three pods of a Service made for it one is deleted (target deleted) or stops being ready (target unready).
    The Service's list goes from three to two and back, and traffic follows it.
    """

    id = "F-44"
    title = "take an endpoint from a Service"
    targets = {DELETED: "its pod is deleted", UNREADY: "its pod is not ready for a while"}
    observe_s = (4, 45)
    permissions = endpoints.PERMISSIONS
    claims_by = (endpoints.SUBJECT,)
    proof_within_s = 60.0

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        why = f"made for it with {endpoints.REPLICAS} pods, one of which is {target}"
        return Victim("Service", endpoints.SERVICE, NAMESPACE, why=why, target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        there = Refusal(str(victim), "is there already", "a run that died left it: `evenkeel chaos heal`")
        return [there] if endpoints.pods(context) else []

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [endpoints.watched(context)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return rollback(endpoints.remove, f"remove Service {NAMESPACE}/{victim.name} and its pods", context.cluster)

    def set_up(self, context: ExperimentContext, victim: Victim) -> None:
        endpoints.make(context)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Which pods there are, and since when each is Ready: a moment of not being ready shows for good."""
        return {"pods of the Service": ", ".join(f"{p.name} {_since(p)}" for p in endpoints.pods(context))}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod = endpoints.pods(context)[0].name
        if victim.target == DELETED:
            context.rest.delete(f"{own_pods.PATH}/{name(pod)}", missing_ok=False)
            return
        endpoints.gate(context.rest, pod, open=False)
        if not any(
            pod not in own_pods.endpoints(context.rest, victim.name) for _ in attempts(LEAVES_WITHIN_S, every_s=0.1)
        ):
            raise ClusterError(f"pod {NAMESPACE}/{pod} is not ready, and an endpoint after {LEAVES_WITHIN_S:.0f} s")
        time.sleep(HELD_S)
        endpoints.gate(context.rest, pod, open=True)

    def steps(self, seen: Observation) -> list[Step]:
        """The list was first shorter, and then complete again."""
        sizes = [(at, len(look.listed)) for at, look in endpoints.looks(seen) if at > seen.injected]
        out = next((at for at, size in sizes if size < endpoints.REPLICAS), None)
        back = next((at for at, size in sizes if out is not None and at > out and size == endpoints.REPLICAS), None)
        could = None if out is None else out + (HELD_S if seen.victim.target == UNREADY else 0.0)
        less, by = f"the Service offers {endpoints.REPLICAS - 1} pods", endpoints.SUBJECT
        again = f"the Service offers {endpoints.REPLICAS} pods again"
        return [
            Step("detected", out, "endpoint-removed", less, looks=by, budget="left", passes=True),
            Step("recovered", back, "endpoints-complete", again, looks=by, budget="complete", since=could, passes=True),
        ]

    def claims(self, seen: Observation) -> list[Check]:
        looks = endpoints.looks(seen)
        return [endpoints.counted(looks), endpoints.reached(looks)]


def _since(pod: Pod) -> str:
    """When its readiness changed last."""
    return next((c.last_transition_time or "" for c in pod.status.conditions or () if c.type == "Ready"), "")
