"""Adds copies of a calling service's probes with a long timeout, to tell a hang from a failure or a slow response.

The original probes keep their timeout, because outages and stop conditions are measured with it.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe_target import LONG_TIMEOUT, Target

TIMEOUT_S = 10.0  # the longest that the in-cluster prober supports
INTERVAL_S = 0.5


def with_copies(context: ExperimentContext, targets: Sequence[Target]) -> list[Target]:
    """Return `targets`, plus a long-timeout copy of each distinct request to a caller in `context.edges`."""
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
