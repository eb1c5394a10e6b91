"""Reads the probers, the observer and Prometheus at the end of a run, and freezes what they have measured."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.result.reasons import ReasonCode
from evenkeel.chaos.checks import leaders, starvation
from evenkeel.chaos.checks.record import ExperimentRecord, Stop
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.prober.sample import SamplesError
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.experiment.conclusion import dependencies, in_cluster, observations
from evenkeel.chaos.experiment.conclusion.corroborate import corroborate
from evenkeel.chaos.experiment.conclusion.probe_results import recording_problems, targets
from evenkeel.chaos.experiment.experiment_run import NO_VICTIM, ExperimentRun
from evenkeel.chaos.experiment.measuring import own_traffic, services
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.experiment.steps.preparation import needs_cluster
from evenkeel.chaos.faults.fault_checks import SingleLeader, by_type
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import NOT_APPLICABLE, UNKNOWN, Check, Phase, Proof, Result, parse_timestamp

PHASE_ORDER = ("detected", "acted", "recovered")


def of_block(run: ExperimentRun, *, needs_probes: bool = False) -> Conclusion:
    """Return what a finished block has shown without its clients. If it `needs_probes`, it can't pass."""
    result = _describe(run)
    if run.times.injected < NEVER:
        result.phases = _in_order(observations.phases(run))
    record = _record(run, result)
    return Conclusion(result, replace(record, needs_limit=needs_probes, healthy=record.healthy or run.is_nested))


def collect(run: ExperimentRun, measurement: Measurement) -> Conclusion:
    """Return what a finished run has measured. Call this once: what it finds missing is added to `run.problems`."""
    result = _describe(run)
    if run.times.injected < NEVER:
        _add_measurements(run, measurement, result)
        result.cpu_wait = starvation.cpu_wait_since(measurement.cpu_usage, run.times.injected)
        if contention := starvation.contention(measurement.cpu_usage):
            starvation.account_for(result, contention)
        dependencies.add_outcomes(run, measurement, result)
    result.services = services.results(run, measurement, result)
    unmeasured = _unmeasured(run, result) if run.settings.must_survive else ()
    return Conclusion(result, replace(_record(run, result), unmeasured=unmeasured))


def _in_order(phases: list[Phase]) -> list[Phase]:
    """Phases from the same poll are sorted in causal order."""
    return sorted(phases, key=lambda phase: (phase.since_injection_s, PHASE_ORDER.index(phase.kind)))


def _describe(run: ExperimentRun) -> Result:
    def text(at: float) -> str | None:
        return None if at == NEVER else run.clock.format_timestamp(at)

    result = Result(
        name=run.experiment.name,
        fault=run.fault.id,
        title=run.experiment.title,
        target=run.experiment.target if run.victim is NO_VICTIM else str(run.victim),
        variant=run.experiment.target,
        driver=run.context.cluster.provider if run.fault.requirements.capabilities else "any",
        application=run.context.app,
        verdict=UNKNOWN,  # `Conclusion.result` has the verdict
        proof=Proof(
            what=", ".join(run.injection.before),
            before=run.injection.before,
            after=run.injection.after,
            proven=run.times.proven < NEVER,
        ),
        started=text(run.times.started),
        injected=text(run.times.injected),
        proven=text(run.times.proven),
        healed=text(run.times.rollback_finished),
        healthy=text(run.times.healthy),
        finished=text(run.clock.now()),
        checks=list(run.checks),
        blast_radius=run.injection.blast_radius,
        hit=run.injection.hit,
    )
    if run.refusals and needs_cluster(run.context, run.fault):
        result.reason_code = ReasonCode.NEEDS_CLUSTER
    return result


def _record(run: ExperimentRun, measured: Result) -> ExperimentRecord:
    injected = run.times.injected < NEVER
    return ExperimentRecord(
        not_applicable=run.not_applicable,
        refusals=tuple(run.refusals),
        problems=tuple(run.problems),
        injected=injected,
        proven=measured.proof.proven,
        healthy=run.times.healthy < NEVER,
        interrupted=run.interrupted,
        lost_access=injected and bool(access.describe_lapse(run.context.rest, run.times.injected)),
        hit_unprobed=bool(measured.unprobed) and services.hits_application(run, run.victim),
        starvation=measured.starvation,
        interference=tuple(run.interference),
        stop=_stop(run),
        targets=tuple(measured.targets),
        checks=tuple(measured.checks),
        dependencies=tuple(measured.dependencies),
    )


def _unmeasured(run: ExperimentRun, measured: Result) -> tuple[str, ...]:
    """Return the applications that got no request with a limit. The locustfile's requests count for the first."""
    limited = [target for target in measured.targets if target.requests and target.budget_s is not None]
    reached = {run.context.app if target.kind == outages.KIND else target.application for target in limited}
    return tuple(str(app) for app in run.context.applications if str(app) not in reached)


def _stop(run: ExperimentRun) -> Stop | None:
    trigger = run.trigger
    if trigger is None:
        return None
    since_injection_s = trigger.at - run.times.injected if run.times.injected <= trigger.at else None
    return Stop(message=trigger.message, met=trigger.met, since_injection_s=since_injection_s)


def _add_measurements(run: ExperimentRun, measurement: Measurement, result: Result) -> None:
    """Add the phases, checks, targets and leaders to the result."""
    if lapse := access.describe_lapse(run.context.rest, run.times.injected):
        run.problems.insert(0, lapse)
        run.cut_short = True  # a step that was not seen may have happened meanwhile
    result.checks += [*observations.checks(run), *in_cluster.coverage_checks(run, measurement)]
    try:
        recording = measurement.active_prober.recording()
        result.targets = [
            *targets(run, measurement, recording, run.samples_path),
            *in_cluster.targets(run, measurement),
        ]
        run.problems += recording_problems(measurement, recording)
        _coverage(run, measurement, result)
    except (OSError, SamplesError) as error:
        run.problems.append(f"not measured: {error}")
    own_traffic.add_results(run, measurement, result)
    result.phases = _in_order([*observations.phases(run), *_recovery_phases(run, result)])
    result.corroboration, prometheus_checks = corroborate(run, measurement, result.targets)
    result.checks += prometheus_checks
    if by_type(run.fault.checks, SingleLeader):
        result.leaders = leaders.from_leases(run.observer.elections, run.times.injected, run.clock.to_unix_time)
        result.leaders += leaders.from_etcd(*measurement.etcd_leadership, result.corroboration.observations)


def _coverage(run: ExperimentRun, measurement: Measurement, result: Result) -> None:
    """Record which applications were not probed, and which of the policy's probes have no result."""
    reached = {target.application for target in result.targets if target.requests}
    result.unprobed = [str(app) for app in run.context.applications if str(app) not in reached]
    measured = {target.name for target in result.targets}
    if missing := [target.name for target in measurement.profile_probes.inside if target.name not in measured]:
        run.problems.append(f"{', '.join(missing)}: not measured, because the fault hit the node of every client")
    if measurement.profile_probes.unmatched_services:
        message = (
            f"not sent to {', '.join(measurement.profile_probes.unmatched_services)}: --app names no workload behind it"
        )
        result.checks.append(Check(name="probes", verdict=NOT_APPLICABLE, message=message, affects_verdict=False))


def _recovery_phases(run: ExperimentRun, result: Result) -> list[Phase]:
    """Return a phase for the end of each target's longest outage, if a recovery ended it."""
    phases = []
    for target in result.targets:
        if not target.cut_short and target.outage_windows:
            end = max(target.outage_windows, key=lambda window: window.duration_s).end
            if target.partial_outage_s:
                end = target.outage_windows[-1].end
            if any(hole.end == end for hole in target.probe_gaps) and access.describe_lapse(
                run.context.rest, run.times.injected
            ):
                continue  # nobody saw when, or whether, it recovered
            phases.append(
                Phase(
                    kind="recovered",
                    at=end,
                    since_injection_s=round(parse_timestamp(end) - run.clock.to_unix_time(run.times.injected), 3),
                    event="answers-again",
                    subject=target.name,
                    what=f"{target.name} responds again",
                )
            )
    return phases
