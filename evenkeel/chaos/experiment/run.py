"""Runs an experiment: a block with probes, which lasts until the cluster has recovered."""

from __future__ import annotations

import logging
from collections.abc import Callable
from functools import cache, partial

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile import ProfileError
from evenkeel.chaos.checks.starvation import SHARED_MACHINE_CHECK
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection, grafana
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measured_block import MeasuredBlock
from evenkeel.chaos.experiment.measuring import metrics, probe_status
from evenkeel.chaos.experiment.steps import preparation, unaccepted_outage
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.record import ExperimentRecord
from evenkeel.chaos.history.sample import ERRORS, ProbeOutcome
from evenkeel.chaos.result import PASS, UNKNOWN, Check, Result
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.snapshot.snapshot import Unreadable
lazy from evenkeel.chaos.experiment.audits import Audits

logger = logging.getLogger("evenkeel.experiments")

_STALLS = (ERRORS[ProbeOutcome.SKIPPED], ERRORS[ProbeOutcome.UNSEEN])


def run(
    experiment: Experiment, settings: Settings, fault: Fault, *, audits: Audits | None = None, may_repeat: bool = True
) -> Result:
    """Inject a fault, measure the outages, and roll the fault back. Errors appear in the result's verdict and reason.

    When this function returns, everything is rolled back. If a rollback has failed, the result says so and the watchdog
    keeps trying.

    With `may_repeat`, the experiment runs once more if it got no verdict because other work starved the machine, or
    because somebody else changed its victim. `audits` run before and after the experiment.

    Raises:
        InternalError: Evenkeel crashed. The fault was rolled back.
    """
    # The second attempt audits only if the first did not get that far, because it may have left damage.
    audit = cache(audits.before) if audits is not None else lambda: None
    conclusion, repeatable, hit = _attempt(experiment, settings, fault, audit)
    first = conclusion.result()
    outside_changes = conclusion.record.interference
    disturbance = first.interference or conclusion.record.starvation or _stall(conclusion.record)
    tries_again = may_repeat and repeatable and bool(disturbance) and first.verdict == UNKNOWN
    if tries_again:
        progress.report(f"{disturbance}; trying once more")
        second = _attempt(experiment, settings, fault, audit)[0]
        conclusion = _choose_attempt(conclusion, second)
        outside_changes = outside_changes + second.record.interference
    if audits is not None and conclusion.record.injected:
        conclusion = conclusion.with_facts(audit=audits.after(hit, {change.reference for change in outside_changes}))
    return replace(conclusion.result(), repeated=tries_again)


def _stall(record: ExperimentRecord) -> str:
    """Describe a pause in the measurement that has prevented a verdict, or return an empty string.

    This applies only if the cluster's nodes share a machine, where the cluster itself can take the CPU from the prober.
    """
    nodes_share_machine = any(check.name == SHARED_MACHINE_CHECK for check in record.checks)
    if not nodes_share_machine:
        return ""
    unknown = (
        request for request in record.request_results if request.verdict == UNKNOWN and request.budget_s is not None
    )
    if any(gap.why in _STALLS for request in unknown for gap in request.probe_gaps):
        return "the prober got no CPU for a moment"
    # A recovery step is unknown if it was seen after its time limit, but may have happened within it.
    for check in record.checks:
        if check.verdict == UNKNOWN and check.budget_s is not None and (check.seconds or 0) > check.budget_s:
            return f"{check.name} was seen too late to tell whether it met its limit"
    return ""


def _choose_attempt(first: Conclusion, second: Conclusion) -> Conclusion:
    """Return the attempt whose verdict counts, with the reason of the other attempt as a note.

    The second attempt counts, unless it injected nothing or passed with a different blast radius.
    """
    initial, retry = first.result(), second.result()
    # The first fault may have spread the pods over more nodes. A pass would then describe a better cluster than the
    # user had.
    if retry.injected is None or (retry.verdict == PASS and retry.blast_radius != initial.blast_radius):
        return first.with_note(Check(name="retry", verdict=UNKNOWN, message=retry.reason, affects_verdict=False))
    return second.with_note(Check(name="first-attempt", verdict=UNKNOWN, message=initial.reason, affects_verdict=False))


def _measure(run: ExperimentRun, audit: Callable[[], None]) -> History:
    block = Block(run)
    measured = MeasuredBlock(block)
    with block.guarded(), measured.clients_running(meanwhile=audit), block.opened():
        block.conditions += unaccepted_outage.conditions(run, partial(probe_status.limited_calls, measured.clients))
        measured.prepare()
        measured.start()
        if not catalogue.is_built_in(run.fault):
            block.run_to_end()  # a user's Chaos Toolkit file defines how long its fault lasts
        measured.wait_for_recovery()
        measured.stop()
    history = measured.history
    metrics.verify_recovery(run)
    return replace(history, metrics=run.metrics)


def _attempt(
    experiment: Experiment, settings: Settings, fault: Fault, audit: Callable[[], None]
) -> tuple[Conclusion, bool, set[str] | None]:
    """Run the experiment once, and `audit` during its baseline.

    Return its conclusion, whether it is safe to repeat, and what the fault hit, for the audits. The last value has
    application names and pod UIDs, and is None if the fault is not limited to pods.

    Only a built-in fault is safe to repeat, and only if the cluster recovered and neither a stop condition nor a signal
    ended the run.
    """
    try:
        experiment_run = preparation.open_run(experiment, settings, fault)
    except (ClusterError, Unreadable, ProfileError, ValueError) as error:
        not_started = Result(
            name=experiment.name,
            fault=experiment.fault,
            title=experiment.title,
            target=experiment.variant,
            variant=experiment.variant,
            verdict=UNKNOWN,
        )
        return (
            Conclusion(not_started, ExperimentRecord(refusals=(f"not started: preflight failed: {error}",))),
            False,
            None,
        )
    history = _measure(experiment_run, audit)
    if history.record.injected:
        history = history_file.keep(history, settings.run_directory, experiment_run.id)
    conclusion = collection.conclude(history)
    if note := grafana.annotate_run(settings, experiment_run.profile, conclusion.result()):
        conclusion = conclusion.with_note(note)
    built_in = catalogue.is_built_in(fault)  # the actions of a user's own file may not be repeatable
    record = conclusion.record
    has_ended_well = experiment_run.recovered and not record.problems
    if record.interference:  # somebody else's change may explain the problems, so only the final state matters
        has_ended_well = (record.healthy or not record.injected) and not record.interrupted
    repeatable = built_in and has_ended_well and record.stop is None and not experiment_run.interrupted
    hit = {str(app) for app in experiment_run.context.applications}
    hit.update(uid for footprint in experiment_run.injection.footprints for uid in footprint.uids)
    return conclusion, repeatable, hit if fault.hits_only_pods else None
