"""Groups what happened in the cluster into disruptions, and finds the ones behind an outage.

A node's episode and a pod's loss each began between `began.since` and `began.at`, which are equal if a watch reported
it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from math import inf

from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.clients.outages import Interval
from evenkeel.chaos.history.cluster_history import SETTLE_S, NodeEpisode, PodLoss

NEARBY_S = 30.0  # a change that is further from an outage does not explain it
WATCH_DELAY_S = 2.0  # the events of nodes and of pods arrive on different connections


class DisruptionKind(StrEnum):
    """A kind of disruption. The value is the name of its experiment."""

    DRAIN = "node-drain"
    REPLACEMENT = "node-replacement"
    NODE_FAILURE = "node-failure"
    ROLLOUT = "rollout"
    EVICTION = "pod-eviction"
    DELETION = "pod-deletion"
    UNREADY = "pod-failure"

    @property
    def scenarios(self) -> list[Scenario]:
        if self in (DisruptionKind.DRAIN, DisruptionKind.REPLACEMENT):
            return [Scenario.DRAIN, Scenario.UPGRADE]
        return [
            {DisruptionKind.NODE_FAILURE: Scenario.NODE, DisruptionKind.ROLLOUT: Scenario.ROLLOUT}.get(
                self, Scenario.POD
            )
        ]


@dataclass(eq=False)
class ObservedDisruption:
    """One event in the cluster, with the pods that it took out of service."""

    kind: DisruptionKind
    victim: str  # such as "Node a"
    start: float
    episode: NodeEpisode | None = None
    lead_s: float = 0.0  # how much earlier it may have begun than the cluster noticed
    losses: list[PodLoss] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.kind.partition('-')[2] or self.kind} of {self.victim}"

    @property
    def end(self) -> float:
        """When its last pod was gone and replaced; infinite if that was not seen."""
        ends = [max(loss.replaced, loss.gone) if loss.deleted else loss.replaced for loss in self.losses]
        return max(ends, default=self.start)

    def tested(self, service: str) -> bool:
        """Return whether this disruption can show that the service survives a drain or a rollout.

        A rollout must have removed the last pod of a revision, and a drain must have deleted the service's last Ready
        pod on the node. The time of each pod's loss must also be known to within `SETTLE_S`.
        """
        losses = [loss for loss in self.losses if loss.service == service]
        if any(loss.began.at - loss.began.since > SETTLE_S for loss in losses):
            return False
        if self.kind is DisruptionKind.ROLLOUT:
            return any(loss.last_of_revision for loss in losses)
        return Scenario.DRAIN in self.kind.scenarios and any(loss.last_on_node and loss.deleted for loss in losses)


def find_disruptions(
    episodes: Iterable[NodeEpisode], losses: Iterable[PodLoss], detection_s: float
) -> list[ObservedDisruption]:
    """Group the node episodes and pod losses into disruptions, and return them in the order of their start.

    Each episode becomes a disruption. A loss belongs to the disruption of its node if that explains it. Otherwise the
    losses of one rollout form one disruption, and any other loss is a disruption of its own. `detection_s` is how long
    Kubernetes may take to notice a failed node.
    """
    by_node: dict[str, list[ObservedDisruption]] = defaultdict(list)
    for episode in episodes:
        if not episode.planned:
            kind = DisruptionKind.NODE_FAILURE
        elif episode.deleted:
            kind = DisruptionKind.REPLACEMENT
        else:
            kind = DisruptionKind.DRAIN
        lead_s = 0.0 if episode.planned else detection_s + SETTLE_S
        by_node[episode.node].append(
            ObservedDisruption(kind, f"Node {episode.node}", episode.began.since, episode, lead_s)
        )
    others: dict[tuple[str, ...], ObservedDisruption] = {}
    for loss in losses:
        newest_first = reversed(by_node.get(loss.node, ()))
        disruption = next((candidate for candidate in newest_first if _took(candidate.episode, loss)), None)
        if disruption is None:
            if _is_rollout(loss):
                workload = f"{loss.pod.partition('/')[0]}/{loss.owner}"
                kind, victim, instance = DisruptionKind.ROLLOUT, workload, loss.revision
            else:
                if loss.evicted:
                    kind = DisruptionKind.EVICTION
                elif loss.deleted:
                    kind = DisruptionKind.DELETION
                else:
                    kind = DisruptionKind.UNREADY
                victim, instance = f"Pod {loss.pod} on {loss.node}", loss.uid
            disruption = others.setdefault((kind, victim, instance), ObservedDisruption(kind, victim, loss.began.since))
        disruption.losses.append(loss)
    of_nodes = (disruption for disruptions in by_node.values() for disruption in disruptions)
    return sorted([*of_nodes, *others.values()], key=lambda disruption: disruption.start)


def _is_rollout(loss: PodLoss) -> bool:
    return loss.deleted and loss.superseded and not loss.evicted


def _took(episode: NodeEpisode | None, loss: PodLoss) -> bool:
    """Return whether a node's episode has caused the loss of a pod on that node.

    The loss must fall within the episode, or follow the unplanned deletion of the node. A cordon alone takes no pod out
    of service, so the node must also have been down, or the pod must have been deleted outside a rollout.
    """
    if episode is None or not episode.began.since - WATCH_DELAY_S <= loss.began.at:
        return False
    if loss.began.since > episode.ended + (inf if episode.deleted and not episode.planned else WATCH_DELAY_S):
        return False
    return loss.began.at >= episode.down - WATCH_DELAY_S or (loss.deleted and not _is_rollout(loss))


class Causes:
    def __init__(self, disruptions: Sequence[ObservedDisruption], service: str, needs: Collection[str]) -> None:
        """Prepare the search for `service`. `needs` are the services that it depends on, directly or indirectly."""
        losses = [(disruption, loss) for disruption in disruptions for loss in disruption.losses]
        self._own = [(disruption, loss) for disruption, loss in losses if loss.service == service]
        self._needed = [(disruption, loss) for disruption, loss in losses if loss.service in needs]
        self._nodes = [(disruption, disruption.episode) for disruption in disruptions if disruption.episode is not None]

    def of(self, outage: Interval) -> tuple[ObservedDisruption, ...]:
        """Return the causes of an outage, judged by time; none if nothing happened near it.

        The first of these rules that finds something decides:

        1. The disruptions because of which a pod of the service was missing during the outage.
        2. The same for the pods of its dependencies.
        3. The nearest change to any of those pods, up to `SETTLE_S` seconds before the outage.
        4. The nearest change to any of those pods or to any node, up to `NEARBY_S` seconds before the outage.
        5. A node that was out of service when the outage began, and came back during it or soon after.
        """
        # Rules 1 and 2.
        for losses in (self._own, self._needed):
            missing = [
                (disruption, loss)
                for disruption, loss in losses
                if loss.began.since - disruption.lead_s < outage.end and outage.start < loss.replaced
            ]
            # Use these only if one of them can have started the outage. A pod that failed can, because failures are
            # noticed late. A deleted pod can only if its deletion began no later than the outage.
            latest_start = outage.start + WATCH_DELAY_S
            if any(not loss.deleted or loss.began.since - cause.lead_s <= latest_start for cause, loss in missing):
                return tuple(dict.fromkeys(disruption for disruption, _ in missing))
        # Rules 3 and 4. Each change is a pair of its distance from the outage in seconds and its disruption.
        pods = [
            (_distance(outage, loss.began.at, loss.replaced, loss.gone), disruption)
            for disruption, loss in (*self._own, *self._needed)
        ]
        nodes = [
            (_distance(outage, episode.began.at, episode.down, episode.changed) - disruption.lead_s, disruption)
            for disruption, episode in self._nodes
        ]
        for changes, limit_s in ((pods, SETTLE_S), ([*pods, *nodes], NEARBY_S)):
            if near := [change for change in changes if change[0] <= limit_s]:
                return (min(near, key=lambda change: change[0])[1],)
        # Rule 5. A cordoned node can restart without ever being reported as not Ready.
        returned = [
            disruption
            for disruption, episode in self._nodes
            if episode.began.at <= outage.start <= episode.ended <= outage.end + NEARBY_S
        ]
        return tuple(returned[-1:])


def _distance(outage: Interval, *moments: float) -> float:
    """Return the seconds between the start of the outage and the nearest moment, or infinity without one.

    A moment more than `WATCH_DELAY_S` after the start is ignored, because it can't be the cause.
    """
    earlier = [moment for moment in moments if moment <= outage.start + WATCH_DELAY_S]
    return min((abs(outage.start - moment) for moment in earlier), default=inf)
