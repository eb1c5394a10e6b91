"""What `Chaos.assert_survives` returns."""

from __future__ import annotations

from dataclasses import dataclass, field

import pytest

from evenkeel.base.result.model import Experiment
from evenkeel.chaos.clients.traffic.outages import KIND


@dataclass(frozen=True)
class RequestStats:
    """What one named request of the locustfile experienced. Durations are in seconds."""

    name: str
    requests: int
    """How many were sent between the injection and the end of the rollback, or the last failure if that is later."""
    failed: int
    max_outage_s: float
    """An upper bound of its longest outage. It includes times in which no such request was sent."""
    p50_s: float
    """The median latency of its successes between the injection and the end of the rollback."""
    p99_s: float


@dataclass(frozen=True)
class Outcome:
    """A fault that the application has survived. `experiment` is its entry of `experiments[]` in run.json."""

    experiment: Experiment = field(repr=False)

    def request(self, name: str) -> RequestStats:
        """Return the statistics of a request by its method and name, such as "POST /checkout".

        The test fails if no such request succeeded during the fault.
        """
        __tracebackhide__ = True
        targets = {target.name: target for target in self.experiment.targets if target.kind == KIND}
        if name not in targets:
            pytest.fail(f"no request {name!r} was sent; the locustfile sent: {', '.join(targets) or 'nothing'}")
        target = targets[name]
        latency = target.latency.during
        if latency.p50_s is None or latency.p99_s is None:
            pytest.fail(f"no {name} succeeded during the fault, so its latency is unknown")
        max_outage_s = round(max(target.affected_s, target.longest_outage_s + target.error_bar_s), 3)
        return RequestStats(name, target.requests, target.failed, max_outage_s, latency.p50_s, latency.p99_s)
