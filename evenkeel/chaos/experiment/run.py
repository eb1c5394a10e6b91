"""Runs one fault, from the checks before it to the verdict. Every step is called from here."""

from __future__ import annotations

import logging
from collections.abc import Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.crash import raise_if_crash, reporting_crashes
from evenkeel.base.profile import ProfileError
from evenkeel.chaos.checks.audits import Audits
from evenkeel.chaos.checks.corroboration import grafana
from evenkeel.chaos.checks.record import ExperimentRecord
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.conclusion.collection import collect
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import edge_faults, own_traffic, probing, teardown
from evenkeel.chaos.experiment.steps import injection, preparation, recovery, stop_conditions
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.result import PASS, UNKNOWN, Check, Result
from evenkeel.chaos.safety.interrupt import Interrupted, graceful_shutdown
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.snapshot.snapshot import Unreadable

logger = logging.getLogger("evenkeel.experiments")


def run(
    experiment: Experiment, settings: Settings, fault: Fault, *, may_repeat: bool = True, audits: Audits | None = None
) -> Result:
    """Inject a fault, measure the outages, and undo it. Errors are in the result's verdict and reason.

    When this returns, everything is undone, or the result says what is not and the watchdog keeps trying. An
    experiment that has no verdict because other work starved the machine is run once more, if `may_repeat`.
    `audits` run before and after it.

    Raises:
        InternalError: Evenkeel crashed. The fault was rolled back.
    """
    if audits is not None:
        audits.before()
    conclusion, repeatable = _attempt(experiment, settings, fault)
    starved = bool(conclusion.record.starvation) and conclusion.result().verdict == UNKNOWN
    if repeated := may_repeat and repeatable and starved:
        progress.report(f"{conclusion.record.starvation}; trying once more")
        conclusion = _choose_attempt(conclusion, _attempt(experiment, settings, fault)[0])
    if audits is not None and conclusion.record.injected:
        conclusion = conclusion.with_audit(audits.after())
    return replace(conclusion.result(), repeated=repeated)


def _choose_attempt(first: Conclusion, second: Conclusion) -> Conclusion:
    """Return the attempt that counts, with the other's reason as a note."""
    starved, repeated = first.result(), second.result()
    # The first fault may have moved pods apart. A pass would then be that of another, better cluster.
    if repeated.injected is None or (repeated.verdict == PASS and repeated.blast_radius != starved.blast_radius):
        return first.with_note(Check(name="retry", verdict=UNKNOWN, message=repeated.reason, affects_verdict=False))
    return second.with_note(Check(name="first-attempt", verdict=UNKNOWN, message=starved.reason, affects_verdict=False))


@contextmanager
def injected(
    experiment: Experiment, settings: Settings, fault: Fault, session: SafetySession
) -> Iterator[ExperimentRun]:
    """Keep a verified fault in place during the block, for a caller that holds the Lease and measures by itself.

    The fault takes the steps of `run`, except those that probe and evaluate.

    Raises:
        NotStartedError: A preflight check failed, or there are stop conditions.
        RefusedError: The victim must not be hit.
        GuardError: The watchdog is gone, or has intervened.
        ClusterError: There is no victim, or the injection or its verification failed.
        RollbackError: The rollback failed.
    """
    experiment_run = preparation.open_run(experiment, settings, fault)
    if stop_conditions.any_given(settings, experiment_run.profile):
        raise preparation.NotStartedError(
            "stop conditions can only be evaluated in an experiment; "
            "remove them from the options and from `stop` in the policy"
        )
    preparation.check_fault(experiment_run)
    experiment_run.session = session
    try:
        injection.prepare(experiment_run)
        injection.inject(experiment_run)
        injection.prove(experiment_run)
        if not experiment_run.problems:
            yield experiment_run
    finally:
        recovery.roll_back(experiment_run)
    if experiment_run.problems:
        raise ClusterError("; ".join(experiment_run.problems))


def _attempt(experiment: Experiment, settings: Settings, fault: Fault) -> tuple[Conclusion, bool]:
    """Run the experiment once. Return what it has shown, and whether it is safe to run it again."""
    progress.report(f"{experiment.name}: preflight and baseline")
    try:
        experiment_run = preparation.open_run(experiment, settings, fault)
    except (ClusterError, Unreadable, ProfileError, ValueError) as error:
        not_started = Result(
            name=experiment.name,
            fault=experiment.fault,
            title=experiment.title,
            target=experiment.target,
            variant=experiment.target,
            verdict=UNKNOWN,
        )
        return Conclusion(not_started, ExperimentRecord(refusals=(f"not started: preflight failed: {error}",))), False
    with reporting_crashes(), graceful_shutdown(), _cleaned_up_if_aborted(experiment_run):
        try:
            preparation.check(experiment_run)  # permission, health, nobody else at work
            preparation.build_prober(experiment_run)
            preparation.start_watchdog(experiment_run)  # it rolls back if this process dies or hangs
            experiment_run.read_cpu_usage()  # other work shows best before the fault keeps the cluster busy
            probing.start(experiment_run)  # returns when there is a baseline
            own_traffic.start(experiment_run)
            injection.prepare(experiment_run)  # records the rollback
            _disrupt(experiment_run)
            recovery.roll_back(experiment_run)
            recovery.wait_healthy(experiment_run)
            edge_faults.await_reconnections(experiment_run)
            probing.cooldown(experiment_run)
            own_traffic.finish(experiment_run)
        except Interrupted as interrupted:
            experiment_run.interrupted = True
            experiment_run.cut_short = True
            experiment_run.problems.append(f"interrupted by {interrupted}")
        except preparation.NotStartedError as refused:
            experiment_run.refusals.append(str(refused))
        except Exception as error:
            raise_if_crash(error)
            logger.info("the experiment ends early", exc_info=True)
            experiment_run.problems.append(str(error) or type(error).__name__)
        for step in (
            recovery.roll_back,
            teardown.run_final_checks,
            teardown.clean_up,
        ):  # run each step, even if an earlier one failed
            try:
                step(experiment_run)
            except recovery.RollbackFailedError as error:
                if str(error) not in experiment_run.problems:
                    experiment_run.problems.append(str(error))
            except Exception as error:
                raise_if_crash(error)
                logger.exception("ending the experiment")
                experiment_run.problems.append(f"{type(error).__name__}: {error}")
        progress.report("evaluating")
        conclusion = _annotated(collect(experiment_run), experiment_run)
    built_in = catalogue.is_built_in(fault)  # the actions of a user's own file may not be repeatable
    record = conclusion.record
    return conclusion, built_in and experiment_run.recovered and not record.problems and record.stop is None


def _annotated(conclusion: Conclusion, experiment_run: ExperimentRun) -> Conclusion:
    """Annotate the fault in Grafana if that is configured, and note whether it worked."""
    config = experiment_run.profile.grafana.with_url(experiment_run.settings.grafana_url)
    if config.url and (check := grafana.annotate(config, conclusion.result(), experiment_run.context.cluster)):
        return conclusion.with_note(check)
    return conclusion


@contextmanager
def _cleaned_up_if_aborted(experiment_run: ExperimentRun) -> Iterator[None]:
    """Roll everything back before passing on what ends the caller, such as `SystemExit` or a test's timeout."""
    try:
        yield
    except BaseException:
        teardown.clean_up(experiment_run)
        raise


def _disrupt(experiment_run: ExperimentRun) -> None:
    """Inject, verify and observe the fault, until the cluster has recovered or a stop condition triggers."""

    def disrupt() -> None:
        injection.inject(experiment_run)
        injection.prove(experiment_run)
        recovery.observe(experiment_run)
        edge_faults.finish(experiment_run)

    conditions = stop_conditions.configured(experiment_run)
    stop_conditions.require_clear(conditions)
    experiment_run.monitor.run(conditions, disrupt)
    if experiment_run.monitor.trigger is not None:
        experiment_run.cut_short = True
        progress.report(f"stop condition: {experiment_run.monitor.trigger.message}")
