"""Lists the planned tests of a night, and runs the faults of those that pytest has selected."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Collection
from contextlib import ExitStack

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.result.plan import Omission, PlannedTest, PlanResult, Stage, Untested
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.context.night import Night
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.prove.plan import estimation
from evenkeel.chaos.prove.plan.scenarios import JUDGED_BY_BLACKHOLE
from evenkeel.chaos.prove.plan.scope import Scope, with_widest_access
from evenkeel.chaos.prove.run.plan_run import ENDING_ERRORS, PlanRun
from evenkeel.cli import prove_runner, writes_text
from evenkeel.cli.output import print_stderr, wrap_to_terminal
from evenkeel.cli.prove_runner import Results
from evenkeel.kube.clusters.kind import autoscalers
from evenkeel.kube.rest import Rest
from evenkeel.kube.snapshot.views.workloads import all_workloads

OBSERVED = "observed dependencies"
"""Stands for the tests that are not listed, because only the traffic of the run shows what they are about."""
type Case = PlannedTest | str

_AFTER_BLACKHOLE = (*JUDGED_BY_BLACKHOLE, Stage.AWAY_AT_START)


class PlannedFaults:
    """Creating it only reads from the cluster. It raises `ClusterError` or `ValueError`."""

    def __init__(self, night: Night, settings: Settings) -> None:
        self._night = night
        self._scope = Scope.of_night(night)
        self._of_other_tests = settings
        self._settings = settings if night.is_installed else with_widest_access(settings, self._scope)
        estimates = estimation.estimate(self._settings, self._scope)
        self.application, self._snapshot = estimates.application, estimates.snapshot
        self._has_load_tests = any(
            workload.autoscaler and workload.namespace in night.namespaces
            for workload in all_workloads(estimates.snapshot)
        )
        self._scope.check_columns(self.application)
        for namespace in () if night.is_installed else sorted({*night.namespaces} - self.application.namespaces):
            raise UsageError(f"namespace {namespace} has nothing to test; correct `night.namespaces` in the policy")
        self.listed = self._scope.tests(self.application)
        may_observe = self._scope.selects(PlannedTest("")) or self._scope.selects(PlannedTest("", stage=Stage.DNS))
        self.cases: list[Case] = [*self.listed, *([OBSERVED] if may_observe else [])]
        self.results: Results | None = None
        self._chosen: set[Case] = set()

    def widest_settings(self, *, has_own_tests: bool) -> Settings:
        """Return the settings of that part of the night whose Lease keeps out the most other runs."""
        has_other_tests = has_own_tests or self._has_load_tests
        return self._of_other_tests if has_other_tests and self._settings.namespace else self._settings

    def choose(self, cases: Collection[Case]) -> None:
        """Select the cases to run. A fault on a call needs the silence of that call, which shows who needs it."""
        tests = [case for case in cases if isinstance(case, PlannedTest)]
        silences = (replace(test, stage=Stage.BLACKHOLE) for test in tests if test.stage in _AFTER_BLACKHOLE)
        self._chosen = {*cases, *silences}
        if cases:
            self.leave_out(prove_runner.NOT_REACHED)

    def writes(self, *, drives_autoscalers: bool) -> str:
        """Return which requests of the chosen cases and of the load tests may write. It is empty if none may."""
        settings, night = self._settings, self._night
        profile, disposable = settings.load_profile(), settings.open_cluster().disposable
        of_loads = writes_text.of_load_tests(settings, profile, self._snapshot, night.namespaces, disposable=disposable)
        faults = writes_text.Faults(self.application, night.seconds if self._chosen else 0, is_limit=True)
        of_faults = writes_text.of_faults(settings, profile, faults)
        return writes_text.section(*(of_loads if drives_autoscalers else ()), *of_faults)

    def leave_out(self, reason: str) -> None:
        self.results = self._without_faults(reason)

    def case_of(self, test: PlannedTest | None) -> Case:
        return test if test is not None and test in self.listed else OBSERVED

    def clean_up(self) -> None:
        runner.clean_up(self._settings)

    def run(self, on_result: Callable[[], None]) -> Results:
        """Run the faults of the chosen cases. An interruption or an error is not raised, but is part of the results."""

        def save(results: Results) -> None:
            self.results = results
            on_result()

        night = self._night
        takes_all = self._chosen.issuperset(self.cases)
        scope = dataclasses.replace(self._scope, is_chosen=lambda test: takes_all or self.case_of(test) in self._chosen)
        try:
            with ExitStack() as stack:
                # Each has its own relay and Lease. The Leases stay, or a waiting run would begin in between.
                if self._settings.namespace != self._of_other_tests.namespace:
                    relay.close(self._of_other_tests.open_cluster())
                    stack.callback(relay.close, self._settings.open_cluster())
                if night.is_installed:
                    rest = Rest.for_cluster(self._settings.open_cluster())
                    if paused := stack.enter_context(autoscalers.paused(rest)):
                        progress.record(f"these autoscalers are paused during the faults: {join_truncated(paused)}")
                plan_run = PlanRun(scope, self._settings, night.seconds, is_default_time=not night.time)
                self.results = prove_runner.measure(plan_run, save, _show)
        except (*ENDING_ERRORS, ValueError) as error:
            reason = f"the run ended early: {error}"
            so_far = self.results if self.results and self.results.experiments else self._without_faults(reason)
            self.results = replace(so_far, problems=[reason])
        on_result()
        return self.results

    def _without_faults(self, reason: str) -> Results:
        tests = [test for test in self.listed if test in self._chosen]
        return Results(PlanResult(untested=[Untested(test, Omission.NOT_MEASURED, reason) for test in tests]))


def _show(text: str) -> None:
    print_stderr(wrap_to_terminal(text, hanging=3))
