"""The CPU load of a workload, and the rules by which its HorizontalPodAutoscaler adds pods."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil
from typing import NamedTuple

from evenkeel.kube.snapshot.usage import Usage

DEFAULT_TOLERANCE = 0.1
"""By how much a metric may exceed its target before an autoscaler reacts."""


class ScalingPolicy(NamedTuple):
    """Within `period_s` seconds, the replicas may grow by `pods`, or by `percent` of those at its start."""

    period_s: float
    pods: int = 0
    percent: int = 0


@dataclass(frozen=True)
class Scaling:
    """How an autoscaler scales up on CPU. `targets` are the millicores for each pod, by the name of the container.

    If it adds no pods whatever the load, `obstacle` completes the sentence "its autoscaler …".

    Source: Kubernetes documentation, "Horizontal Pod Autoscaling".
    """

    maximum: int
    targets: Mapping[str, float]
    tolerance: float
    stabilization_s: float
    policies: Sequence[ScalingPolicy]
    selects_minimum: bool
    obstacle: str = ""

    def wanted(self, millicores: Mapping[str, float]) -> float:
        """Return the number of pods, not rounded, at which this usage of all pods meets the targets."""
        total = sum(millicores.values())
        return max(
            ((millicores.get(name, 0) if name else total) / target for name, target in self.targets.items()), default=0
        )

    def allowed(self, history: Sequence[tuple[float, int]], now_s: float) -> int:
        """Return how many replicas the policies allow now. `history` has the time and the result of each scaling."""
        limits = []
        for policy in self.policies:
            at_start = next(replicas for at_s, replicas in reversed(history) if at_s <= now_s - policy.period_s)
            limits.append(ceil(at_start * (100 + policy.percent) / 100) + policy.pods)
        return min(limits) if self.selects_minimum else max(limits)


@dataclass(frozen=True)
class Load:
    """The load of a workload. Demands count the pods that are needed to carry it, and are not rounded.

    `usage` is what was measured, of which its present pods get `share`: an autoscaler adds others for the rest.
    `limited_demand` follows from the CPU limits. `demand_by_node` is for pods without a limit, if all were as short of
    CPU as one on that node. `possible_demand` holds if the main container causes all usage of the whole pod.
    """

    usage: Usage
    share: float
    limited_demand: float
    demand_by_node: Mapping[str, float] = field(default_factory=dict)
    scaling: Scaling | None = None
    possible_demand: float = 0

    @property
    def millicores(self) -> float:
        """The CPU that its present pods use together."""
        return self.share * self.usage.total

    def demand_on(self, node: str) -> float:
        """Return the number of pods that are needed if all are like one on this node."""
        return max(self.limited_demand, self.possible_demand, self.demand_by_node.get(node, 0))

    @property
    def demand(self) -> float:
        """The number of pods that are needed on the busiest node."""
        return max([self.limited_demand, self.possible_demand, *self.demand_by_node.values()])

    def demand_at(self, replicas: int) -> float:
        """Return the demand if the workload had at least this many pods.

        More pods take a larger share of a peak before the autoscaler adds others, so the demand is scaled to that
        share.
        """
        return (
            self.demand / self.share * share_of_peak(self.usage, self.scaling, replicas)
            if self.share < 1
            else self.demand
        )


def share_of_peak(usage: Usage, scaling: Scaling | None, replicas: int) -> float:
    """Return the largest share of a peak that `replicas` pods get before their autoscaler has added others."""
    if scaling is None or scaling.obstacle or not (wanted := scaling.wanted(usage.millicores)):
        return 1.0
    return min(1.0, replicas / min(wanted / (1 + scaling.tolerance), scaling.maximum))
