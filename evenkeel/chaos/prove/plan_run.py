"""Runs the faults of a plan one after the other, and plans the rest again with what each has shown."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection
from functools import partial
from textwrap import shorten

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.result.dependencies import Observations
from evenkeel.base.result.plan import Omission, Subject, Untested
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.chaos.clients.probes import user_probes
from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove import estimation, execution, experiments, health, peak_load, recording
from evenkeel.chaos.prove.dependency_observation import observe_cluster
from evenkeel.chaos.prove.findings import Findings
from evenkeel.chaos.prove.model import Plan, PlannedFault
from evenkeel.chaos.prove.replanning import Replanner
from evenkeel.chaos.prove.scope import Scope
from evenkeel.chaos.prove.urgency import current_results
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.safety import interrupt
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot import cpu_usage
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import RecordedUsage

HEALTH_TIMEOUT_S = 60.0
REASON_WIDTH = 130  # two lines of progress; the report has all of it
MAX_FAULTS_NOT_STARTED = 2  # in a row; each waits for a baseline that the next is unlikely to get

FaultCallback = Callable[[PlannedFault], None]


class PlanRun:
    """The state of one `evenkeel prove` that ends within `seconds`. Creating it only reads from the cluster.

    Raises:
        ClusterError: The cluster can't be read.
        UsageError: It has no service in the scope.
        ProbeError: The policy has probes for a Service that the namespace does not have.
    """

    def __init__(self, scope: Scope, settings: Settings, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        self.scope = scope
        self.settings = settings
        self.findings = Findings()
        self.observations: Observations | None = None
        self.plan = Plan([], [])
        self._peaks: RecordedUsage | None = None
        self.estimates = self._estimate()
        scope.check(self.estimates.application)
        self._check_probed_services()
        self._earlier = recording.earlier_results(self.estimates.snapshot, settings)
        self._replanner = Replanner(settings, deadline, self._earlier)

    def make_plan(self, *, read_only: bool = False) -> None:
        """Observe the dependencies and make the first plan. Unless `read_only`, observing may start node shells."""
        if not self.scope.service:
            self._observe(replace(self.settings, allow_disruption=False) if read_only else self.settings)
        self.plan = self._replanner.plan(self.estimates.application, self._pending())

    def blast_radii(self) -> list[list[str]]:
        """Return what each fault of the plan would take down."""
        return [self._replanner.dry_run(self.estimates.application, fault).blast_radius for fault in self.plan.faults]

    def run_faults(self, was_interrupted: Callable[[], bool], on_start: FaultCallback, on_result: FaultCallback) -> str:
        """Run the first fault of the plan until it has none. Return why the run ends before that, if it does.

        `on_result` is called as soon as a fault's result is in `findings`, before broken clients are restarted.
        """
        while self.plan.faults and not was_interrupted():
            on_start(self.plan.faults[0])
            result = self._run_fault(self.plan.faults[0], was_interrupted, on_result)
            if was_interrupted():
                break
            if reason := self._reason_to_stop(result):
                return reason
            if not self._pending():
                break
            probed = experiments.with_probed_services(self.settings, self.estimates.application, [])
            if problems := health.problems(probed, HEALTH_TIMEOUT_S):
                return f"the cluster is not healthy: {'; '.join(problems)}"
            self.estimates = self._estimate()
            self.plan = self._replanner.plan(self.estimates.application, self._pending(), checked=1)
        return ""

    def untested(self, stop_reason: str) -> list[Untested]:
        """Return the subjects without a result. `stop_reason` applies to those that the plan still has."""
        left_out = {each.subject: each for each in self.plan.untested}
        pending = [left_out.get(each) or Untested(each, Omission.NOT_MEASURED, stop_reason) for each in self._pending()]
        earlier = current_results(self.estimates.application, self._earlier)
        failed_before = {subject for subject, result in earlier.items() if result.verdict is FAIL}
        return [
            Untested(each.subject, Omission.NOT_MEASURED, f"it failed in an earlier run, and {each.reason}")
            if each.subject in failed_before and each.omission is Omission.NO_TIME
            else each
            for each in (*self.findings.unmeasured.values(), *pending)
        ]

    def _check_probed_services(self) -> None:
        """Raise `ProbeError` if the profile probes a Service that does not exist. Every fault would be refused."""
        namespace = self.scope.home_namespace
        names = [service.name for service in self.estimates.snapshot.list_in_namespace(Service, namespace)]
        for key in self.settings.load_profile().probes:
            if key.startswith(f"{namespace}/"):
                user_probes.require_service(key, names)

    def _estimate(self) -> estimation.Estimates:
        outcomes = list(self.findings.calls.values())
        return estimation.estimate(self.settings, self.scope, self.observations, outcomes, self._read_peaks)

    def _read_peaks(self, snapshot: Snapshot) -> RecordedUsage:
        """Return last week's peaks. They are read once, so that the run's own traffic does not raise them."""
        if self._peaks is None:
            settings = self.settings
            arguments = settings, settings.load_profile(), settings.open_cluster(), cpu_usage.PEAK_TIMEOUT_S
            self._peaks = cpu_usage.weekly_peaks(snapshot, partial(prometheus_for, *arguments))
        return self._peaks

    def _observe(self, settings: Settings) -> None:
        """Add the dependencies that traffic shows. They also decide which services may share a fault."""
        progress.report("observing which services call which")
        probed = experiments.with_probed_services(settings, self.estimates.application, [])
        with interrupt.graceful_shutdown():
            self.observations = observe_cluster(probed)
        self.estimates = self._estimate()

    def _pending(self) -> Collection[Subject]:
        return self.findings.pending(self.scope.subjects(self.estimates.application))

    def _run_fault(self, fault: PlannedFault, was_interrupted: Callable[[], bool], on_result: FaultCallback) -> Result:
        application = self.estimates.application
        offered = peak_load.offer(self.estimates, fault, self.settings)
        started = time.monotonic()
        result = execution.run_fault(application, fault, offered, self._replanner, self.findings)
        on_result(fault)
        if not was_interrupted():
            execution.restart_broken_clients(application, fault, result, self.settings, self.findings)
            result = self.findings.experiments[-1]  # with the clients that did not recover
        self._replanner.learn_from(fault, time.monotonic() - started if result.healthy else None)
        reason = "" if result.verdict == PASS else f": {shorten(bare_reason(result), REASON_WIDTH, placeholder=' …')}"
        progress.report(f"fault {len(self.findings.experiments)}: {result.verdict}{reason}")
        return result

    def _reason_to_stop(self, result: Result) -> str:
        if result.stop_reason and self.scope.namespace:
            return "a stop condition ended an earlier fault"
        latest = self.findings.experiments[-MAX_FAULTS_NOT_STARTED:]
        if sum(each.injected is None for each in latest) == MAX_FAULTS_NOT_STARTED:
            return f"{MAX_FAULTS_NOT_STARTED} faults in a row could not start"
        return ""
