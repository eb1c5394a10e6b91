"""The upgrade settings of a node pool, which a cloud keeps outside the cluster."""

from __future__ import annotations

from typing import Annotated, Literal

from msgspec import Meta
from msgspec.structs import asdict, replace

from evenkeel.base.profile.section import Section

NodeCount = Annotated[int, Meta(ge=0)] | Annotated[str, Meta(pattern=r"^[0-9]{1,9}%?$")]
Seconds = Annotated[float, Meta(ge=0)]


class NodePool(Section, frozen=True):
    """How a node pool is upgraded. What is omitted has the provider's default. Karpenter's pools have a NodePool."""

    strategy: Literal["surge", "minimal", "blue-green"] | None = None
    """`minimal` applies to EKS, and `blue-green` to GKE."""
    max_surge: NodeCount | None = None
    """The number or percentage of nodes that GKE or AKS adds before it drains as many."""
    max_unavailable: NodeCount | None = None
    """The nodes that are drained at once: on GKE and AKS in addition to the surge, and for blue-green in each batch."""
    drain_timeout_s: Seconds | None = None
    """The time after which AKS or GKE ends a drain that is blocked."""
    force: bool | None = None
    """Whether EKS or AKS then deletes the remaining pods instead of giving up."""
    soak_s: Seconds | None = None
    """The wait after each node on AKS, or after each batch of a blue-green upgrade."""
    pool_soak_s: Seconds | None = None
    """The wait before a blue-green upgrade deletes the old nodes."""
    labels: dict[str, str] | None = None
    """The labels that new nodes get. If omitted, they are assumed to get those that all present nodes share."""
    taints: tuple[Annotated[str, Meta(pattern=r"^[^=:]+(=[^:]*)?:\w+$")], ...] | None = None
    """The taints that new nodes get, as KEY=VALUE:EFFECT. If omitted, they get those of the present nodes."""
    node_start_s: Seconds | None = None
    """The time until a new node is Ready. By default, both 30 s and 3 min are simulated."""

    def overridden_by(self, other: NodePool) -> NodePool:
        """Return these settings, except for those that `other` gives."""
        return replace(self, **{key: value for key, value in asdict(other).items() if value is not None})
