"""The end of a measurement: read the remaining evidence before the clean-up removes it."""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts
from evenkeel.chaos.clients.probes import api_writes
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault_checks import AfterRollback, Eventually, NoOtherRestarts, by_type
from evenkeel.chaos.history.observer import STATIC_PODS
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.sample import SamplesError
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.kube.clusters.cluster import ClusterError


def run_final_checks(run: ExperimentRun, measurement: Measurement) -> None:
    """Stop the traffic and the prober, read the writes back, and run the checks that follow the rollback."""
    if run.times.injected == NEVER:
        return
    if measurement.traffic is not None:
        measurement.traffic.stop()
    _check_observations(run, measurement)
    if measurement.writer is not None:
        measurement.writer.finish()
    measurement.probed_until = clock.now()
    measurement.active_prober.stop()
    measurement.read_cpu_usage(run)  # only now, because entering the nodes can disturb the probes
    clients.read_back(measurement, measurement.probed_until)
    try:
        samples = measurement.active_prober.recording().samples
    except (OSError, SamplesError) as error:
        run.checks.append(checked(acknowledged_writes.CHECK_NAME, None, f"the recorded probes can't be read: {error}"))
        return
    if namespace := run.context.cluster.confined_to:
        message = f"only namespace {namespace} was observed: not nodes, the control plane or API writes"
        run.checks.append(Check(name="cluster", verdict=UNKNOWN, message=message, affects_verdict=False))
    else:
        # A fault that restores etcd from a snapshot is expected to lose some of the acknowledged writes.
        restores = run.fault.disruption.loses_writes
        measurement.api_writes = api_writes.read_back(run.context.rest, run.id, samples["api-write"], restores=restores)
    try:
        # An `Eventually` check waits for its condition, up to the policy's time limit for it.
        for wait in by_type(run.fault.checks, Eventually):
            run.checks += wait.evaluate(run.context, run.victim, run.profile.budget(run.fault.id, wait.objective))
        for check in by_type(run.fault.checks, AfterRollback):
            run.checks += check.evaluate(run.context, run.victim)
    except ClusterError as error:
        run.checks.append(checked("afterwards", None, f"could not be checked: {error}"))


def _check_observations(run: ExperimentRun, measurement: Measurement) -> None:
    """Record etcd's leader after the fault, and check that only the expected control-plane pods have restarted.

    The leader is read only if it was also read before the fault.
    """
    fault = run.fault
    observer = run.observer
    if (before := measurement.etcd_leadership[0]) is not None:
        measurement.etcd_leadership = (before, etcd.leadership_or_none(run.context))
    for restart_check in by_type(fault.checks, NoOtherRestarts):
        targeted = set(restart_check.expected_pods(run.victim))
        run.checks.append(
            coupled_restarts.evaluate(
                observer.changes, targeted, run.times.injected, observer.poll_history(STATIC_PODS)
            )
        )
