"""The checks of a fault that follow its rollback."""

from __future__ import annotations

from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import api_writes
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault_checks import AfterRollback, Eventually, NoOtherRestarts, by_type
from evenkeel.chaos.history.observer import STATIC_PODS
from evenkeel.chaos.history.sample import SamplesError
from evenkeel.chaos.history.writes import ApiWrites
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.kube.clusters.cluster import ClusterError


def of_restarts(run: ExperimentRun) -> None:
    observer = run.observer
    for check in by_type(run.fault.checks, NoOtherRestarts):
        expected, polls = set(check.expected_pods(run.victim)), observer.poll_history(STATIC_PODS)
        run.checks.append(coupled_restarts.evaluate(observer.changes, expected, run.times.injected, polls))


def read_api_writes(run: ExperimentRun, prober: Prober) -> ApiWrites | None:
    try:
        samples = prober.recording().samples
    except (OSError, SamplesError) as error:
        run.checks.append(checked(acknowledged_writes.CHECK_NAME, None, f"the recorded probes can't be read: {error}"))
        return None
    if namespace := run.context.cluster.confined_to:
        message = f"only namespace {namespace} was observed: not nodes, the control plane or API writes"
        run.checks.append(Check(name="cluster", verdict=UNKNOWN, message=message, affects_verdict=False))
        return None
    restores = run.fault.disruption.loses_writes
    return api_writes.read_back(run.context.rest, run.id, samples["api-write"], restores=restores)


def of_cluster(run: ExperimentRun) -> None:
    """Run the checks that read the cluster. An `Eventually` check waits for up to the policy's limit."""
    try:
        for wait in by_type(run.fault.checks, Eventually):
            run.checks += wait.evaluate(run.context, run.victim, run.profile.budget(run.fault.id, wait.objective))
        for check in by_type(run.fault.checks, AfterRollback):
            run.checks += check.evaluate(run.context, run.victim)
    except ClusterError as error:
        run.checks.append(checked("afterwards", None, f"could not be checked: {error}"))
