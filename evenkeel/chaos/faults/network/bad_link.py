"""F-18: a node's link is slow, lossy, narrow or noisy, in both directions. Nothing is down, so nobody takes the node
out: what is judged is how many requests fail, and how late the others are."""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import workers
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.clusters.cluster import Capability, Cluster, Netem
from evenkeel.prober.config import ONLY_WATCHED
from evenkeel.prober.latency import latency
from evenkeel.safety.undo import Undo, rollback, undoes

IMPAIRMENTS: Mapping[str, Netem] = {
    "loss": Netem(loss_percent=5),
    "bandwidth": Netem(rate_kbit=4000),
    "latency": Netem(delay_ms=100, jitter_ms=20),
    "corruption": Netem(corrupt_percent=2),
}
ENOUGH = 20  # packets that met it: fewer say nothing about a share


class BadLink(workers.NodesHit):
    """The link of a node is bad.

    Packets to and from the worker with most pods of the application are lost, late, held back or broken. Few requests
    may fail, and the others must not wait for long.
    """

    id = "F-18"
    title = "make a node's link bad"
    targets = {
        "loss": "5 % of the packets are lost, each way",
        "bandwidth": "4 Mbit/s each way",
        "latency": "100 ms more each way, 20 ms more or less",
        "corruption": "in 2 % of the frames one bit is wrong, each way",
    }
    observe_s = (15, 40)
    healthy_within_s = 60
    needs = {Capability.NETEM}

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        """Counts no replicas: a bad link is borne, not repaired."""
        worker = workers.busiest(context)
        by = context.cluster.impaired_by(IMPAIRMENTS[target])
        why = f"{self.targets[target]}, made by {by}; {worker.why}"
        return Victim("Link", worker.name, node=worker.name, why=why, target=target)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return rollback(mend, f"mend the link of {victim.node}", context.cluster, {"node": victim.node})

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """What the link did to packets, as whoever does it counts them."""
        return dict(context.cluster.impaired(victim.node))

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Enough packets met it, and of loss and noise some were hit: a rule that touches nothing is no fault."""
        hits = [after[key] for key in ("lost", "corrupted", "delayed", "held back") if key in after]
        met = sum(int(after.get(key, 0)) for key in ("met", "sent", "carried"))
        return met >= ENOUGH and (not hits or any(hits))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.impair(victim.node, IMPAIRMENTS[victim.target])

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        judged = [name for name in aftermath.samples if not name.startswith(ONLY_WATCHED)]
        return [check for name in judged for check in _borne(name, aftermath)]


def _borne(target: str, aftermath: Aftermath) -> list[Check]:
    """Share of failed requests and 99th percentile of the good ones while it lasted, each against its budget."""
    during = aftermath.during(target)
    if not during:
        return [checked(f"{target}-failed-percent", None, f"{target} was not probed meanwhile")]
    failed, slowest = 100 * sum(not s.ok for s in during) / len(during), latency(during).p99_s
    few, soon = aftermath.budget("failed-percent"), aftermath.budget("p99")
    said = f"{failed:.2f} % of {len(during)} requests to {target} failed while it lasted, budget {few:g} %"
    late = "no answer" if slowest is None else f"99 % of the answers within {1000 * slowest:.0f} ms"
    return [
        checked(f"{target}-failed-percent", failed <= few, said),
        checked(f"{target}-p99", slowest is not None and slowest <= soon, f"{late}, budget {1000 * soon:g} ms"),
    ]


@undoes
def mend(cluster: Cluster, node: str) -> None:
    """Mend the node's link; not bad, or off, is fine."""
    cluster.unimpair(node)
