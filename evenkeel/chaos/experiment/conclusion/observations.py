"""Runs a fault's own checks on what the observer has seen. These checks may also read from the cluster."""

from __future__ import annotations

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault_checks import During, by_type
from evenkeel.chaos.result import PASS, Check, checked
from evenkeel.kube.clusters.cluster import ClusterError


def fault_checks(run: ExperimentRun) -> list[Check]:
    return [result for check in by_type(run.fault.checks, During) for result in _evaluate(run, check)]


def _evaluate(run: ExperimentRun, check: During) -> list[Check]:
    """Return the results of one check. A result that passed becomes unknown if the check's pollers had a gap."""
    try:
        results = check.evaluate(run.observed)
    except ClusterError as error:
        return [checked("claims", None, f"the effects of {run.fault.id} could not be read: {error}")]
    if not results:
        return []
    until = min(run.observer.until, run.times.rollback_started)
    histories = [run.observer.poll_history(poller) for poller in check.pollers or run.observer.kinds]
    gaps = "; ".join(filter(None, (history.describe_gap(run.times.injected, until) for history in histories)))
    reason = f"not all of it was observed: {gaps}"
    return [recoveries.as_unknown(result, reason) if result.verdict == PASS and gaps else result for result in results]
