"""The block in which a load test injects a fault."""

from __future__ import annotations

from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import stop_conditions
from evenkeel.chaos.experiment.steps.preparation import NotStartedError
from evenkeel.chaos.safety.safety_session import SafetySession


class LoadBlock(Block):
    """A block within the session of a load test. It ends with its rollback, because the traffic has a schedule."""

    def __init__(self, run: ExperimentRun, session: SafetySession) -> None:
        super().__init__(run, [stop_conditions.on_watchdog(run)])
        run.session = session

    def _check(self) -> None:
        if stop_conditions.outage_limit_s(self.run):
            raise NotStartedError(
                "a load test has no probes with which to stop after an outage; "
                "remove --stop-after-outage, and `stop.outage_s` from the policy"
            )
        super()._check()

    def _start_watching(self) -> None:
        """The load test has a watchdog already, and samples its workloads itself."""

    def _wait_healthy(self) -> None:
        """The scenario waits for what its next step needs."""

    def _clean_up(self) -> None:
        """Remove nothing: the load test still needs its namespace, and removes it when it ends."""
