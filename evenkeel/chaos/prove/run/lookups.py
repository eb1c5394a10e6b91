"""Finds the services that look up no name, so that no DNS failure is held for them.

It reads how many UDP datagrams their pods have sent. A pod that sends none for as long as that fault would last, while
it gets requests, would not notice the fault.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import NamedTuple

from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.network import dns_failure
from evenkeel.chaos.prove.plan.durations import WATCH_S
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.plan.scenarios import DNS_HOLD_S
from evenkeel.kube.clusters.cluster import ClusterError, Unsupported

NO_LOOKUP = f"it looked up no name in {DNS_HOLD_S:.0f} s of requests"


class _Reading(NamedTuple):
    counts: Mapping[str, int]  # by the UID of each pod
    unchanged_since: float


class Lookups:
    def __init__(self, context: ExperimentContext) -> None:
        self._context = context
        self._readings: dict[str, _Reading] = {}

    def read(self, application: Application, names: Collection[str]) -> None:
        for name in names:
            earlier = self._readings.pop(name, None)
            with suppress(ClusterError, Unsupported):  # the fault then tells
                contexts = [self._context.about(app) for app in application.services[name].apps]
                if counts := dns_failure.sent_datagrams(contexts):
                    is_unchanged = earlier is not None and earlier.counts == counts
                    self._readings[name] = earlier if earlier and is_unchanged else _Reading(counts, clock.now())

    def without_any(self, application: Application, names: Collection[str]) -> set[str]:
        """Return those of the services that have looked up no name. This waits briefly, if that decides it."""
        self.read(application, [name for name in names if name in self._readings])
        certain_at = {
            name: self._readings[name].unchanged_since + DNS_HOLD_S for name in names if name in self._readings
        }
        candidates = {name: at for name, at in certain_at.items() if at <= clock.now() + WATCH_S}
        if (wait_s := max(candidates.values(), default=0.0) - clock.now()) > 0:
            clock.sleep(wait_s)
            self.read(application, candidates)
        return {
            name
            for name in candidates
            if name in self._readings and self._readings[name].unchanged_since + DNS_HOLD_S <= clock.now()
        }
