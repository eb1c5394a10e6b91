"""F-53: a packet filter in a workload's pods drops the responses of DNS. Other pods can still look names up."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.aim import NamedWorkloads
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults.disruption import FaultDisruption, with_effect
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.blast_radius import Effect
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.kube.clusters.cluster import Capability
from evenkeel.kube.clusters.nodes import pod_filter
from evenkeel.kube.objects.pod import Pod

DROPPED = "responses dropped"
NO_LOOKUP = "has hit no lookup: keep it for longer than the application caches a name, and send requests meanwhile"


def dropped_responses(context: ExperimentContext, victim: Victim) -> dict[str, int]:
    """Return the number of dropped responses by the UID of each pod that has the filter. Raises `ClusterError`."""
    script = pod_filter.counters_script(victim.uids, victim.tag)
    states = pod_filter.parse_states("\n".join(shell(context.cluster, node, script) for node in victim.nodes))
    return {uid: sum(state.hit_packets.values()) for uid, state in states.items() if state.hit_packets}


def sent_datagrams(contexts: Sequence[ExperimentContext]) -> dict[str, int]:
    """Return how many UDP datagrams the applications' pods have sent, by UID. Raises `ClusterError`.

    The result is empty unless that number shows the lookups of every pod.
    """
    pods = [pod for context in contexts for pod in _running_pods(context)]
    script = pod_filter.datagrams_script(pod.metadata.uid for pod in pods)
    nodes = sorted({pod.spec.node_name for pod in pods})
    outputs = run_concurrently(lambda node: shell(contexts[0].cluster, node, script), nodes)
    counts = pod_filter.parse_datagrams("\n".join(outputs.values()))
    return counts if len(counts) == len(pods) else {}


def _running_pods(context: ExperimentContext) -> list[Pod]:
    pods = (pod for app_context in targeted(context) for pod in app_context.app_pods())
    return [pod for pod in pods if pod.status.pod_ip and not pod.metadata.deletion_timestamp]


@dataclass
class _NewPods:
    """The fault's `EscapeWatch`. It reports a pod that started after the injection, and so has no filter."""

    context: ExperimentContext
    victim: Victim
    escaped: str = ""

    def poll(self) -> None:
        for pod in _running_pods(self.context):
            if pod.metadata.uid not in self.victim.uids:
                self.escaped = f"pod {pod.name}, which started during it. Keep the same pods for the whole block"

    def describe(self) -> str:
        return self.escaped


class DnsFailure(Fault):
    """DNS fails for the application.

    Its pods get no response to their lookups for 35 s, which outlasts the usual caches. All other pods are left alone.
    The application must keep serving with the addresses that it knows. Pods with `hostNetwork` are refused.
    """

    id = "F-53"
    title = "let DNS fail for a workload"
    variants = {"all": "all pods of the application"}
    application_variants = tuple(variants)
    aims = (NamedWorkloads,)
    requirements = Requirements(capabilities={Capability.NODE_EXEC})
    disruption = FaultDisruption(footprints=with_effect(Effect.UNRESPONSIVE), only_pods=True)
    timing = Timing(observe_s=(35, 36), healthy_within_s=60)
    persistence = Persistence(
        escapes=_NewPods, why_no_effect=lambda victim, after: ("" if after[DROPPED] else NO_LOOKUP, False)
    )

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        if not (pods := _running_pods(context)):
            raise NoVictimError(f"{context.app} has no running pod; deploy it or wait for it")
        victim = Victim.from_pods(*pods, tag=secrets.token_hex(4))
        if any(pod.spec.host_network for pod in pods):
            raise NoVictimError(f"{victim} has hostNetwork, so DNS would fail for its node too; use coredns-kill")
        edge_filters.require_tools(context, victim.nodes)
        return victim

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        script = pod_filter.dns_failure_script(victim.uids, victim.tag)
        removal = pod_filter.rollback_script(victim.uids, victim.tag)
        for node in victim.nodes:
            context.cluster.change_node(node, edge_filters.TIMER_NAME + victim.tag, script, removal)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        dropped = dropped_responses(context, victim)
        return {edge_filters.FILTERED_PODS: len(dropped), DROPPED: sum(dropped.values())}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after[edge_filters.FILTERED_PODS] == len(victim.uids))

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        arguments = {"pods": {node: list(victim.uids) for node in victim.nodes}, "tag": victim.tag}
        return rollback(edge_filters.remove_filters, f"let {victim} use DNS again", context.cluster, arguments)
