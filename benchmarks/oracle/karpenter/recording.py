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
    """What happened to the pods of one service.

    `out_s` is the longest time without a Ready pod, and `total_out_s` the sum of all such times. For `held_s` seconds,
    a node that was being deleted had one of its pods that was not evicted yet.
    """

    evictions: int = 0
    outages: int = 0
    out_s: float = 0.0
    total_out_s: float = 0.0
    held_s: float = 0.0


class Rotation(msgspec.Struct, kw_only=True):
    """One disruption of all NodePools. `cluster` has one run, and `services` is by NAMESPACE/NAME.

    `seconds` is the time until the last change. Unless it is `finished`, the cluster was still changing at the time
    limit. `load` is the machine's highest load average for each CPU: far above 1, the controllers were slow.
    """

    cluster: Recording
    trigger: Trigger
    node_start_s: int
    nodes: int
    nodes_removed: int
    seconds: float
    finished: bool
    load: float
    services: dict[str, Observation]
