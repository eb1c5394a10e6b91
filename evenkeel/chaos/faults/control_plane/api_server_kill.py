"""F-11: SIGKILL to the process of the static pod, in its node."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import elections, restarts, static_pods
from evenkeel.chaos.faults.fault import NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.static_pods import API_SERVER
from evenkeel.safety.preflight import Permission, Refusal


class ApiServerKill(restarts.ContainerRestart):
    """An API server is killed.

    The others serve on behind the balancer, and the kubelet restarts the one that was killed.
    """

    id = "F-11"
    title = "kill an API server"
    targets = {"any": "the one with the fewest restarts", "leader": "that of the node whose controller-manager leads"}
    soaks = True
    watches_leaders = True
    permissions = (Permission("get", "pods", "", "kube-system"),)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """The kubelet waits longer before every further restart: one that was killed lately would come back late."""
        pods = [p for p in context.cluster_state().component(API_SERVER) if p.ready]
        if target == "leader":
            node = elections.leader(context, "kube-controller-manager").node
            pods = [p for p in pods if p.spec.node_name == node]
        if not pods:
            raise NoVictimError(f"no Ready pod of {API_SERVER} in kube-system; is the control plane visible here?")
        pod = min(pods, key=lambda p: (p.restarts, p.name))
        return Victim.of(pod, why=f"on {pod.spec.node_name}", container=API_SERVER)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        return elections.no_successor(context, API_SERVER, victim.node)

    def restarts(self, victim: Victim) -> set[str]:
        return {victim.name}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        static_pods.kill(context.cluster, victim, API_SERVER)

    def steps(self, seen: Observation) -> list[Step]:
        return restarts.of_static_pod(seen)
