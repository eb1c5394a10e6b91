"""A recording: the objects of a cluster before Karpenter disrupted it, and what happened to each service."""

from __future__ import annotations

from enum import StrEnum

import msgspec

from benchmarks.oracle.recording import Recording


class Trigger(StrEnum):
    """Why Karpenter removes nodes. Only consolidation may leave some of them alone."""

    DRIFT = "drift"
    EXPIRY = "expiry"
    CONSOLIDATION = "consolidation"


class Observation(msgspec.Struct, kw_only=True):
    """What happened to the pods of one service. `out_s` is the longest time in which none of them served."""

    evictions: int = 0
    outages: int = 0
    out_s: float = 0.0
    lost_all_ready_pods: bool = False  # a terminating one may still have served


class Rotation(msgspec.Struct, kw_only=True):
    """One disruption of the NodePools, from the recorded state. `services` is by NAMESPACE/NAME.

    Unless it is `finished`, the cluster was still changing when the run ended. `load` is the machine's highest load
    average for each CPU: far above 1, the controllers were slow.
    """

    trigger: Trigger
    node_start_s: int
    slow_pods: bool
    nodes_left: list[str]
    seconds: float
    finished: bool
    load: float
    services: dict[str, Observation]


class Rotations(msgspec.Struct, kw_only=True):
    """A cluster with one run for each of the `rotations`. The first is a whole drift, and the others are repeats."""

    cluster: Recording
    rotations: list[Rotation]
