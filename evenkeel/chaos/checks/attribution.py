"""Groups what happened in the cluster into disruptions, and finds the ones behind an outage. The functions are pure."""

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


class Kind(StrEnum):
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
        """The scenarios of which it is a case, the closest first."""
        if self in (Kind.DRAIN, Kind.REPLACEMENT):
            return [Scenario.DRAIN, Scenario.UPGRADE]
        return [{Kind.NODE_FAILURE: Scenario.NODE, Kind.ROLLOUT: Scenario.ROLLOUT}.get(self, Scenario.POD)]


@dataclass(eq=False)
class Disruption:
    """One event in the cluster, with the pods that it took out of service."""

    kind: Kind
    target: str  # such as "Node a"
    start: float
    episode: NodeEpisode | None = None
    lead_s: float = 0.0  # how much earlier it may have begun than the cluster noticed
    losses: list[PodLoss] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.kind.partition('-')[2] or self.kind} of {self.target}"

    @property
    def end(self) -> float:
        """When its last pod was gone and replaced; infinite if that was not seen."""
        ends = [max(loss.replaced, loss.gone) if loss.deleted else loss.replaced for loss in self.losses]
        return max(ends, default=self.start)

    def tested(self, service: str) -> bool:
        """Return whether it was seen to be a whole drain or rollout for the service, and so may show it to be `ok`."""
        losses = [loss for loss in self.losses if loss.service == service]
        if any(loss.began.at - loss.began.since > SETTLE_S for loss in losses):
            return False
        if self.kind is Kind.ROLLOUT:
            return any(loss.last_of_revision for loss in losses)
        return Scenario.DRAIN in self.kind.scenarios and any(loss.last_on_node and loss.deleted for loss in losses)


def find_disruptions(
    episodes: Iterable[NodeEpisode], losses: Iterable[PodLoss], detection_s: float
) -> list[Disruption]:
    """Return the disruptions in the order of their start. A failed node is noticed after up to `detection_s`."""
    by_node: dict[str, list[Disruption]] = defaultdict(list)
    for episode in episodes:
        kind = Kind.NODE_FAILURE if not episode.planned else Kind.REPLACEMENT if episode.deleted else Kind.DRAIN
        lead_s = 0.0 if episode.planned else detection_s + SETTLE_S
        by_node[episode.node].append(Disruption(kind, f"Node {episode.node}", episode.began.since, episode, lead_s))
    others: dict[tuple[str, ...], Disruption] = {}
    for loss in losses:
        disruption = next((each for each in reversed(by_node.get(loss.node, ())) if _took(each.episode, loss)), None)
        if disruption is None:
            if _is_rollout(loss):
                workload = f"{loss.pod.partition('/')[0]}/{loss.owner}"
                kind, target, instance = Kind.ROLLOUT, workload, loss.revision
            else:
                kind = Kind.EVICTION if loss.evicted else Kind.DELETION if loss.deleted else Kind.UNREADY
                target, instance = f"Pod {loss.pod} on {loss.node}", loss.uid
            disruption = others.setdefault((kind, target, instance), Disruption(kind, target, loss.began.since))
        disruption.losses.append(loss)
    of_nodes = (disruption for disruptions in by_node.values() for disruption in disruptions)
    return sorted([*of_nodes, *others.values()], key=lambda disruption: disruption.start)


def _is_rollout(loss: PodLoss) -> bool:
    return loss.deleted and loss.superseded and not loss.evicted


def _took(episode: NodeEpisode | None, loss: PodLoss) -> bool:
    """Return whether the loss is due to the node. A cordon alone takes no pod out of service."""
    if episode is None or not episode.began.since - WATCH_DELAY_S <= loss.began.at:
        return False
    if loss.began.since > episode.ended + (inf if episode.deleted and not episode.planned else WATCH_DELAY_S):
        return False
    return loss.began.at >= episode.down - WATCH_DELAY_S or (loss.deleted and not _is_rollout(loss))


class Causes:
    """Finds the disruptions behind the outages of one service."""

    def __init__(self, disruptions: Sequence[Disruption], service: str, needs: Collection[str]) -> None:
        """`needs` are the services that it depends on, directly or not."""
        losses = [(disruption, loss) for disruption in disruptions for loss in disruption.losses]
        self._own = [each for each in losses if each[1].service == service]
        self._needed = [each for each in losses if each[1].service in needs]
        self._nodes = [(each, each.episode) for each in disruptions if each.episode is not None]

    def of(self, outage: Interval) -> tuple[Disruption, ...]:
        """Return the causes of an outage, judged by time; none if nothing happened near it.

        They are the disruptions for which a pod of the service was missing, or else one of a dependency. Failing that,
        it is the nearest change to such a pod, and then to any node, and last a node that came back soon after.
        """
        for losses in (self._own, self._needed):
            missing = [
                (disruption, loss)
                for disruption, loss in losses
                if loss.began.since - disruption.lead_s < outage.end and outage.start < loss.replaced
            ]
            # A pod fails before that is noticed, but a deletion can't have caused an outage that was there already.
            latest = outage.start + WATCH_DELAY_S
            if any(not loss.deleted or loss.began.since - each.lead_s <= latest for each, loss in missing):
                return tuple(dict.fromkeys(disruption for disruption, _ in missing))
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
        # A cordoned node can restart without ever being reported as not Ready.
        returned = [
            disruption
            for disruption, episode in self._nodes
            if episode.began.at <= outage.start <= episode.ended <= outage.end + NEARBY_S
        ]
        return tuple(returned[-1:])


def _distance(outage: Interval, *moments: float) -> float:
    """Return the seconds from the nearest moment to the start of the outage. One that follows it is no cause."""
    earlier = [moment for moment in moments if moment <= outage.start + WATCH_DELAY_S]
    return min((abs(outage.start - moment) for moment in earlier), default=inf)
