"""The blocks of a load test: one around all of it, and one within that for each fault."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.chaos.checks import verdict
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import preparation, stop_conditions
from evenkeel.chaos.faults.changes.observed import ObservedChange
from evenkeel.chaos.faults.disruption import Disruption
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.result import PASS
from evenkeel.chaos.safety.interrupt import Interrupted
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.kube.clusters.cluster import ClusterError


class LoadTestError(ClusterError):
    """A step of the load test timed out or was refused."""


class _LoadBlock(Block):
    @contextmanager
    def entered(self) -> Iterator[None]:
        """Run the caller's code within the block, and roll everything back.

        Raises:
            LoadTestError: The block was refused, stopped, not proven or not rolled back.
            Interrupted: A signal has arrived.
        """
        self.run.has_test_code = True
        with self.opened():
            self.prepare()
            self.start()
            if not self.run.problems:
                yield
        if self.run.interrupted:
            raise Interrupted("a signal")
        decision = verdict.decide(replace(self.conclusion().record, healthy=True))  # health was not awaited
        if decision.verdict != PASS:
            raise LoadTestError(f"{self.run.fault.id}: {decision.reason}")

    def _await_health(self) -> None:
        """The traffic has a schedule, so the scenario waits only for what its next step needs."""


class ScenarioBlock(_LoadBlock):
    """The block around a scenario, which makes its own changes, records their rollbacks and samples its workloads."""

    clean_up_timeout_s = 90.0

    def __init__(self, name: str, settings: Settings, permissions: tuple[Permission, ...]) -> None:
        change = ObservedChange()
        change.id = name
        change.requirements = Requirements(permissions=permissions)
        change.disruption = Disruption(only_pods=True)
        change.finish = None  # the scenario's figures are its proof
        experiment = Experiment(name=name, fault=name, target="")
        super().__init__(preparation.open_run(experiment, replace(settings, app=(), on=None), change))

    def start(self) -> None:
        """Let the scenario begin."""
        progress.report(f"{self.run.experiment.name}: running the load test")
        self.run.times.injected = self.run.times.proven = self.run.clock.now()

    def _start_watching(self) -> None:
        preparation.start_watchdog(self.run)

    def _prepare(self) -> None:
        """There is no victim to choose."""


class InjectionBlock(_LoadBlock):
    """The block of a fault within a scenario."""

    def __init__(self, run: ExperimentRun, session: SafetySession) -> None:
        super().__init__(run, [stop_conditions.on_watchdog(run)])
        run.session = session

    def _check(self) -> None:
        if stop_conditions.outage_limit_s(self.run):
            raise preparation.NotStartedError(
                "a load test has no probes with which to stop after an outage; "
                "remove --stop-after-outage, and `stop.outage_s` from the policy"
            )
        super()._check()

    def _start_watching(self) -> None:
        """The load test has a watchdog already, and samples its workloads itself."""

    def _clean_up(self) -> None:
        """The scenario's block cleans up, so that the next fault is not delayed."""
