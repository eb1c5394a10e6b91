"""The clients that start and end with a block, such as Evenkeel's own probes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.chaos.experiment.conclusion import collection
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
from evenkeel.chaos.experiment.steps import recovery, stop_conditions, unaccepted_outage
from evenkeel.chaos.faults.fault_checks import Stage
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.monitor import StopCondition

LONG_INJECTION_S = 10.0  # the CPU usage of a shorter injection is not read: a short burst is no overload


class BlockClients:
    """The hooks through which a `Block` drives its clients, listed in the order in which it calls them.

    This base class stands for a block that has no clients, so its hooks do nothing.
    """

    has_limits = False  # whether the policy's limits apply to the clients' calls

    def __init__(self, run: ExperimentRun) -> None:
        self.run = run
        self.measurement = Measurement()
        self.status = recovery.Clients(run)

    def check(self) -> None:
        """Raise `NotStartedError` if the clients could not measure the fault. This changes nothing in the cluster."""

    def start(self) -> None:
        """Start the clients, and return when they have a baseline."""

    def before_injection(self) -> None:
        """Take the last readings before the injection, when the victim has been chosen."""

    def conditions(self) -> list[StopCondition]:
        """Return the stop conditions that depend on the clients' calls."""
        return []

    @contextmanager
    def verifying(self) -> Iterator[None]:
        """Take readings before and after the enclosed wait for the fault's proof."""
        yield

    def after_observation(self) -> None:
        """Finish the measurements that need the fault to be in place."""

    def after_recovery(self) -> None:
        """Finish the measurements that come after the wait for a healthy cluster."""

    def read_evidence(self) -> None:
        """Read the evidence that the clean-up is about to remove."""

    def stop(self) -> None:
        """Stop the clients. This is also called if they were never started."""

    def history(self) -> History:
        """Return the history of the closed block, including the clients' calls."""
        return collection.of_block(self.run, self.measurement)


class Probes(BlockClients):
    """Probes of the API and the applications, and the traffic and writes that the settings ask for."""

    has_limits = True

    def __init__(self, run: ExperimentRun) -> None:
        super().__init__(run)
        self.status: ProbeStatus = ProbeStatus(run, self.measurement)

    def check(self) -> None:
        preflight.check(self.run, self.measurement)
        preflight.build_prober(self.run)

    def start(self) -> None:
        run, measurement = self.run, self.measurement
        # Other work on the machine is easiest to detect before the fault keeps the cluster busy.
        measurement.read_cpu_usage(run)
        probing.start(run, measurement)
        limits = measurement.limits(run)
        own_traffic.start(run, measurement, lambda: limits.of_traffic(run.profile, run.context.applications[0]))

    def before_injection(self) -> None:
        run, measurement = self.run, self.measurement
        detection.read_baselines(run, measurement)
        measurement.read_cpu_usage(run)
        baseline.reestablish_if_broken(run, measurement)
        detection.audit(run, measurement, Stage.BEFORE_INJECTION)

    def conditions(self) -> list[StopCondition]:
        by_default = unaccepted_outage.conditions(self.run, self.status.limited_calls) if self.has_limits else []
        return [*stop_conditions.on_outage(self.run, self.status.outage_over), *by_default]

    @contextmanager
    def verifying(self) -> Iterator[None]:
        # A long injection, such as a drain, already starts replacement pods, so its CPU usage matters.
        if clock.now() - self.run.times.injected >= LONG_INJECTION_S:
            self.measurement.read_cpu_usage(self.run)
        detection.audit(self.run, self.measurement, Stage.BEFORE_EFFECT)
        yield
        detection.audit(self.run, self.measurement, Stage.IN_EFFECT)

    def after_observation(self) -> None:
        self.measurement.read_cpu_usage(self.run)
        edge_faults.finish(self.run, self.measurement)

    def after_recovery(self) -> None:
        edge_faults.await_reconnections(self.run, self.measurement)
        probing.cooldown(self.run)
        own_traffic.finish(self.measurement, self.run.times.injected, clock.now())

    def read_evidence(self) -> None:
        final_checks.run_final_checks(self.run, self.measurement)

    def stop(self) -> None:
        self.measurement.stop()

    def history(self) -> History:
        """Return the history with all samples, and delete their file. Without an injection, it has no samples."""
        progress.report("evaluating")
        if self.run.times.injected == NEVER:
            return replace(super().history(), services=services.results(self.run, self.measurement))
        history = collection.collect(self.run, self.measurement)
        self.run.samples_path.unlink(missing_ok=True)
        return history


class StopProbes(Probes):
    """Probes that run only so that the stop condition on outages can trigger. They don't affect the verdict."""

    has_limits = False

    def history(self) -> History:
        self.run.samples_path.unlink(missing_ok=True)
        history, writer = BlockClients.history(self), self.measurement.writer
        return replace(history, data_writes=writer.history()) if writer and history.record.injected else history


class ClusterProbes(Probes):
    """Probes of the API alone, for a caller whose own clients measure the applications."""

    def __init__(self, run: ExperimentRun) -> None:
        super().__init__(run)
        run.context.internal_routes, run.context.external_url = (), ""
        self.measurement.has_other_clients = True

    def check(self) -> None:
        """Check nothing, because these probes send none of the user's requests."""

    def history(self) -> History:
        return replace(super().history(), applications=(), services=())
