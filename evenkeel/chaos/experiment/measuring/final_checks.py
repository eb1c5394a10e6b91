"""The end of a measurement: read the remaining evidence before the clean-up removes it."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts, data_writes
from evenkeel.chaos.clients.data import history, readback
from evenkeel.chaos.clients.data.history import HistoryError
from evenkeel.chaos.clients.data.system import DataError, display_url
from evenkeel.chaos.clients.data.writer import Writer
from evenkeel.chaos.clients.outages import Interval
from evenkeel.chaos.clients.prober.sample import Sample, SamplesError
from evenkeel.chaos.clients.probes import api_writes
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault_checks import AfterRollback, Eventually, NoOtherRestarts, by_type
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.observer import STATIC_PODS
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, RestError

DATA_CHECK_NAME = "data"  # the name of the check on the --data system


def run_final_checks(run: ExperimentRun, measurement: Measurement) -> None:
    """Check the acknowledged writes and the leaders before the evidence is removed."""
    if run.times.injected == NEVER:
        return
    if measurement.traffic is not None:
        measurement.traffic.stop()
    _check_observations(run, measurement)
    if measurement.writer is not None:
        run.checks.append(_check_data(measurement.writer, run.times))
    measurement.probed_until = run.clock.now()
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
        restores = run.fault.disruption.loses_writes
        run.checks.append(
            check_api_writes(run.context.rest, run.id, samples["api-write"], run.times, restores=restores)
        )
    try:
        for wait in by_type(run.fault.checks, Eventually):
            run.checks += wait.evaluate(run.context, run.victim, run.profile.budget(run.fault.id, wait.objective))
        for check in by_type(run.fault.checks, AfterRollback):
            run.checks += check.evaluate(run.context, run.victim)
    except ClusterError as error:
        run.checks.append(checked("afterwards", None, f"could not be checked: {error}"))


def check_api_writes(rest: Rest, run: str, samples: Sequence[Sample], times: FaultTimes, *, restores: bool) -> Check:
    """Read back the writes to the Kubernetes API, and check them. A fault that `restores` etcd may lose some."""
    try:
        written = api_writes.read_back(rest, run, samples)
    except (RestError, KeyError, ValueError) as error:
        return checked(acknowledged_writes.CHECK_NAME, None, f"the writes could not be read back: {error}")
    forgotten = Interval(times.injected, times.injection_finished) if restores else None
    return acknowledged_writes.evaluate(
        samples, written, injected=times.injected, healed=times.rollback_finished, forgotten=forgotten
    )


def _check_data(writer: Writer, times: FaultTimes) -> Check:
    """Read back the history of the `--data` system, and check that it kept every acknowledged write."""
    location = display_url(writer.url)
    try:
        writer.stop()
        readback.read_back(writer.path, writer.url)
        summary = data_writes.evaluate(history.load(writer.path), times.injected, times.rollback_finished)
    except (DataError, HistoryError, OSError) as error:
        return Check(
            name=DATA_CHECK_NAME, subject=location, verdict=UNKNOWN, message=f"{location} was not checked: {error}"
        )
    message = f"{location}: {'; '.join(data_writes.explain(summary))}; history {writer.path.name}"
    return Check(name=DATA_CHECK_NAME, subject=location, verdict=data_writes.verdict(summary), message=message)


def _check_observations(run: ExperimentRun, measurement: Measurement) -> None:
    """Read etcd's leader again, and check which control-plane pods have restarted."""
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
