"""What Evenkeel's own probes and checks have measured during a fault."""

from __future__ import annotations

from collections.abc import Iterable, Set
from dataclasses import dataclass, field

import pytest

from evenkeel.audit.expect import Expect
from evenkeel.base.result.model import RECOVERY_CHECK, Experiment, Verdict
from evenkeel.chaos.checks.evaluation import outage_subject
from evenkeel.chaos.clients.traffic.outages import KIND
from evenkeel.chaos.result import explain
from evenkeel.testing.controls import expect_measured, expecting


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
    """The measurements of a fault that is over. `experiment` is its entry of `experiments[]` in run.json.

    Every objective and check counts, whether or not the test names it. An expectation adds that what it names must have
    been measured: otherwise a control is `unknown`, and any other test fails.
    """

    experiment: Experiment = field(repr=False)
    _collector: Expect | None = field(default=None, repr=False)

    def expect_outages_within_objectives(self, *probes: str) -> None:
        """Expect no outage of these kinds of probe to be longer than the policy allows.

        The kinds are `app` for every application of the fault, `api-read`, `api-write`, `dns`, and `traffic` for the
        requests of a locustfile.
        """
        __tracebackhide__ = True
        result = self.experiment
        with expecting(self._collector) as expect:
            for app in result.unprobed if "app" in probes else ():
                expect.uncertain(app, f"was not probed during {result.name}: give it a Service, or pass --app-url")
        self._expect_measured("probe", probes, {"app", *(target.kind for target in result.targets)})

    def expect_no_failed_requests(self) -> None:
        """Expect every probe of the applications to succeed, unless their tier need not survive this fault."""
        __tracebackhide__ = True
        result = self.experiment
        self.expect_outages_within_objectives("app")
        limited = [target for target in result.targets if target.kind == "app" and target.budget_s is not None]
        with expecting(self._collector) as expect:
            for app in limited if result.verdict != Verdict.UNKNOWN else ():
                if app.failed and (disturbance := result.starvation or result.interference):
                    expect.uncertain(outage_subject(result, app), f"{disturbance}; {explain(app)}")
                else:
                    expect(outage_subject(result, app), app.failed == 0, explain(app))

    def expect_passed(self, *checks: str) -> None:
        """Expect these checks of the fault to pass, by their names in the report, such as `replacement-ready`."""
        __tracebackhide__ = True
        self._expect_measured("check", checks, self._counted_checks())

    def expect_recovery_in_prometheus(self) -> None:
        """Expect the metrics to be back as before the fault.

        If no Prometheus has them, a control says so in a note, since it must run on any cluster. Any other test fails.
        """
        __tracebackhide__ = True
        if self._collector is None:
            self.expect_passed(RECOVERY_CHECK)
        elif RECOVERY_CHECK not in self._counted_checks():
            self._collector.note("no Prometheus confirmed the recovery")

    def _counted_checks(self) -> set[str]:
        return {check.name for check in self.experiment.checks if check.affects_verdict}

    def _expect_measured(self, kind: str, names: Iterable[str], measured: Set[str]) -> None:
        __tracebackhide__ = True
        if self.experiment.verdict != Verdict.UNKNOWN:  # otherwise its reason says what is missing
            expect_measured(self._collector, f"Experiment {self.experiment.name}, {kind}", names, measured)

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
