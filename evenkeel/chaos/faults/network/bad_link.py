"""F-18: a node's network link has packet loss, low bandwidth, high latency or corruption, in both directions.

The node stays Ready, so the experiment evaluates the error rate and the latency instead of an outage.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import OfProbes
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.latency import latency_quantiles
from evenkeel.chaos.history.probe import OBSERVED_ONLY_KINDS
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.blast_radius import Effect
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Capability, Cluster, Netem

IMPAIRMENTS: Mapping[str, Netem] = {
    "loss": Netem(loss_percent=5),
    "bandwidth": Netem(rate_kbit=4000),
    "latency": Netem(delay_ms=100, jitter_ms=20),
    "corruption": Netem(corrupt_percent=2),
}
MIN_PACKETS_TO_EVALUATE = 20  # fewer packets are too small a sample for a percentage


def check_errors_and_latency(record: InjectionRecord) -> list[Check]:
    probe_names = [name for name in record.samples if not name.startswith(OBSERVED_ONLY_KINDS)]
    return [check for probe_name in probe_names for check in _check_probe(probe_name, record)]


def _check_probe(probe_name: str, record: InjectionRecord) -> list[Check]:
    samples = record.during(probe_name)
    if not samples:
        return [checked(f"{probe_name}-failed-percent", None, f"{probe_name} was not probed meanwhile")]
    failed_percent = 100 * sum(not sample.ok for sample in samples) / len(samples)
    p99_s = latency_quantiles(samples).p99_s
    max_percent = record.limit("failed-percent")
    max_p99_s = record.limit("p99")
    errors = f"{failed_percent:.2f} % of {len(samples)} requests to {probe_name} failed during the fault"
    latency = "no response" if p99_s is None else f"99 % of the responses within {1000 * p99_s:.0f} ms"
    return [
        checked(f"{probe_name}-failed-percent", failed_percent <= max_percent, f"{errors}, limit {max_percent:g} %"),
        checked(
            f"{probe_name}-p99", p99_s is not None and p99_s <= max_p99_s, f"{latency}, limit {1000 * max_p99_s:g} ms"
        ),
    ]


class BadLink(Fault):
    """A node's network link is degraded.

    Packets to and from the worker with most pods of the application are dropped, delayed, throttled or corrupted. The
    error rate and the latency must stay within their limits.
    """

    id = "F-18"
    title = "degrade a node's network link"
    variants = {
        "loss": "5 % of the packets are lost, each way",
        "bandwidth": "4 Mbit/s each way",
        "latency": "100 ms of delay each way, with 20 ms of jitter",
        "corruption": "one bit is flipped in 2 % of the frames, each way",
    }
    application_variants = tuple(variants)
    requirements = Requirements(capabilities={Capability.NETEM})
    disruption = FaultDisruption(
        safeguards=(node_failures.require_spare_nodes,),
        footprints=partial(node_failures.node_footprints, effect=Effect.NONE),
    )
    timing = Timing(observe_s=(15, 40), healthy_within_s=60)
    observers = (Steps(node_failures.failure_steps),)
    checks = (OfProbes(check_errors_and_latency, in_cluster=True),)
    persistence = Persistence()

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the busiest worker's link. The victim's `replicas` is 0, because no pod needs to be replaced."""
        worker = node_failures.busiest_worker(context)
        mechanism = context.cluster.describe_impairment(IMPAIRMENTS[variant])
        reason = f"{self.variants[variant]}, made by {mechanism}; {worker.reason}"
        return Victim("Link", worker.name, nodes=worker.nodes, reason=reason, variant=variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.impair(victim.node, IMPAIRMENTS[victim.variant])

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return dict(context.cluster.impairment_counters(victim.node))

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        # The counters depend on the mechanism of the impairment. If none counts affected packets, the total decides.
        affected = [after[key] for key in ("lost", "corrupted", "delayed", "held back") if key in after]
        total = sum(int(after.get(key, 0)) for key in ("met", "sent", "carried"))
        return total >= MIN_PACKETS_TO_EVALUATE and (not affected or any(affected))

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        text = f"remove the impairment from the link of {victim.node}"
        return rollback(remove_impairment, text, context.cluster, {"node": victim.node})


@rollback_action("remove-link-impairment")
def remove_impairment(cluster: Cluster, node: str) -> None:
    cluster.unimpair(node)
