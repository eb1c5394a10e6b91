"""Adds copies of a calling service's probes with a long timeout, to tell a hang from a failure or a slow response.

The original probes keep their timeout, because outages and stop conditions are measured with it.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.history.probe import LONG_TIMEOUT, Probe

TIMEOUT_S = 10.0  # the longest that the in-cluster prober supports
INTERVAL_S = 0.5


def with_copies(context: ExperimentContext, probes: Sequence[Probe]) -> list[Probe]:
    callers = {str(edge.caller) for edge in context.edges}
    distinct: dict[object, Probe] = {}
    for probe in probes:
        if probe.kind == "app" and probe.application in callers:
            distinct.setdefault((probe.application, probe.request, probe.url.partition("?")[2], probe.body), probe)
    copies = [
        msgspec.structs.replace(
            probe, name=f"{LONG_TIMEOUT} {probe.name}", kind=LONG_TIMEOUT, timeout_s=TIMEOUT_S, interval_s=INTERVAL_S
        )
        for probe in distinct.values()
    ]
    return [*probes, *copies]
