"""F-45: the manifest of every API server is put aside, and its process killed: its kubelet has nothing to restart.

What runs knows where its peers are: proxies keep their rules, kubelets their containers, DNS its last answers.
"""

from __future__ import annotations

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.aside import shell
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.etcd.etcd_quorum_loss import api_stopped
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Victim
from evenkeel.chaos.faults.static_pods import API_SERVER
from evenkeel.chaos.result import Check
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.safety.undo import Undo, rollback, undoes
from evenkeel.timing.waiting import together

MANIFEST = f"/etc/kubernetes/manifests/{API_SERVER}.yaml"
ASIDE = f"/etc/kubernetes/{API_SERVER}.yaml.aside"  # on the same disk, and out of the kubelet's sight


class ControlPlaneDown(Fault):
    """The whole control plane is down.

    Every API server is stopped. Nothing can be changed or repaired meanwhile, yet whatever serves goes on serving, and
    the control plane returns by itself once it may start.
    """

    id = "F-45"
    title = "stop every API server"
    targets = {"api-servers": "all of them, at once"}
    observe_s = (8, 8)  # nothing recovers before it is healed
    settle_s = 12
    needs = {Capability.NODE_CONSOLE, Capability.NODE_EXEC}
    exceeds = "every API server stops: nothing can be changed, scheduled or repaired until they are back"
    stops = {"api-read", "api-write"}
    proof = (members.NOBODY,)
    watches_leaders = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        nodes = sorted({p.spec.node_name for p in context.cluster_state().component(API_SERVER)})
        if not nodes:
            raise NoVictimError(f"no pod of {API_SERVER} in kube-system; is the control plane visible here?")
        return Victim("Nodes", ",".join(nodes), why=f"the {len(nodes)} that run an API server")

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        nodes = victim.name.split(",")
        return rollback(put_back, f"start {API_SERVER} on {', '.join(nodes)} again", context.cluster, {"nodes": nodes})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        nodes = victim.name.split(",")
        return {f"{API_SERVER} on {node}": members.process(context.cluster, node, API_SERVER) for node in nodes}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        nodes = victim.name.split(",")
        for node in nodes:
            shell(context.cluster, node, f"mv {MANIFEST} {ASIDE}")
        for node in nodes:
            context.cluster.kill(node, API_SERVER)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        return api_stopped(aftermath)


@undoes
def put_back(cluster: Cluster, nodes: list[str]) -> None:
    """Let every kubelet find the manifest again; there already is fine. A node that is off is left to whoever switched
    it off. Every node is tried; raises the first error afterwards."""

    def put(node: str) -> None:
        if not cluster.is_off(node):
            shell(cluster, node, f"[ ! -e {ASIDE} ] || mv {ASIDE} {MANIFEST}")

    together(put, nodes)
