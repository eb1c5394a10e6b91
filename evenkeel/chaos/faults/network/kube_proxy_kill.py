"""F-07: connections and new ones go on by the rules in place; only changes of Services wait for the replacement. A pod
of that very node is asked all the time: clients outside are led to other nodes as soon as this one fails, and would not
notice."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import inside, killed_pods, workers
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.clusters.cluster import ClusterError
from evenkeel.prober.config import Target


class KubeProxyKill(killed_pods.SystemPodsKill):
    """kube-proxy is killed on a worker.

    The rules that it wrote go on working, so nobody may notice; its DaemonSet replaces it.
    """

    id = "F-07"
    title = "kill kube-proxy"
    targets = {"worker": "that of the worker that runs most pods of the application"}
    soaks = True
    selector = "k8s-app=kube-proxy"

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        worker = workers.busiest(context)
        for pod in killed_pods.of_service(context, self.selector):
            if pod.ready and pod.spec.node_name == worker.name:
                return Victim.of(pod, why=f"of {worker.name}, which {worker.why}")
        missing = f"no Ready pod of kube-proxy ({self.selector}) in kube-system on {worker.name}"
        raise NoVictimError(f"{missing}: something else serves Services here")

    def probes(self, context: ExperimentContext) -> list[Target]:
        """A pod on the worker that loses its proxy. None where it can't be asked; the rest is judged without it."""
        try:
            return inside.targets(context, workers.busiest(context).name)
        except ClusterError:
            return []
