"""The types that describe a rehearsed disruption and its observed outcomes."""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum

from msgspec import Struct

from evenkeel.base.result.matrix import Effect, Scenario, Severity

_NOUNS = {
    Scenario.DRAIN: "drain of",
    Scenario.UPGRADE: "upgrade of",
    Scenario.ROLLOUT: "rollout of",
    Scenario.SPOT: "reclamation of",
    Scenario.POD: "loss of a pod of",
}


class RehearsedDisruption(Struct, frozen=True):
    """A scenario and its targets.

    | scenario | `targets` |
    | --- | --- |
    | `NODE`, `ZONE`, `CONTROL_PLANE` | the names of the nodes that fail together |
    | `SPOT` | the names of the nodes that fail together and are then deleted |
    | `DRAIN` | the names of the nodes that are cordoned together, drained in turn, and stay cordoned |
    | `UPGRADE` | the names of the nodes that are each drained and uncordoned in turn, or that Karpenter replaces |
    | `ROLLOUT` | the workloads that are restarted together, such as `Deployment shop/web` |
    | `POD` | the pods that are killed together, such as `shop/web-0` |

    `label` is the target's name in the failure matrix, such as `Zone a`.
    """

    scenario: Scenario
    targets: tuple[str, ...]
    label: str = ""

    @property
    def title(self) -> str:
        """The disruption in words, such as "drain of Node a"."""
        return f"{_NOUNS.get(self.scenario, 'failure of')} {self.label or ', '.join(self.targets)}"


class Need(StrEnum):
    """Something that a missing pod waits for, which a cloud may provide and the copy never does."""

    NEW_NODE = "new-node"
    NODE_DELETION = "node-deletion"


class RehearsedImpact(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What one disruption did to a Service or a workload.

    - `stuck`: in the end no pod is Ready; or, with `blocked`, some are, but its pods hold up the drain or the rollout.
    - `out`: at some moment no pod was Ready on a running node.
    - `part`: some of its Ready pods, the fraction `share`, were on the nodes that failed.
    """

    effect: Effect
    blocked: bool = False
    interrupted: bool = False  # at some moment no pod was Ready; a blocked drain can have that too
    share: float | None = None
    reason: str = ""  # Kubernetes' own words for a refused eviction, or a pod that can't be scheduled or created
    need: Need | None = None
    ready_before: int = 0
    ready_after: int = 0

    @property
    def severity(self) -> Severity:
        """The place in the order of `Cell.severity`. A rehearsal measures no duration, so only its `kind` compares."""
        return Severity.of(self.effect, blocked=self.blocked)


class Result(Struct, frozen=True, kw_only=True):
    """The outcomes of one disruption. Whatever had no Ready pod before it is omitted, unless it is blocked."""

    disruption: RehearsedDisruption
    services: dict[str, RehearsedImpact]  # by `namespace/name`
    workloads: dict[str, RehearsedImpact]  # by top-level owner, such as `Deployment shop/web`
    nodes_left: Sequence[str] = ()  # the targets that an upgrade has not replaced
    seconds: float = 0.0  # how long the rehearsal took; it says nothing about a real cluster
