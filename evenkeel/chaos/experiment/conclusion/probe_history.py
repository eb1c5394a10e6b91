"""Adds what the clients of an experiment have recorded to the history of its block."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.outages import MAX_IGNORED_GAP_S
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.experiment.conclusion import observations
from evenkeel.chaos.experiment.measuring.clients import Clients
from evenkeel.chaos.history.history import History, RecordedPod, RecordedProbes
from evenkeel.chaos.history.sample import ProbeRecording, SamplesError
from evenkeel.chaos.result import NOT_APPLICABLE, Check


def add(history: History, clients: Clients) -> History:
    run = clients.run
    lapse = access.describe_lapse(run.context.rest, run.times.injected)
    cut_short = history.cut_short or bool(lapse)  # a step of the recovery may have happened in the lapse
    try:
        outside = clients.prober.recording()
        problems = recording_problems(clients.prober, outside)
    except (OSError, SamplesError) as error:
        outside, problems = None, [f"not measured: {error}"]
    checks = observations.fault_checks(run)
    checks = [*history.record.checks, *(recoveries.allow_for_early_end(checks) if cut_short else checks)]
    if unmatched := clients.plan.defined.unmatched_services:
        message = f"not sent to {', '.join(unmatched)}: --app names no workload behind it"
        checks.append(Check(name="probes", verdict=NOT_APPLICABLE, message=message, affects_verdict=False))
    problems = [*filter(None, [lapse]), *history.record.problems, *problems]
    return replace(
        history,
        record=replace(history.record, problems=tuple(problems), checks=tuple(checks), awaited_health=True),
        cut_short=cut_short,
        probes=RecordedProbes(
            since=clients.steady_since,
            until=min(run.requests_ended, clock.now()),
            outside=outside and outside.public,
            pods=[
                RecordedPod(
                    node=pod.node,
                    recording=pod.recording().public,
                    log_problem=pod.log_problem,
                    clock_error_s=pod.clock_error_s,
                    was_hit=pod.node in run.affected_nodes,
                )
                for pod in clients.probes.pods
            ],
            required=[probe.public for probe in clients.plan.defined.inside],
            unprobed_reasons=clients.unprobed_reasons,
        ),
        locust=clients.traffic and clients.traffic.finish(),
        data_writes=clients.writer and clients.writer.writes(),
    )


def recording_problems(prober: Prober, recording: ProbeRecording) -> list[str]:
    if prober.ended_early:
        return [f"the prober process exited before the experiment ended: {prober.ended_early}"]
    if recording.suspended_s is None:
        return ["the samples file is incomplete: its end was removed after the prober had written it"]
    if recording.suspended_s > MAX_IGNORED_GAP_S:
        slept = f"{recording.suspended_s:.1f} s"
        return [f"this machine was suspended for {slept} during the measurement: run the experiment again"]
    return []
