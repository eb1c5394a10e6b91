"""The five invariants that an application must keep in a fault.

Each check yields an occurrence for each violation. That only names the symptom, and `causes` may name the reason later.
Two other modules check parts of the invariants: `limits` checks availability against the policy's outage limits, and
`control_group` checks the isolation of the services that a fault should not have touched at all.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from math import inf

from msgspec import structs

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, Stage
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import needs
from evenkeel.chaos.prove.judge.replacement import Replacement
from evenkeel.chaos.prove.judge.scene import FAINT, Scene, summary, usual_error
from evenkeel.chaos.prove.judge.trial import (
    MIN_CALLS,
    REJECTIONS,
    Occurrence,
    Requests,
    Trial,
    is_server_error,
    outcome,
)
from evenkeel.chaos.prove.plan.durations import PROPAGATION_S, RESPOND_WITHIN_S, hold_beyond_s
from evenkeel.chaos.prove.plan.model import KUBERNETES_API
from evenkeel.chaos.prove.plan.scenarios import NODE, Hits
from evenkeel.kube.clusters.nodes.pod_filter import LOSS_S
from evenkeel.report.wording import count

MIN_HARM_S = 2.0  # a circuit breaker needs some failures to open
RELIEVED = ", and recovered only after a pause of all requests"


def availability(scene: Scene) -> Iterator[Occurrence]:
    """Yield the violations of availability, which has three rules.

    No fault on pods may end the sessions of clients. A rollout or drain of a replicated service may fail no request,
    and may kill no pod that still serves a connection, whether or not a request is running at that instant. A new pod
    that is Ready may fail no request after a rollout, a drain or the loss of a pod.
    """
    trial, blamed = scene.trial, (scene.service, "")
    sessions = [(requests, _rejected_sessions(trial, requests)) for requests in _recovered(scene)]
    lost_sessions = [(requests, rejected) for requests, rejected in sessions if rejected]
    if lost_sessions:
        requests, rejected = lost_sessions[0]
        evidence = f"{summary(trial, requests, rejected)}, which those without cookies never got"
        error = usual_error(rejected)
        yield scene.occurrence(
            Invariant.AVAILABILITY, Kind.STATE_LOST, evidence, requests, blamed, error=error, is_faint=False
        )
    failed = interrupted(scene)
    is_rollout_or_drain = trial.fault.procedure.is_planned
    pods = Replacement(trial, scene.service)
    if not must_be_seamless(scene):
        # Some failures are expected here, so only those on a new, Ready pod count.
        failed = [requests for requests in failed if len(_failed_on_new_pod(scene, pods, requests)) >= MIN_CALLS]
    if failed and (is_rollout_or_drain or trial.fault.kind is Scenario.POD):
        yield scene.occurrence(
            Invariant.AVAILABILITY, Kind.FAILED_REQUESTS, summary(trial, failed[0]), failed[0], blamed
        )
    if must_be_seamless(scene) and (connected := pods.connected_until_kill()):
        evidence = f"connections for {connected.label} were in use to the end, so any request that runs then is cut"
        yield cut_by_kill(scene, evidence, connected)


def must_be_seamless(scene: Scene) -> bool:
    return scene.trial.fault.procedure.is_planned and scene.application.services[scene.service].replicas > 1


def _failed_on_new_pod(scene: Scene, pods: Replacement, requests: Requests) -> list[Call]:
    """Leave out what a load balancer may have sent to a deleted pod, unless nothing else could show a bad new pod.

    A probe in the cluster would, and so would the rollout of a replicated service, in which no request may fail.
    """
    failed = pods.failed_on_new_pod(requests)
    if scene.application.services[scene.service].replicas > 1 or pods.inside_clients:
        return [call for call in failed if pods.load_balancer_lag_s(requests, call) == inf]
    return failed


def cut_by_kill(scene: Scene, evidence: str, requests: Requests) -> Occurrence:
    """The occurrence is never faint, because noise kills no pod."""
    evidence += f"; {Replacement(scene.trial, scene.service).describe_kills()}"
    blamed = scene.service, ""
    seen = scene.occurrence(Invariant.AVAILABILITY, Kind.CUT_AT_SHUTDOWN, evidence, requests, blamed, is_faint=False)
    return replace(seen, weakness=structs.replace(seen.weakness, was_killed=True))


def interrupted(scene: Scene) -> list[Requests]:
    """Return the clients that failed for a while because the service lost pods, apart from any lost session."""
    return [requests for requests in _recovered(scene) if not _rejected_sessions(scene.trial, requests)]


def _recovered(scene: Scene) -> list[Requests]:
    """Return the clients that reach the scene's service, failed during the trial, and recovered without a restart."""
    trial, application = scene.trial, scene.application
    broken = {caller for name in (*trial.failing, *trial.restarted) for caller in application.callers_of(name)}
    reaching = [*trial.of([scene.service]), *trial.of(application.callers_of(scene.service) - {scene.service})]
    reaching = [requests for requests in reaching if requests.service not in broken]
    reaching += [
        requests
        for requests in scene.own_clients
        if not (requests.is_failing or requests.name in trial.resumed or application.may_need(requests.entries, broken))
    ]
    return [requests for requests in reaching if trial.failures(requests) and not _has_other_cause(scene, requests)]


def _has_other_cause(scene: Scene, requests: Requests) -> bool:
    """Return whether the disrupted node also ran another service that these requests need."""
    fault, application = scene.trial.fault, scene.application
    if not fault.hits_nodes:
        return False
    others = set(application.origins(fault, fault.victims[0])) - {scene.service}
    return bool(others if requests.is_users else others & application.needs(requests.service, with_soft=True))


def _rejected_sessions(trial: Trial, requests: Requests) -> list[Call]:
    """Return the failed calls of a client with cookies that show that its session was lost."""
    if requests.probe is None or not requests.probe.cookies:
        return []
    others = (other for other in trial.of([requests.service]) if other.is_stateless)
    common = {call.error for other in others for call in trial.calls(other)}
    own = [call for call in trial.failures(requests) if outcome(call) in REJECTIONS and call.error not in common]
    # A server error during the fault may only mean that the session store is unreachable, and not that it lost data.
    own = [call for call in own if not is_server_error(call) or call.start > trial.healthy + PROPAGATION_S]
    return own if len(own) >= MIN_CALLS else []


def isolation(scene: Scene) -> Iterator[Occurrence]:
    """Yield the violations of isolation.

    A fault may restart no container except those of its victim, and may harm only the requests that need its victim.
    """
    own = [(scene.service, scene.dependency)] if scene.dependency else []
    restarts = [occurrence for names in (*own, *scene.callers()) for occurrence in _restarts(scene, *names)]
    yield from restarts
    if scene.trial.fault.procedure.hits is Hits.CALL and not restarts:  # a restart would explain the failures
        harm = _unready_while_serving(scene) or _harm_to_independent_requests(scene)
        if harm:
            yield harm


def _restarts(scene: Scene, service: str, dependency: str) -> Iterator[Occurrence]:
    """Yield an occurrence if containers of `service` restarted while the fault disturbed its `dependency`."""
    trial = scene.trial
    # Without the Kubernetes API, a leader can't renew its Lease and exits by design. Such exits don't count.
    may_be_leader = dependency == KUBERNETES_API
    if scene.application.services[service].unsupported_reason or service in trial.unsteady:
        return
    pods = trial.pods_of(service)
    killed = [pod for pod in pods if trial.liveness_kills.get(pod.uid)]
    exited = [pod for pod in pods if trial.since_injection(pod.restarts) and not may_be_leader]
    if restarted := killed or exited:
        evidence = f"{len(restarted)} of {count(len(pods), 'pod')} exited with code {restarted[0].exit_code}"
        onset_s = min(trial.since_injection(at for pod in pods for at in pod.restarts), default=0.0)
        # A repetition must keep the fault in place for long enough to show the first restart again.
        hold_s = hold_beyond_s(onset_s) if trial.fault.procedure.is_held else 0.0
        occurrence = scene.occurrence(Invariant.ISOLATION, Kind.RESTARTS, evidence, None, (service, dependency))
        yield replace(occurrence, hold_s=hold_s, rivals=scene.rivals(service))


def _unready_while_serving(scene: Scene) -> Occurrence | None:
    """Return an occurrence if a pod turned unready without its dependency, although it was still serving requests.

    Its readiness probe then depends on a dependency that some requests don't need.
    """
    trial = scene.trial
    unready = trial.since_injection(at for pod in trial.pods_of(scene.service) for at in pod.unready)
    has_restarted = any(trial.since_injection(pod.restarts) for pod in trial.pods_of(scene.service))
    if not unready or has_restarted:
        return None
    if (requests := needs.served(trial, scene.service, trial.injected + unready[0] - 1)) is None:
        return None
    evidence = f"{requests.label} succeeded until a pod turned unready, {unready[0]:.0f} s into the fault"
    evidence += f"; then {summary(trial, requests)}" if trial.failures(requests) else ""
    hold_s = hold_beyond_s(unready[0])
    return scene.occurrence(
        Invariant.ISOLATION, Kind.COUPLED_READINESS, evidence, requests, is_faint=False, hold_s=hold_s
    )


def _harm_to_independent_requests(scene: Scene) -> Occurrence | None:
    trial = scene.trial
    for requests in needs.independent(scene):
        failed = [call for call in trial.failures(requests) if trial.in_place <= call.start <= trial.lifted]
        if not requests.is_defined:  # the timeout is only a guess, so a late success is no failure
            failed = [call for call in failed if outcome(call) is not ProbeOutcome.OK]
        if len(failed) >= MIN_CALLS and failed[-1].start - failed[0].start >= MIN_HARM_S:
            evidence = f"{summary(trial, requests)}, although they succeed while {scene.dependency} is unreachable"
            return scene.occurrence(Invariant.ISOLATION, Kind.NOT_ISOLATED, evidence, requests, is_faint=False)
    return None


def recovery(scene: Scene) -> Iterator[Occurrence]:
    """Yield the violations of recovery: after a fault, everything must work again without help.

    The scene's service and each of its callers are checked. The restart that cures a failure shows which service held
    the bad state. Unless the fault hit nodes, this also reports the journeys that were cured by restarting a service
    which the fault should not have affected, and those that nothing cured.
    """
    for service, called in [(scene.service, scene.dependency), *scene.callers()]:
        # If the failed nodes ran several services that this one needs, the node is named instead of any one of them.
        dependency = NODE if scene.loses_several(service) else called
        if dependency or scene.trial.fault.procedure.restarts_container:
            yield from _cured_journeys(scene, service, dependency)
        yield from _broken_service(scene, service, dependency)
    if not scene.trial.fault.hits_nodes:
        cures = {scene.trial.resumed.get(client.name, "") for client in scene.own_clients}
        for bystander in sorted(cures - {""} - scene.application.affected(scene.trial.fault)):
            yield from _cured_journeys(scene, bystander, scene.service)
        yield from _broken_journeys(scene)


def _broken_service(scene: Scene, service: str, dependency: str) -> Iterator[Occurrence]:
    """Yield an occurrence if `service` was still failing at the end of the trial.

    `dependency` is what the fault took away from the service, and is empty if the fault hit the service's own pods. A
    service is not blamed if it calls another failing service, unless it needed a restart of its own.
    """
    trial = scene.trial
    may_be_root_cause = service in trial.restarted or scene.application.is_root(service, trial.failing)
    if service not in trial.failing or not may_be_root_cause:
        return
    requests = next((requests for requests in trial.of([service]) if requests.is_failing), None)
    evidence = _still_failing(trial, requests)
    cure = f"; a restart of {trial.cured_by[service]} cured it" if service in trial.cured_by else ""
    only_lost_own_pods = service == scene.service and not dependency and not trial.fault.procedure.restarts_container
    has_restart_failed = service in trial.restarted and not trial.restarted[service]
    if only_lost_own_pods:
        kind, blamed = Kind.NO_RECOVERY, (service, "")
        evidence += cure
    elif has_restart_failed:
        kind, blamed = _blame_after_failed_restart(scene, service, dependency)
        evidence += f", and after a restart too{cure}"
    else:
        kind, blamed = Kind.NO_RECOVERY, (service, dependency)
        if trial.fault.kind is Stage.AWAY_AT_START:
            evidence += ", with a pod that had started without it"
        if trial.restarted.get(service):
            evidence += "; a restart cured it"
    yield scene.occurrence(Invariant.RECOVERY, kind, evidence, requests, blamed, lasts=True)


def _blame_after_failed_restart(scene: Scene, service: str, dependency: str) -> tuple[Kind, tuple[str, str]]:
    """Return the kind of weakness, and its service and dependency, if a service stays broken after its own restart.

    A restart would have cleared the service's own state, so the service that the fault hit must have lost state. If the
    fault hit several (`dependency` is `NODE`), it is the one whose restart cured `service`.
    """
    is_one_of_several = dependency == NODE
    damaged = scene.trial.cured_by.get(service, service) if is_one_of_several else scene.service
    if damaged != service:
        return Kind.STATE_LOST, (damaged, "")
    return Kind.NO_RECOVERY, (service, NODE if is_one_of_several else "")


def _cured_journeys(scene: Scene, service: str, dependency: str) -> Iterator[Occurrence]:
    """Yield an occurrence for each journey that worked again only after a restart of `service`."""
    trial = scene.trial
    for journey in (requests for requests in trial.requests if trial.resumed.get(requests.name) == service):
        invariant, kind, blamed = Invariant.RECOVERY, Kind.NO_RECOVERY, (service, dependency)
        is_down = _is_down(trial, journey)
        if is_down:
            symptom = _still_failing(trial, journey)
        elif wrong := _wrong_work(trial, journey):
            invariant, kind, blamed = Invariant.INTEGRITY, Kind.WORK_LOST, (service, "")
            symptom = f"{wrong}, nor did new ones"
        else:
            symptom = f"calls of {journey.name} that began after the fault was over still failed their check"
        occurrence = scene.occurrence(invariant, kind, f"{symptom}; a restart of {service} cured it", journey, blamed)
        # Of the fault's other victims, only those that may have disturbed the restarted service remain suspects.
        rivals = occurrence.rivals & scene.application.suspects(trial.fault, service)
        yield replace(occurrence, lasts=is_down, is_stalled=not is_down, rivals=rivals)


def _is_down(trial: Trial, journey: Requests) -> bool:
    return journey.is_failing and journey.name not in trial.stalled


def _broken_journeys(scene: Scene) -> Iterator[Occurrence]:
    trial = scene.trial
    broken = scene.application.affected(trial.fault).intersection(trial.failing)
    for client in scene.own_clients:
        is_explained = client.name in trial.resumed or scene.application.may_need(client.entries, broken)
        if client.is_failing and not is_explained:
            evidence = _still_failing(trial, client)
            blamed = scene.service, ""
            yield scene.occurrence(Invariant.RECOVERY, Kind.NO_RECOVERY, evidence, client, blamed, lasts=True)


def _still_failing(trial: Trial, requests: Requests | None) -> str:
    latest = trial.failures(requests)[-FAINT:] if requests else []  # the earlier ones are due to the fault itself
    what = f"{requests.label} still failed ({usual_error(latest)})" if requests else "a pod was not Ready"
    is_relieved = requests is not None and (requests.service or requests.name) in trial.relieved
    return f"{what} {trial.ended - trial.healthy:.0f} s after the fault was over{RELIEVED if is_relieved else ''}"


def integrity(scene: Scene) -> Iterator[Occurrence]:
    """Yield the violations of integrity: work that was accepted from a journey must still pass the journey's check.

    The scene's service is blamed. If a restart of one of its callers made the checks pass, that caller is blamed. If it
    was the restart of an unrelated service, this scene reports nothing.
    """
    trial = scene.trial
    for journey in scene.own_clients:
        is_reported_by_recovery = journey.name in trial.resumed and not _is_down(trial, journey)
        culprit = trial.corrected_by.get(journey.name, scene.service)
        is_service_or_caller = culprit in scene.application.callers_of(scene.service)
        if (evidence := _wrong_work(trial, journey)) and is_service_or_caller and not is_reported_by_recovery:
            if journey.name in trial.corrected_by:
                evidence += f"; they did after a restart of {culprit}"
            unavailable_service = _accepted_without(scene, journey)
            if unavailable_service == culprit and any(scene.callers()):
                evidence += "; all were accepted during the fault, so a caller may be to blame"
            occurrence = scene.occurrence(Invariant.INTEGRITY, Kind.WORK_LOST, evidence, journey, (culprit, ""))
            yield replace(occurrence, is_faint=False, accepted_without=unavailable_service)


def _accepted_without(scene: Scene, journey: Requests) -> str:
    """Return the service that was unavailable while the journey's lost work was accepted."""
    trial = scene.trial
    if trial.fault.procedure.hits is Hits.CALL:
        return scene.dependency
    first_lost_at = trial.work[journey.name].first_lost_at
    is_only_new_work = first_lost_at is not None and first_lost_at >= trial.injected - PROPAGATION_S
    return scene.service if is_only_new_work else ""


def _wrong_work(trial: Trial, journey: Requests) -> str:
    """The text quotes the failed check, because only the user's code knows what is wrong with the work."""
    work = trial.work.get(journey.name)
    if work is None or not work.lost or work.problem:
        return ""
    detail = f" ({work.failure})" if work.failure else ""
    return f"{work.lost} of {work.accepted} accepted calls of {journey.name} never passed their check{detail}"


def bounded_waiting(scene: Scene) -> Iterator[Occurrence]:
    """Yield a violation if a service keeps waiting on a connection that has lost a response.

    The service must give up on such a connection within `RESPOND_WITHIN_S` seconds after new connections work again. It
    has not done so if a client still failed at the end of the scenario, and recovered when the rollback reset the
    connections.
    """
    trial = scene.trial
    # Responses are lost only for the first `LOSS_S` seconds after the injection (`in_place`). `held` is the end of the
    # scenario, just before the rollback.
    waited_s = trial.held - trial.in_place - LOSS_S
    has_other_violation = scene.service in trial.failing or any(_restarts(scene, scene.service, scene.dependency))
    if waited_s < RESPOND_WITHIN_S or has_other_violation:
        return
    for requests in (*trial.of([scene.service]), *scene.own_clients):
        if not requests.is_failing and (earlier := requests.until(trial.held)).is_failing:
            error = usual_error(trial.failures(earlier)[-FAINT:])
            evidence = (
                f"{requests.label} still failed ({error}) {waited_s:.0f} s after new connections worked again, "
                "and recovered when the old ones were reset"
            )
            yield scene.occurrence(Invariant.BOUNDED_WAITING, Kind.NO_RECOVERY, evidence, requests, lasts=True)
            return


CHECKS: Mapping[Invariant, Callable[[Scene], Iterator[Occurrence]]] = {
    Invariant.AVAILABILITY: availability,
    Invariant.ISOLATION: isolation,
    Invariant.RECOVERY: recovery,
    Invariant.INTEGRITY: integrity,
    Invariant.BOUNDED_WAITING: bounded_waiting,
}
