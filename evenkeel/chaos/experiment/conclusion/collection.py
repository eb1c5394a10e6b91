"""Copies what the probers and the observer have measured into a `History`, which no longer changes."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.outages import MAX_IGNORED_GAP_S
from evenkeel.chaos.experiment.conclusion import observations
from evenkeel.chaos.experiment.experiment_run import NO_VICTIM, ExperimentRun
from evenkeel.chaos.experiment.measuring import services
from evenkeel.chaos.experiment.measuring.clients import affected_nodes
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.experiment.steps.preparation import needs_cluster
from evenkeel.chaos.faults.fault_checks import SingleLeader, by_type
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.history.history import (
    ClusterEvents,
    EdgeEvents,
    History,
    ProbePod,
    Probes,
    client_keys,
    judging_keys,
)
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.record import ExperimentRecord, Stop
from evenkeel.chaos.history.sample import ProbeRecording, SamplesError
from evenkeel.chaos.result import NOT_APPLICABLE, UNKNOWN, Check, Proof, Result


def of_block(run: ExperimentRun, measurement: Measurement) -> History:
    """Return the history of a block so far, without the calls of any client."""
    return History(
        experiment=_describe(run),
        record=_record(run),
        client_keys=client_keys(run.profile),
        policy=judging_keys(run.profile),
        limits=measurement.limits(run),
        applications=run.context.applications,
        hits_application=bool(run.context.applications) and services.hits_application(run, run.victim),
        clock=run.clock,
        times=replace(run.times),
        healthy_within_s=run.experiment.healthy_within_s,
        has_rollback=run.injection.journal_entry is not None,
        recovered=run.recovered,
        cut_short=run.cut_short,
        cluster=_cluster_events(run, measurement),
        edges=EdgeEvents(
            edges=run.victim.edges,
            observations=measurement.edge_observations,
            connections_reset=measurement.connections_reset,
        ),
        objectives=measurement.objective_readings,
        metrics=None,
    )


def collect(run: ExperimentRun, measurement: Measurement) -> History:
    """Return the history of an injected fault, including its probes.

    Call this only once for a run, because it appends to `run.problems`.
    """
    if lapse := access.describe_lapse(run.context.rest, run.times.injected):
        run.problems.insert(0, lapse)
        run.cut_short = True  # a step of the recovery may have happened while the API could not be read
    probes = _probes(run, measurement)
    history = of_block(run, measurement)
    checks = tuple(_live_checks(run, measurement))
    return replace(
        history,
        record=replace(history.record, checks=checks, needs_limit=True, awaited_health=True),
        probes=probes,
        locust=None if measurement.traffic is None else measurement.traffic.finish(),
        services=services.results(run, measurement),
        api_writes=measurement.api_writes,
        data_writes=None if measurement.writer is None else measurement.writer.history(),
    )


def _describe(run: ExperimentRun) -> Result:
    """Return the descriptive part of the run's result: names, timestamps and proof, but no verdict yet."""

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
        finished=text(clock.now()),
        blast_radius=run.injection.blast_radius,
        hit=run.injection.hit,
    )
    if run.refusals and needs_cluster(run.context, run.fault):
        result.reason_code = ReasonCode.NEEDS_CLUSTER
    return result


def _record(run: ExperimentRun) -> ExperimentRecord:
    """Return the facts about the run from which its verdict is decided."""
    injected = run.times.injected < NEVER
    return ExperimentRecord(
        not_applicable=run.not_applicable,
        refusals=tuple(run.refusals),
        problems=tuple(run.problems),
        injected=injected,
        proven=run.times.proven < NEVER,
        healthy=run.times.healthy < NEVER,
        awaited_health=run.awaits_health and not run.is_nested,
        needs_limit=False,
        interrupted=run.interrupted,
        lost_access=injected and bool(access.describe_lapse(run.context.rest, run.times.injected)),
        interference=tuple(run.interference),
        stop=_stop(run),
        checks=tuple(run.checks),
    )


def _stop(run: ExperimentRun) -> Stop | None:
    """Return which stop condition triggered and when, or None if none did."""
    trigger = run.trigger
    if trigger is None:
        return None
    since_injection_s = trigger.at - run.times.injected if run.times.injected <= trigger.at else None
    return Stop(message=trigger.message, met=trigger.met, since_injection_s=since_injection_s)


def _live_checks(run: ExperimentRun, measurement: Measurement) -> list[Check]:
    """Return the results of the checks that need access to the cluster.

    A history stores only the results of these checks, because they can't be evaluated again later.
    """
    fault_checks = observations.fault_checks(run)
    checks = [*run.checks, *(recoveries.allow_for_early_end(fault_checks) if run.cut_short else fault_checks)]
    if unmatched := measurement.profile_probes.unmatched_services:
        message = f"not sent to {', '.join(unmatched)}: --app names no workload behind it"
        checks.append(Check(name="probes", verdict=NOT_APPLICABLE, message=message, affects_verdict=False))
    return checks


def _cluster_events(run: ExperimentRun, measurement: Measurement) -> ClusterEvents:
    """Return what the observer saw: the steps of the recovery, its own polls, and changes of leaders."""
    observer = run.observer
    return ClusterEvents(
        steps=recovery_steps(run.fault.observers, run.observed) if run.times.injected < NEVER else (),
        polls={kind: observer.poll_history(kind) for kind in observer.kinds},
        until=observer.until,
        elections=observer.elections if by_type(run.fault.checks, SingleLeader) else (),
        etcd_leadership=measurement.etcd_leadership,
        cpu_usage=measurement.cpu_usage,
    )


def _probes(run: ExperimentRun, measurement: Measurement) -> Probes:
    """Return the recordings of the prober and the probe pods. Problems of the prober go to `run.problems`."""
    outside = None
    try:
        outside = measurement.active_prober.recording()
        run.problems += recording_problems(measurement, outside)
    except (OSError, SamplesError) as error:
        run.problems.append(f"not measured: {error}")
    return Probes(
        since=measurement.steady_since,
        until=min(measurement.probed_until, clock.now()),
        outside=None if outside is None else outside.public,
        pods=[
            ProbePod(
                node=client.node,
                recording=client.recording().public,
                log_problem=client.log_problem,
                clock_error_s=client.clock_error_s,
                was_hit=client.node in affected_nodes(run.fault, run.victim),
            )
            for client in measurement.clients
        ],
        required=[target.public for target in measurement.profile_probes.inside],
        unprobed_reasons=measurement.unprobed_reasons,
    )


def recording_problems(measurement: Measurement, recording: ProbeRecording) -> list[str]:
    """Return the reasons why the recording may be incomplete for all targets."""
    if measurement.active_prober.ended_early:
        return [f"the prober process exited before the experiment ended: {measurement.active_prober.ended_early}"]
    if recording.suspended_s is None:
        return ["the samples file is incomplete: its end was removed after the prober had written it"]
    if recording.suspended_s > MAX_IGNORED_GAP_S:
        slept = f"{recording.suspended_s:.1f} s"
        return [f"this machine was suspended for {slept} during the measurement: run the experiment again"]
    return []
