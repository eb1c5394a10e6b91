"""Turns the observations of a fault on edges into one outcome and one check for each edge.

An edge is the calls from one workload, the *caller*, to one of its dependencies. The fault has *hit* an edge if its
packet filter matched at least one packet of those calls.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.profile import Profile, matches_any_glob
from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.base.result.matrix import Strength
from evenkeel.chaos.checks import caller_behavior
from evenkeel.chaos.checks.caller_behavior import Periods, ProbeSamples
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.context.edges import EdgeObservation, ResolvedEdge
from evenkeel.chaos.faults.network.edge_filters import evidence_name
from evenkeel.chaos.history.history import History
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import LONG_TIMEOUT
from evenkeel.chaos.history.sample import ProbeRecording, conclusive
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Result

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


def add_outcomes(history: History, policy: Profile, result: Result) -> None:
    """Add the outcome and the check of each edge to the result, if the fault was one on edges.

    The check fails if the caller hangs or does not recover, and is unknown if either can't be told. A caller that only
    returns errors while its dependency is away passes. A dependency is *hard* if the caller fails or hangs without it,
    and *soft* otherwise.
    """
    edges = history.edges.edges
    if not edges:
        return
    outside = history.probes.outside
    # If the probes from this machine are missing, the rest must not be taken for the whole result.
    recordings = [] if outside is None else [*(pod.recording for pod in history.probes.pods), outside]
    # A fault that ended early has no observations, but its proof has counted the packets that it hit.
    observations = history.edges.observations or [
        EdgeObservation(hit_packets=history.experiment.proof.after.get(evidence_name(edge), 0)) for edge in edges
    ]
    hit_edges = [edge for edge, observation in zip(edges, observations, strict=True) if observation.hit_packets]
    failing_locust_requests = [
        request
        for request in outages.disturbed(result)
        if not matches_any_glob(request.name, policy.traffic.observe_only)
    ]
    for edge, observation in zip(edges, observations, strict=True):
        outcome = _outcome(history, edge, observation, _series(recordings, edge), starved=bool(result.starvation))
        if failing_locust_requests and outcome.response.strength is Strength.SOFT:
            outcome = _contradicted(
                outcome, failing_locust_requests, is_only_cause=len(hit_edges) == 1 and not result.starvation
            )
        failed = outcome.response is Response.HANGS or outcome.recovers is Recovery.NO
        caller_lost_several = sum(other.caller == edge.caller for other in hit_edges) > 1
        if outcome.response.strength is Strength.HARD and caller_lost_several:
            advice = "several of its dependencies were hit at once, so test them one at a time"
            outcome = replace(outcome, response=Response.UNKNOWN, evidence=f"{outcome.evidence}; {advice}")
        unknown = outcome.response is Response.UNKNOWN or outcome.recovers is Recovery.UNKNOWN
        if failed:
            verdict = FAIL
        elif unknown:
            verdict = UNKNOWN
        else:
            verdict = PASS
        result.dependencies.append(outcome)
        result.checks.append(Check(name=CHECK_NAME, subject=str(edge), verdict=verdict, message=describe(outcome)))


def describe(outcome: DependencyOutcome) -> str:
    behavior = ", ".join(filter(None, (outcome.strength, outcome.response)))
    remedy = f". To fix: {outcome.remedy}" if outcome.remedy else ""
    return f"{outcome.caller} -> {outcome.dependency}: {behavior}: {outcome.evidence}{remedy}"


def _contradicted(
    outcome: DependencyOutcome, disturbed: Sequence[RequestResult], *, is_only_cause: bool
) -> DependencyOutcome:
    """Revise the outcome of an edge whose probes succeeded while the `disturbed` Locust requests failed.

    The caller counts as failing if nothing else can explain the failures (`is_only_cause`), they began only with the
    fault, and there are enough of them. Otherwise its response is unknown.
    """
    worst = max(disturbed, key=lambda request: request.failed)
    evidence = f"{worst.failed} of {worst.requests} requests {worst.name} of the locustfile failed, but no probe did"
    # The timeline also covers the time before the fault, whereas `failed` counts only the failures since then.
    failed_before = sum(bucket.failed for bucket in worst.timeline) > worst.failed
    if is_only_cause and not failed_before and worst.failed >= caller_behavior.MIN_FAILURES:
        recovers = Recovery.UNKNOWN if _fails_last(worst) else outcome.recovers
        evidence += f"; {RECOVERY_TEXTS[recovers]}"
        return replace(outcome, response=Response.FAILS, recovers=recovers, evidence=evidence)
    return replace(outcome, response=Response.UNKNOWN, evidence=f"{evidence}, and it may have another cause")


def _fails_last(request: RequestResult) -> bool:
    return any(bucket.failed for bucket in request.timeline[-1:])


def _series(recordings: Sequence[ProbeRecording], edge: ResolvedEdge) -> list[ProbeSamples]:
    return [
        ProbeSamples(probe, conclusive(recording.samples[probe.name]))
        for recording in recordings
        for probe in recording.probes
        if probe.application == str(edge.caller) and probe.kind in ("app", LONG_TIMEOUT)
    ]


def _outcome(
    history: History, edge: ResolvedEdge, observation: EdgeObservation, series: Sequence[ProbeSamples], *, starved: bool
) -> DependencyOutcome:
    """Return how the caller of one edge responded and recovered, judged by its probes alone.

    Both are unknown if the fault hit no packet of the edge. A response without failures, which would make the
    dependency *soft*, counts only if the fault ran to its end without a problem and every required probe was sent.
    """
    ran_to_end = history.times.injection_finished < NEVER and not history.cut_short
    outcome = DependencyOutcome(
        caller=str(edge.caller),
        dependency=str(edge.dependency),
        impairment=edge.impairment,
        response=Response.UNKNOWN,
        recovers=Recovery.UNKNOWN,
        evidence=f"{NOT_HIT}; {caller_behavior.PROBE_ADVICE}" if ran_to_end else ENDED_EARLY,
        probes=sorted({probe_series.probe.request for probe_series in series}),
        workload_digest=edge.workload_digest,
        restarted=observation.restarted and bool(observation.hit_packets),
    )
    if not observation.hit_packets:
        return outcome
    periods = Periods(
        baseline=history.probes.since,
        injected=history.times.injected,
        in_place=history.times.injection_finished,
        released=history.edges.connections_reset,
        ended=history.times.rollback_started,
    )
    response, evidence = caller_behavior.response(series, periods, starved=starved)
    unsent_probes = {probe.name for probe in history.probes.required if probe.application == outcome.caller}
    unsent_probes -= {probe_series.probe.name for probe_series in series}
    if history.record.problems:
        doubt = history.record.problems[0]
    else:
        doubt = "" if ran_to_end and history.edges.observations else ENDED_EARLY
    if response.strength is Strength.SOFT and (doubt or unsent_probes):
        response = Response.UNKNOWN
        evidence = f"no request failed, but {doubt or 'not every probe was sent'}"
    recovers, detail = _recovery(history, observation, series, response)
    remedies = [SET_TIMEOUT] if response is Response.HANGS else []
    if recovers is Recovery.NO:
        caller = edge.caller
        restart = f"kubectl -n {caller.namespace} rollout restart {caller.kind.lower()}/{caller.name}"
        remedies.append(f"it is still broken, so run `{restart}` now, and make its client reconnect")
    evidence += f"; {RECOVERY_TEXTS[recovers]}" + (f" ({detail})" if detail else "")
    return replace(outcome, response=response, recovers=recovers, evidence=evidence, remedy="; ".join(remedies))


def _recovery(
    history: History, observation: EdgeObservation, series: Sequence[ProbeSamples], response: Response
) -> tuple[Recovery, str]:
    """Return whether the caller recovered after the rollback, and the evidence.

    The fault ends by resetting the caller's connections, to test whether it reconnects. Successful probes prove a
    recovery only if every connection was reset, no pod was replaced, and the caller really uses the dependency again.
    """
    # Whether the caller was given all the time that it is allowed, and still did not become healthy.
    waited = (
        history.probes.until - history.times.rollback_finished >= history.healthy_within_s
        and history.times.healthy == NEVER
    )
    recovers, detail = caller_behavior.recovery(series, history.times.rollback_finished, waited=waited)
    if recovers is not Recovery.YES:
        return recovers, detail
    if not history.edges.observations:
        return Recovery.UNKNOWN, "its connections were not reset"
    if observation.surviving_connections:
        return Recovery.UNKNOWN, "a connection survived, because the node's kernel lacks CONFIG_INET_DIAG_DESTROY"
    if observation.replaced:
        return Recovery.UNKNOWN, "one of its pods was replaced meanwhile"
    if response.strength is not Strength.HARD and not observation.reconnected:
        return Recovery.UNKNOWN, "it was not seen to connect again, and may be stuck with its fallback"
    return Recovery.YES, "after a restart of a container" if observation.restarted else ""
