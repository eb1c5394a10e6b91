"""A block that Evenkeel's own probes measure, and that the policy's objectives judge."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.base import progress
from evenkeel.base.crash import reporting_crashes
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection, grafana, history_file
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import (
    baseline,
    detection,
    edge_faults,
    final_checks,
    own_traffic,
    preflight,
    probing,
    services,
)
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.experiment.measuring.probe_status import ProbeStatus
from evenkeel.chaos.experiment.steps import recovery, stop_conditions
from evenkeel.chaos.faults.fault_checks import Stage
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import UNKNOWN, Check
from evenkeel.chaos.safety.monitor import Condition

LONG_INJECTION_S = 10.0  # a shorter burst of work is no overload


class MeasuredBlock(Block):
    """A block with probes of the API and the applications, and the traffic and writes that the settings ask for."""

    def __init__(self, run: ExperimentRun, conditions: Sequence[Condition] = ()) -> None:
        super().__init__(run, conditions)
        self._measurement = Measurement()
        self._probes = ProbeStatus(run, self._measurement)
        self._conclusion: Conclusion | None = None

    def conclusion(self) -> Conclusion:
        """Return the measurements of the closed block, with the verdict on them. One that was aborted has none."""
        return self._conclusion or collection.of_block(self.run, needs_probes=True)

    def _check(self) -> None:
        super()._check()
        preflight.check(self.run, self._measurement)
        preflight.build_prober(self.run)

    def _prepare(self) -> None:
        run, measurement = self.run, self._measurement
        measurement.read_cpu_usage(run)  # other work shows best before the fault keeps the cluster busy
        probing.start(run, measurement)  # returns when there is a baseline
        limits = measurement.limits(run)
        own_traffic.start(run, measurement, lambda: limits.of_traffic(run.profile, run.context.applications[0]))
        super()._prepare()
        detection.read_baselines(run, measurement)
        measurement.read_cpu_usage(run)
        baseline.reestablish_if_broken(run, measurement)
        detection.audit(run, measurement, Stage.BEFORE_INJECTION)

    def _conditions(self) -> list[Condition]:
        return [*stop_conditions.on_outage(self.run, self._probes.outage_over), *super()._conditions()]

    def _verify(self) -> None:
        if self.run.clock.now() - self.run.times.injected >= LONG_INJECTION_S:  # a drain starts its pods in that time
            self._measurement.read_cpu_usage(self.run)
        detection.audit(self.run, self._measurement, Stage.BEFORE_EFFECT)
        super()._verify()
        detection.audit(self.run, self._measurement, Stage.IN_EFFECT)

    def _observe(self) -> None:
        recovery.observe(self.run, self._probes)
        self._measurement.read_cpu_usage(self.run)
        edge_faults.finish(self.run, self._measurement)

    def _wait_healthy(self) -> None:
        if problem := recovery.wait_healthy(self.run, self._probes):
            self.run.problems.append(problem)
        if not self.run.is_ending_early:
            edge_faults.await_reconnections(self.run, self._measurement)
            probing.cooldown(self.run)
            own_traffic.finish(self._measurement, self.run.times.injected, self.run.clock.now())

    def _run_final_checks(self) -> None:
        final_checks.run_final_checks(self.run, self._measurement)

    def _clean_up(self) -> None:
        try:
            self._measurement.stop()
        finally:
            super()._clean_up()

    def _evaluate(self) -> None:
        progress.report("evaluating")
        with reporting_crashes():
            self._conclusion = self._judge() if self.run.times.injected < NEVER else self._without_fault()
            if note := grafana.annotate_run(self.run.settings, self.run.profile, self._conclusion.result()):
                self._conclusion = self._conclusion.with_note(note)

    def _without_fault(self) -> Conclusion:
        conclusion = collection.of_block(self.run, needs_probes=True)
        conclusion.measured.services = [service for _, service in services.results(self.run, self._measurement)]
        return conclusion

    def _judge(self) -> Conclusion:
        """Judge the history, and save it in place of the prober's samples."""
        run = self.run
        history = collection.collect(run, self._measurement)
        conclusion = judge(history, history.policy)
        path = run.samples_path.with_suffix(history_file.SUFFIX)
        try:
            history_file.save(history, path)
        except history_file.HistoryError as error:
            return conclusion.with_note(
                Check(name="history", verdict=UNKNOWN, message=str(error), affects_verdict=False)
            )
        run.samples_path.unlink(missing_ok=True)
        conclusion.measured.history = path.name if run.settings.run_directory else None
        return conclusion
