"""The extension points of the scheduling model. Each module in `plugins` defines one `PLUGIN`.

Source: Kubernetes documentation, "Scheduling Framework".
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo

MAX_SCORE = 100

NodeFilter = Callable[[NodeInfo], str]
"""Returns why a node cannot take the pod, in kube-scheduler's words, or an empty string if it can."""


@dataclass(frozen=True)
class Plugin:
    """The model of the kube-scheduler plugin called `name`.

    `prefilter` returns the filter for one pod, or None if the plugin does not restrict it. `score` returns a value from
    0 to `MAX_SCORE` for each feasible node, or None if it has no preference. `order` is the position in the default
    profile, which decides the reason that is reported for a node.
    """

    name: str
    order: int
    prefilter: Callable[[PodInfo, ClusterState], NodeFilter | None] | None = None
    score: Callable[[PodInfo, Sequence[NodeInfo], ClusterState], Sequence[float] | None] | None = None
    weight: int = 1
    labels_only: bool = False  # the filter depends only on the node's labels and on `PodInfo.node_constraints`
    depends_on_pods: bool = False  # the filter's result changes as other pods come and go
    excluded_zones: Callable[[PodInfo, ClusterState], Iterable[str]] | None = None  # shortens the search of many nodes


def normalize(values: Sequence[float]) -> Sequence[float] | None:
    """Scale the values linearly so that they range from 0 to `MAX_SCORE`, or return None if they are all equal."""
    lowest = min(values)
    spread = max(values) - lowest
    return [MAX_SCORE * (value - lowest) / spread for value in values] if spread else None
