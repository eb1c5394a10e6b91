"""F-21: something on the worker that runs most of the application eats what all share; each kind is bounded by itself.

CPU: a busy thread for each core, without request or limit: the scheduler's shares must protect who asked for some.
Memory: twice its limit, so that the kernel kills it and nobody else. Disk: a log without end, over the pod's limit of
ephemeral storage: the kubelet must evict it and nobody else. Inodes: see `inodes`; what runs must serve on, while
nothing new can start there.
"""

from __future__ import annotations

import secrets
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods, workers
from evenkeel.chaos.faults.fault import Evidence, Fault, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.nodes import inodes, neighbours
from evenkeel.chaos.observing.observer import Watched
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import name
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import Permission
from evenkeel.safety.undo import Undo, rollback, undoes

CPU, MEMORY, DISK, INODES = "cpu", "memory", "disk", "inodes"
HOG = "hog"

METRICS = "/apis/metrics.k8s.io/v1beta1"
LASTS_S = 120  # every hog ends by itself, whatever becomes of us
BURNT = 0.2  # cores by which a hog is known, if those beside it need all the rest
ENDED = ("OOMKilled", "Evicted")
NEARLY_NONE = 8  # inodes: some always come and go

# Twice its limit, so that it is not the node that runs out.
_MEMORY_LIMIT, _MEMORY_EATEN = "64Mi", "128M"
# 2,000 lines of some hundred bytes a second: over its limit after five, some twenty megabytes in the end.
_DISK_LIMIT, _LINES = "1Mi", 2_000 * LASTS_S


class ResourceHog(Fault):
    """Something eats the resources of a worker.

    A pod of our own takes CPU without limit, memory or disk past its limit, or all inodes of the worker are taken. Who
    runs beside it must not pay for it, and nobody outside notice.
    """

    id = "F-21"
    title = "let something eat a worker's resources"
    targets = {
        CPU: "as many busy threads as it has cores",
        MEMORY: f"a pod that takes {_MEMORY_EATEN} with a limit of {_MEMORY_LIMIT}",
        DISK: f"a pod that writes its log past a limit of {_DISK_LIMIT}",
        INODES: "no inode is left for the container runtime's state",
    }
    observe_s = (10, 90)
    soaks = True
    claims_by = (neighbours.WATCHED, own_pods.looks(HOG))
    also_needs = {INODES: {Capability.NODE_EXEC}}
    permissions = (*own_pods.PERMISSIONS, Permission("get", "pods", "metrics.k8s.io", NAMESPACE))
    proof_within_s = 100.0

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        if target == CPU:
            _require_metrics(context)
        worker = workers.busiest(context)
        why, mark = f"{self.targets[target]}; {worker.why}", f"{HOG}-{target}-{secrets.token_hex(4)}"
        return msgspec.structs.replace(worker, why=why, target=target, mark=mark)

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [own_pods.watched(context, HOG), neighbours.watched(context)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        arguments: dict[str, Any] = {"pod": victim.mark, "node": "", "total_inodes": 0}
        text = f"end pod {victim.mark}"
        if victim.target == INODES:
            arguments |= {"node": victim.node, "total_inodes": inodes.total(context.cluster, victim.node)}
            text = f"give {victim.node} its inodes back, and {text}"
        return rollback(end, text, context.cluster, arguments)

    def set_up(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.provide([own_pods.RESOURCE_CONSUMER, own_pods.AGNHOST])

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        if victim.target == CPU:
            return {f"cores used by {victim.mark}": _cores(context, victim)}
        if victim.target == INODES:
            return {f"free inodes of {inodes.STATE} on {victim.node}": inodes.free(context.cluster, victim.node)}
        return {f"pod {victim.mark}": own_pods.state(context.pod(NAMESPACE, victim.mark))}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        [was], [now] = before.values(), after.values()
        if victim.target == CPU:
            return bool(now - was >= BURNT)
        if victim.target == INODES:
            return bool(was > NEARLY_NONE >= now)
        return str(now).startswith(ENDED)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        if victim.target == INODES:
            inodes.fill(context.cluster, victim.node, victim.mark)
        own_pods.make(context.rest, victim.mark, HOG, _hog(context, victim), victim.node)

    def steps(self, seen: Observation) -> list[Step]:
        """Only memory and disk have somebody who must act; how soon, nobody promised."""
        states, target = _states(seen), seen.victim.target
        ended = next((at for at, said in states if said.startswith(ENDED)), None)
        what = f"the {'kernel' if target == MEMORY else 'kubelet'} ended the one at fault"
        looks = own_pods.looks(HOG) if target in (MEMORY, DISK) else ""
        return [
            *(
                Step("detected", at, "hog-seen", f"{seen.victim.mark}: {said}")
                for at, said in states
                if not said.startswith(ENDED)
            ),
            Step("acted", ended, "hog-ended", what, looks=looks, judged=False),
            *(Step("acted", at, "neighbour-harmed", harm) for at, harm in neighbours.harms(seen)),
        ]

    def claims(self, seen: Observation) -> list[Check]:
        node = seen.victim.node
        beside = neighbours.count(seen.context, node)
        found = [neighbours.unharmed(neighbours.harms(seen), beside, node, seen.injected)]
        return [*found, held_back(seen)] if seen.victim.target == INODES else found


def held_back(seen: Observation) -> Check:
    """A pod that was put on the full node must wait, which shows that the node was full for whoever needs it."""
    states, pod = [said for _, said in _states(seen)], f"pod {seen.victim.mark}"
    started = "Running" in states
    said = f"{pod} {'started all the same' if started else 'could not start'}" if states else f"{pod} was never seen"
    return checked("node-was-full", not started if states else None, f"{said}, on {seen.victim.node}")


@undoes
def end(cluster: Cluster, pod: str, node: str, total_inodes: int) -> None:
    """End the hog; where a node was filled, empty it first."""
    if node:
        inodes.clear(cluster, node, pod, total_inodes)
    own_pods.remove(cluster, pod)


def _states(seen: Observation) -> list[tuple[float, str]]:
    """What was seen of the hog's pod, one after the other."""
    return [(change.at, str(change.new)) for change in seen.of(f"own/{seen.victim.mark}") if change.new]


def _hog(context: ExperimentContext, victim: Victim) -> dict[str, Any]:
    lasting = ("--timeout", f"{LASTS_S}s")
    if victim.target == CPU:
        node = next(n for n in context.nodes() if n.name == victim.node)
        threads = max(1, int((node.status.capacity or {}).get("cpu", "1")))
        return own_pods.spec(own_pods.RESOURCE_CONSUMER, [own_pods.STRESS, "--cpu", str(threads), *lasting])
    if victim.target == MEMORY:
        command = [own_pods.STRESS, "--vm", "1", "--vm-bytes", _MEMORY_EATEN, *lasting]
        return own_pods.spec(own_pods.RESOURCE_CONSUMER, command, {"memory": _MEMORY_LIMIT})
    if victim.target == DISK:
        command = ["/agnhost", "logs-generator", f"--log-lines-total={_LINES}", f"--run-duration={LASTS_S}s"]
        return own_pods.spec(own_pods.AGNHOST, command, {"ephemeral-storage": _DISK_LIMIT})
    return own_pods.spec(own_pods.AGNHOST, ["/agnhost", "pause"])


def _require_metrics(context: ExperimentContext) -> None:
    """Raises `NoVictimError` where nobody could see the hog at work, `RestError`."""
    if context.rest.find(METRICS, dict) is None:
        raise NoVictimError(
            f"{context.cluster.name} has no metrics API, which shows that the CPU is in use: install metrics-server, "
            f"or use --target {MEMORY}"
        )


def _cores(context: ExperimentContext, victim: Victim) -> float:
    """As the metrics API has it: some ten or twenty seconds late, none until then. Raises `RestError`."""
    found: Any = context.rest.find(f"{METRICS}/namespaces/{NAMESPACE}/pods/{name(victim.mark)}", dict)
    return round(float(sum(quantity(c["usage"].get("cpu", "0")) for c in found["containers"])), 2) if found else 0.0
