"""Turns the observations of a fault on edges into one outcome and one check for each edge."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.profile import matches_any_glob
from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.base.result.matrix import Strength
from evenkeel.chaos.checks import caller_behavior
from evenkeel.chaos.checks.caller_behavior import Periods, Series
from evenkeel.chaos.clients.prober.config import LONG_TIMEOUT
from evenkeel.chaos.clients.prober.sample import Recording, SamplesError, conclusive
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.edges import EdgeObservation, ResolvedEdge
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.faults.network.edge_filters import evidence_name
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Result, Target

CHECK_NAME = "dependency"
NOT_HIT = (
    "no packet to the dependency was hit, so either no probe makes the caller use it, "
    "or its traffic takes another way, such as a mesh's tunnel or a sandbox's own network stack"
)
ENDED_EARLY = "the fault ended early"
SET_TIMEOUT = "give its calls a timeout, both for connecting and for the response"
RECOVERY_TEXTS = {
    Recovery.YES: "it recovered by itself",
    Recovery.NO: "it did not recover",
    Recovery.UNKNOWN: "whether it recovers is unknown",
}


def add_outcomes(run: ExperimentRun, measurement: Measurement, result: Result) -> None:
    """Add the outcome and the check of each edge to the result, if the fault was one on edges."""
    edges = run.victim.edges
    if not edges:
        return
    recordings = [client.recording() for client in measurement.clients]
    try:
        recordings.append(measurement.active_prober.recording())
    except (OSError, SamplesError):  # the verdict says so; a part of the probes must not stand for all
        recordings = []
    observations = measurement.edge_observations or [
        EdgeObservation(hit_packets=run.injection.after.get(evidence_name(edge), 0)) for edge in edges
    ]
    hit = [edge for edge, observation in zip(edges, observations, strict=True) if observation.hit_packets]
    disturbed = [
        target
        for target in outages.disturbed(result)
        if not matches_any_glob(target.name, run.profile.traffic.observe_only)
    ]
    for edge, observation in zip(edges, observations, strict=True):
        outcome = _outcome(
            run, measurement, edge, observation, _series(recordings, edge), starved=bool(result.starvation)
        )
        if disturbed and outcome.response.strength is Strength.SOFT:
            outcome = _contradicted(outcome, disturbed, is_only_cause=len(hit) == 1 and not result.starvation)
        failed = outcome.response is Response.HANGS or outcome.recovers is Recovery.NO
        if outcome.response.strength is Strength.HARD and sum(other.caller == edge.caller for other in hit) > 1:
            advice = "several of its dependencies were hit at once, so test them one at a time"
            outcome = replace(outcome, response=Response.UNKNOWN, evidence=f"{outcome.evidence}; {advice}")
        unknown = outcome.response is Response.UNKNOWN or outcome.recovers is Recovery.UNKNOWN
        verdict = FAIL if failed else UNKNOWN if unknown else PASS
        result.dependencies.append(outcome)
        result.checks.append(Check(name=CHECK_NAME, subject=str(edge), verdict=verdict, message=describe(outcome)))


def describe(outcome: DependencyOutcome) -> str:
    """Return the outcome as one sentence, with its evidence and its remedy."""
    behavior = ", ".join(filter(None, (outcome.strength, outcome.response)))
    remedy = f". To fix: {outcome.remedy}" if outcome.remedy else ""
    return f"{outcome.caller} -> {outcome.dependency}: {behavior}: {outcome.evidence}{remedy}"


def _contradicted(outcome: DependencyOutcome, disturbed: Sequence[Target], *, is_only_cause: bool) -> DependencyOutcome:
    """Return the outcome of an edge whose probes succeeded while these requests of the locustfile failed."""
    worst = max(disturbed, key=lambda target: target.failed)
    evidence = f"{worst.failed} of {worst.requests} requests {worst.name} of the locustfile failed, but no probe did"
    failed_before = sum(bucket.failed for bucket in worst.timeline) > worst.failed
    if is_only_cause and not failed_before and worst.failed >= caller_behavior.MIN_FAILURES:
        recovers = Recovery.UNKNOWN if _fails_last(worst) else outcome.recovers
        evidence += f"; {RECOVERY_TEXTS[recovers]}"
        return replace(outcome, response=Response.FAILS, recovers=recovers, evidence=evidence)
    return replace(outcome, response=Response.UNKNOWN, evidence=f"{evidence}, and it may have another cause")


def _fails_last(target: Target) -> bool:
    return any(bucket.failed for bucket in target.timeline[-1:])


def _series(recordings: Sequence[Recording], edge: ResolvedEdge) -> list[Series]:
    return [
        Series(target, conclusive(recording.samples[target.name]))
        for recording in recordings
        for target in recording.targets
        if target.application == str(edge.caller) and target.kind in ("app", LONG_TIMEOUT)
    ]


def _outcome(
    run: ExperimentRun,
    measurement: Measurement,
    edge: ResolvedEdge,
    observation: EdgeObservation,
    series: Sequence[Series],
    *,
    starved: bool,
) -> DependencyOutcome:
    lasted = run.times.injection_finished < NEVER and not run.cut_short
    outcome = DependencyOutcome(
        caller=str(edge.caller),
        dependency=str(edge.dependency),
        impairment=edge.impairment,
        response=Response.UNKNOWN,
        recovers=Recovery.UNKNOWN,
        evidence=f"{NOT_HIT}; {caller_behavior.PROBE_ADVICE}" if lasted else ENDED_EARLY,
        probes=sorted({each.target.request for each in series}),
        workload_digest=edge.workload_digest,
        restarted=observation.restarted and bool(observation.hit_packets),
    )
    if not observation.hit_packets:
        return outcome
    periods = Periods(
        baseline=measurement.steady_since,
        injected=run.times.injected,
        in_place=run.times.injection_finished,
        released=measurement.connections_reset,
        ended=run.times.rollback_started,
    )
    response, evidence = caller_behavior.response(series, periods, starved=starved)
    unsent = {probe.name for probe in measurement.profile_probes.inside if probe.application == outcome.caller}
    unsent -= {each.target.name for each in series}
    doubt = next(iter(run.problems), "" if lasted and measurement.edge_observations else ENDED_EARLY)
    if response.strength is Strength.SOFT and (doubt or unsent):
        response = Response.UNKNOWN
        evidence = f"no request failed, but {doubt or 'not every probe was sent'}"
    recovers, detail = _recovery(run, measurement, observation, series, response)
    remedies = [SET_TIMEOUT] if response is Response.HANGS else []
    if recovers is Recovery.NO:
        caller = edge.caller
        restart = f"kubectl -n {caller.namespace} rollout restart {caller.kind.lower()}/{caller.name}"
        remedies.append(f"it is still broken, so run `{restart}` now, and make its client reconnect")
    evidence += f"; {RECOVERY_TEXTS[recovers]}" + (f" ({detail})" if detail else "")
    return replace(outcome, response=response, recovers=recovers, evidence=evidence, remedy="; ".join(remedies))


def _recovery(
    run: ExperimentRun,
    measurement: Measurement,
    observation: EdgeObservation,
    series: Sequence[Series],
    response: Response,
) -> tuple[Recovery, str]:
    """Return the recovery and its evidence. Probes that succeed count only if the connections were really broken."""
    waited = (
        measurement.probed_until - run.times.rollback_finished >= run.experiment.healthy_within_s
        and run.times.healthy == NEVER
    )
    recovers, detail = caller_behavior.recovery(series, run.times.rollback_finished, waited=waited)
    if recovers is not Recovery.YES:
        return recovers, detail
    if not measurement.edge_observations:
        return Recovery.UNKNOWN, "its connections were not reset"
    if observation.surviving_connections:
        return Recovery.UNKNOWN, "a connection survived, because the node's kernel lacks CONFIG_INET_DIAG_DESTROY"
    if observation.replaced:
        return Recovery.UNKNOWN, "one of its pods was replaced meanwhile"
    if response.strength is not Strength.HARD and not observation.reconnected:
        return Recovery.UNKNOWN, "it was not seen to connect again, and may be stuck with its fallback"
    return Recovery.YES, "after a restart of a container" if observation.restarted else ""
