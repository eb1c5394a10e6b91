"""Copies of a caller's probes with a long timeout, which tell a caller that hangs from one that fails or is slow.

The probes themselves keep their timeout, because outages and stop conditions are measured with it.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.clients.prober.config import LONG_TIMEOUT, Target
from evenkeel.chaos.context.experiment_context import ExperimentContext

TIMEOUT_S = 10.0  # the longest that the in-cluster prober supports
INTERVAL_S = 0.5


def with_copies(context: ExperimentContext, targets: Sequence[Target]) -> list[Target]:
    """Return `targets`, and one copy of each distinct request among them to the caller of an edge."""
    callers = {str(edge.caller) for edge in context.edges}
    distinct: dict[object, Target] = {}
    for target in targets:
        if target.kind == "app" and target.application in callers:
            distinct.setdefault((target.application, target.request, target.url.partition("?")[2], target.body), target)
    copies = [
        msgspec.structs.replace(
            target, name=f"{LONG_TIMEOUT} {target.name}", kind=LONG_TIMEOUT, timeout_s=TIMEOUT_S, interval_s=INTERVAL_S
        )
        for target in distinct.values()
    ]
    return [*targets, *copies]
