"""F-07: the kube-proxy pod of one worker is deleted. Its rules stay in place, and only Service changes have to wait.

A pod on that worker is probed throughout, because external clients would just be routed to other nodes.
"""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, pod_deletion, pod_dns
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observers import Send
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.kube.clusters.cluster import ClusterError

SELECTOR = "k8s-app=kube-proxy"


def worker_dns_probes(context: ExperimentContext) -> list[Probe]:
    try:
        return pod_dns.dns_probes(context, node_failures.busiest_worker(context).name)
    except ClusterError:
        return []


class KubeProxyKill(Fault):
    """kube-proxy is killed on a worker.

    Its rules keep working, so clients must not be affected. Its DaemonSet replaces it.
    """

    id = "F-07"
    title = "kill kube-proxy"
    variants = {"worker": "the kube-proxy of the worker that runs most pods of the application"}
    requirements = Requirements(
        permissions=(*pod_deletion.SYSTEM_PERMISSIONS, Permission("get", "daemonsets", "apps", "kube-system")),
        dry_run=pod_deletion.dry_run,
    )
    observers = (*pod_deletion.system_pod_observers(SELECTOR), Send(worker_dns_probes))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        worker = node_failures.busiest_worker(context)
        for pod in pod_deletion.system_pods(context, SELECTOR):
            if pod.ready and pod.spec.node_name == worker.name:
                return Victim.from_pods(pod, reason=f"of {worker.name}, which {worker.reason}")
        raise NoVictimError(
            f"no Ready pod of kube-proxy ({SELECTOR}) in kube-system on {worker.name}; skip this fault if the cluster "
            "uses a replacement for kube-proxy"
        )

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)
