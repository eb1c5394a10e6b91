"""Names the cause of what a fault has shown, by joining the failed requests with what the pods did at that time.

A cause needs its own evidence. Without any, the symptom is reported, and says so.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from math import inf
from typing import Any

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, Subject, Weakness
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.chaos.clients.prober.sample import ERRORS, Outcome
from evenkeel.chaos.clients.probes.service_requests import HANG_S, is_by_name
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.prove import model
from evenkeel.chaos.prove.durations import PROPAGATION_S, hold_beyond_s
from evenkeel.chaos.prove.model import KUBERNETES_API, Application
from evenkeel.chaos.prove.trial import MIN_CALLS, Requests, Sighting, Trial, outcome
from evenkeel.report.wording import count

EXIT_REPORT_S = 3.0  # from a container's exit until the API shows it
UNQUEUED_S = 3.0  # from the start of a silence, until requests may wait for each other
MOST = 0.8  # of the failures must fit a cause
FAILING_SHARE = 0.2  # of the requests, for a service to count as needing its dependency
SLOW_START = 2  # a pod that needs over this many times its usual start counts as unable to start
FAINT = 10  # fewer failures may be noise that the baseline was too short to show
DNS = "DNS"  # as the dependency of a weakness
_RESPONSES = (Outcome.STATUS, Outcome.CONTENT, Outcome.NOT_SERVING, Outcome.OK)  # a pod was reached, and responded
_PLANNED = (Scenario.ROLLOUT, Scenario.DRAIN)


def diagnose(trial: Trial, application: Application) -> list[Sighting]:
    """Return the weaknesses that a fault has shown in the services that it disturbed, each once."""
    found: list[Sighting] = []
    for target in trial.fault.targets:
        if trial.fault.kind in (Stage.SILENT, Stage.SLOW, Stage.AWAY_AT_START, Stage.RESTARTED):
            for subject in trial.fault.subjects_of(target):
                found += _Caller(trial, application, subject, application.call(subject)).sightings()
        else:
            for service in application.origins(trial.fault, target):
                subject = trial.fault.subject_for(target, service)
                found += _Workload(trial, application, subject, service).sightings()
    return list({(each.subject, each.weakness.key): each for each in reversed(found)}.values())[::-1]


def summary(requests: Requests, failed: Sequence[Call], sent: Sequence[Call]) -> str:
    """Return a text such as "3 of 80 requests GET / failed (status 503)"."""
    noun = "calls of" if requests.is_users else "requests"
    return f"{len(failed)} of {len(sent)} {noun} {requests.label} failed ({_usual_error(failed)})"


def _usual_error(failed: Sequence[Call]) -> str:
    return Counter(call.error for call in failed).most_common(1)[0][0] if failed else ""


@dataclass(frozen=True)
class _View:
    """One target's part of a trial."""

    trial: Trial
    application: Application
    subject: Subject

    def _sighting(
        self, kind: Kind, names: tuple[str, str], evidence: str, requests: Requests | None = None, **fields: Any
    ) -> Sighting:
        service, dependency = names
        failed = self.trial.failures(requests) if requests else []
        if requests is not None and requests.service not in ("", service):
            evidence = f"through {requests.service}, {evidence}"
        weakness = Weakness(kind, service, dependency, evidence, self.application.services[service].row.workloads[0])
        fault = self.trial.fault
        is_of_caller = fault.kind is Stage.GONE  # its target has a subject for each caller
        sighting = Sighting(
            weakness=weakness,
            subject=fault.subject_for(self.subject.dependency, service) if is_of_caller else self.subject,
            requests=requests,
            error=_usual_error(failed),
            is_faint=0 < len(failed) < FAINT,
            rivals=self._rivals(requests) if requests else frozenset(),
        )
        return replace(sighting, **fields)

    def _rivals(self, requests: Requests) -> frozenset[str]:
        fault = self.trial.fault
        if fault.kind is Stage.SILENT and requests.service == self.subject.service:
            return frozenset()  # its callers are cut off from each other
        return self.application.suspects(fault, requests.service) - {fault.target_of(self.subject)}

    def _summary(self, requests: Requests) -> str:
        return summary(requests, self.trial.failures(requests), self.trial.calls(requests))

    def _wrong_work(self, journey: Requests) -> str:
        """Describe the accepted calls whose check does not hold. Only its message can say what is wrong with them."""
        work = self.trial.work.get(journey.name)
        if work is None or not work.lost or work.problem:
            return ""
        detail = f" ({work.failure})" if work.failure else ""
        return f"{work.lost} of {work.accepted} accepted calls of {journey.name} never passed their check{detail}"

    def _lost_work(self, service: str) -> Iterator[Sighting]:
        for journey in self.trial.requests:
            if (evidence := self._wrong_work(journey)) and (
                journey.is_failing or journey.name not in self.trial.resumed
            ):
                yield self._sighting(Kind.WORK_LOST, (service, ""), evidence, journey, is_faint=False)

    def _cured_journeys(self, service: str, dependency: str) -> Iterator[Sighting]:
        """Yield the journeys that only a restart of `service` has cured, which shows where the bad state was."""
        trial = self.trial
        for journey in (requests for requests in trial.requests if trial.resumed.get(requests.name) == service):
            kind, names = Kind.NO_RECOVERY, (service, dependency)
            if journey.is_failing:
                symptom = self._still_failing(journey)
            elif wrong := self._wrong_work(journey):
                kind, names, symptom = Kind.WORK_LOST, (service, ""), f"{wrong}, nor did new ones"
            else:
                symptom = f"even new work of {journey.name} was not done after the fault was over"
            sighting = self._sighting(kind, names, f"{symptom}; a restart of {service} cured it", journey)
            rivals = sighting.rivals & self.application.suspects(trial.fault, service)
            yield replace(sighting, lasts=journey.is_failing, is_stalled=not journey.is_failing, rivals=rivals)

    def _still_failing(self, requests: Requests | None) -> str:
        trial = self.trial
        latest = trial.failures(requests)[-FAINT:] if requests else []  # the earlier ones are due to the fault itself
        what = f"{requests.label} still failed ({_usual_error(latest)})" if requests else "a pod was not Ready"
        return f"{what} {trial.ended - trial.healthy:.0f} s after the fault was over"

    def _lasting(self, service: str, dependency: str, hit: str) -> Iterator[Sighting]:
        """Yield why `service` still failed at the end. One that came back with a service that it calls is left out."""
        trial = self.trial
        if dependency or trial.fault.kind is Stage.CRASH:
            yield from self._cured_journeys(service, dependency)
        is_root = service in trial.restarted or self.application.is_root(service, trial.failing)
        if service not in trial.failing or not is_root:
            return
        requests = next((each for each in trial.of([service]) if each.is_failing), None)
        evidence = self._still_failing(requests)
        cure = f"; a restart of {trial.cured_by[service]} cured it" if service in trial.cured_by else ""
        if service == hit and not dependency and trial.fault.kind is not Stage.CRASH:
            yield self._sighting(Kind.FAILED_REQUESTS, (hit, ""), evidence + cure, requests, lasts=True)
        elif not trial.restarted.get(service, True):
            kind = Kind.FAILED_REQUESTS if service == hit else Kind.STATE_LOST
            yield self._sighting(kind, (hit, ""), f"{evidence}, and after a restart too{cure}", requests, lasts=True)
        elif trial.fault.kind is Stage.GONE and (hung := self._hung(service)):
            evidence = f"{count(len(hung), 'request')} got no response in {HANG_S:g} s, and {evidence}"
            yield self._sighting(Kind.MISSING_TIMEOUT, (service, dependency), evidence, requests, lasts=True)
        else:
            evidence += ", with a pod that had started without it" if trial.fault.kind is Stage.AWAY_AT_START else ""
            evidence += "; a restart cured it" if trial.restarted.get(service) else ""
            yield self._sighting(Kind.NO_RECOVERY, (service, dependency), evidence, requests, lasts=True)

    def _lasting_callers(self, hit: str, skipped: Collection[str]) -> Iterator[Sighting]:
        """Yield why those that call `hit`, directly or not, still failed at the end."""
        callers = self.application.callers_of(hit)
        for service in sorted(callers.difference(skipped)):
            direct = callers & {call.dependency for call in self.application.calls if call.caller == service}
            yield from self._lasting(service, hit if hit in direct else min(direct), hit)

    def _hung(self, service: str) -> list[Call]:
        """Return the requests that got no response although all pods were Ready, so that a pod had accepted them."""
        trial = self.trial
        end = self._first_trouble(service) - PROPAGATION_S
        sent = [call for each in trial.of([service]) for call in trial.calls(each) if call.start <= end]
        return [call for call in sent if outcome(call) is Outcome.TIMEOUT]

    def _first_trouble(self, service: str) -> float:
        pods = self.trial.pods_of(service)
        times = (at for pod in pods for at in (*pod.unready, *pod.restarts, pod.deleted))
        return min((at for at in times if at >= self.trial.injected), default=inf)


@dataclass(frozen=True)
class _Workload(_View):
    """A service that has lost pods, with its callers."""

    name: str

    def sightings(self) -> Iterator[Sighting]:
        trial, application = self.trial, self.application
        yield from self._lasting(self.name, DNS if trial.fault.kind is Stage.DNS else "", self.name)
        yield from self._lasting_callers(self.name, {self.name})
        if trial.fault.scenario is None or trial.fault.scenario.traits.hits_one_workload:
            yield from self._lost_work(self.name)
        broken = {each for service in (*trial.failing, *trial.restarted) for each in application.callers_of(service)}
        reaching = [*trial.of([self.name]), *trial.of(application.callers_of(self.name) - {self.name})]
        reaching += [each for each in trial.requests if each.is_users and not broken and each.name not in trial.resumed]
        disturbed = [each for each in reaching if each.service not in broken and trial.failures(each)]
        disturbed = [each for each in disturbed if not self._has_other_cause(each)]
        sessions = [each for each in disturbed if self._lost_session(each)]
        for requests in sessions[:1]:
            rejected = self._lost_session(requests)
            evidence = f"{summary(requests, rejected, trial.calls(requests))}, which those without cookies never got"
            error = _usual_error(rejected)
            yield self._sighting(Kind.STATE_LOST, (self.name, ""), evidence, requests, error=error, is_faint=False)
        yield from self._of_transient([each for each in disturbed if each not in sessions])

    def _has_other_cause(self, requests: Requests) -> bool:
        """Return whether the disrupted node also ran another service that these requests need."""
        if not self.trial.fault.hits_nodes:
            return False
        hit = set(self.application.origins(self.trial.fault, self.trial.fault.targets[0])) - {self.name}
        return bool(hit if requests.is_users else hit & self.application.needs(requests.service, with_soft=True))

    def _lost_session(self, requests: Requests) -> list[Call]:
        """Return the responses that only a client with cookies got."""
        if requests.target is None or not requests.target.cookies:
            return []
        others = [each for each in self.trial.of([requests.service]) if each.is_stateless]
        common = {call.error for each in others for call in self.trial.calls(each)}
        failed = self.trial.failures(requests)
        own = [
            call for call in failed if outcome(call) in (Outcome.STATUS, Outcome.CONTENT) and call.error not in common
        ]
        return own if len(own) >= MIN_CALLS else []

    def _of_transient(self, disturbed: Sequence[Requests]) -> Iterator[Sighting]:
        """Yield the cause of failures that ended by themselves. Only planned changes must not cause any."""
        kind, names = self.trial.fault.kind, (self.name, "")
        for requests in disturbed if kind in (*_PLANNED, Scenario.POD) else ():
            if len(early := self._too_early(requests)) >= MIN_CALLS:
                after_s = max(call.start - self._latest_start(call) for call in early)
                evidence = f"{self._summary(requests)}, until {after_s:.0f} s after a new pod was Ready"
                yield self._sighting(Kind.READY_TOO_EARLY, names, evidence, requests)
                return
        if kind not in _PLANNED or self.application.services[self.name].replicas < 2 or not disturbed:
            return
        failed = [call for requests in disturbed for call in self.trial.failures(requests)]
        on_serving = [call for call in failed if not any(self._may_have_reached(pod, call) for pod in self._stopped)]
        if len(on_serving) >= MIN_CALLS and _mostly(failed, self._was_rejected_during_start):
            evidence = f"{self._summary(disturbed[0])} on pods that were Ready, while a new pod was starting"
            yield self._sighting(Kind.FAILED_REQUESTS, names, evidence, disturbed[0])
            return
        for requests in disturbed:
            if _mostly(self.trial.failures(requests), partial(self._is_cut, requests)):
                evidence = f"{self._summary(requests)} while an old pod was stopping"
                yield self._sighting(Kind.CUT_AT_SHUTDOWN, names, evidence, requests)
                return
        if all(self._is_cold_start(call) for requests in disturbed for call in self.trial.failures(requests)):
            evidence = f"{self._summary(disturbed[0])} right after a new pod was Ready"
            yield self._sighting(Kind.READY_TOO_EARLY, names, evidence, disturbed[0])
            return
        yield self._sighting(Kind.FAILED_REQUESTS, names, self._summary(disturbed[0]), disturbed[0])

    def _was_rejected_during_start(self, call: Call) -> bool:
        """Return whether a pod gave an error response while another one started, which may have disturbed it."""
        starts = ((pod.created, min([*pod.ready, pod.deleted])) for pod in self.trial.new_pods(self.name))
        is_during_start = any(created <= call.start <= ready for created, ready in starts)
        return is_during_start and outcome(call) in (Outcome.STATUS, Outcome.CONTENT)

    def _is_cold_start(self, call: Call) -> bool:
        """Return whether a response was right but late, and among the first that a new pod can have given."""
        return outcome(call) is Outcome.OK and call.start - self._latest_start(call) <= PROPAGATION_S

    @property
    def _stopped(self) -> list[PodLife]:
        return [pod for pod in self.trial.pods_of(self.name) if pod.deleted < inf]

    def _latest_start(self, call: Call) -> float:
        """Return when the latest of the new pods that were Ready throughout a call had become so."""
        new = (pod for pod in self.trial.new_pods(self.name) if pod.ready)
        serving = (pod for pod in new if pod.ready[0] <= call.start and call.end < min([pod.deleted, *pod.unready]))
        return max((pod.ready[0] for pod in serving), default=-inf)

    def _may_have_reached(self, pod: PodLife, call: Call) -> bool:
        """Return whether a request on a new connection may have been on a pod after its deletion."""
        return call.start <= pod.deleted + PROPAGATION_S and call.end >= pod.deleted

    def _too_early(self, requests: Requests) -> list[Call]:
        """Return the failures that only a new, Ready pod can have caused."""
        if requests.service != self.name or requests.target is None or not requests.is_stateless:
            return []
        # An address that a resolver has cached, or that no longer exists, is not the new pod's doing.
        reached = _RESPONSES if is_by_name(requests.target) else (*_RESPONSES, Outcome.REFUSED, Outcome.CLOSED)
        failed = [call for call in self.trial.failures(requests) if self._latest_start(call) > -inf]
        begins_when_ready = any(call.start - self._latest_start(call) <= 2 * PROPAGATION_S for call in failed)
        rejected = [call for call in failed if outcome(call) is not Outcome.OK]
        if not begins_when_ready or (rejected and all(map(self._was_rejected_during_start, rejected))):
            return []
        return [
            call
            for call in failed
            if outcome(call) in reached and not any(self._may_have_reached(pod, call) for pod in self._stopped)
            if outcome(call) in (Outcome.STATUS, Outcome.CONTENT)
            or call.start - self._latest_start(call) > PROPAGATION_S
        ]

    def _is_cut(self, requests: Requests, call: Call) -> bool:
        """Return whether a stopping pod explains a failure, and a starting one does not."""
        if outcome(call) is Outcome.OK:  # it was late, as the first requests to a new pod may be
            return False
        is_own = requests.service == self.name
        for pod in self._stopped:
            is_stopping = pod.deleted <= call.end and call.start <= pod.exited
            at_exit = is_stopping and pod.exited - EXIT_REPORT_S <= call.end <= pod.exited + PROPAGATION_S
            if is_own and requests.target is not None and requests.target.reuse:
                if is_stopping:
                    return True
            elif not is_own:
                if at_exit:
                    return True
            elif self._may_have_reached(pod, call) and (
                call.start < pod.deleted or (outcome(call) not in _RESPONSES and pod.has_readiness_probe)
            ):
                return True
        return False


def _mostly(calls: Sequence[Call], fits: Callable[[Call], bool]) -> bool:
    return sum(map(fits, calls)) >= MOST * len(calls)


@dataclass(frozen=True)
class _Caller(_View):
    """A service whose dependency was slow, silent, away or restarted."""

    call: model.Call

    def sightings(self) -> Iterator[Sighting]:
        call = self.call
        yield from self._lasting(call.caller, call.dependency, call.caller)
        yield from self._lasting_callers(call.caller, {each.service for each in self.trial.fault.subjects})
        if self.trial.fault.kind is Stage.AWAY_AT_START:
            yield from self._of_start()
            return
        if self.trial.fault.kind is Stage.RESTARTED:
            return  # only the recovery counts: a stand-in may lose work that the real system would keep
        yield from self._lost_work(call.caller)
        of_pods = list(self._of_pods())
        yield from (replace(each, hold_s=hold_beyond_s(self._onset_s(each.weakness.kind))) for each in of_pods)
        if self.trial.fault.kind is Stage.SILENT:
            yield from self._of_silence(is_explained=bool(of_pods))

    @property
    def _names(self) -> tuple[str, str]:
        return self.call.caller, self.call.dependency

    def _since_injection(self, times: Iterable[float]) -> list[float]:
        return sorted(at - self.trial.injected for at in times if self.trial.injected <= at <= self.trial.ended)

    def _onset_s(self, kind: Kind) -> float:
        pods = self.trial.pods_of(self.call.caller)
        times = (at for pod in pods for at in (pod.unready if kind is Kind.COUPLED_READINESS else pod.restarts))
        return min(self._since_injection(times), default=0.0)

    def _of_pods(self) -> Iterator[Sighting]:
        trial = self.trial
        pods = trial.pods_of(self.call.caller)
        restarted = [pod for pod in pods if self._since_injection(pod.restarts)]
        unready = self._since_injection(at for pod in pods for at in pod.unready)
        if killed := [pod for pod in pods if trial.liveness_kills.get(pod.uid)]:
            evidence = f"the liveness probe killed {len(killed)} of {count(len(pods), 'pod')}"
            yield self._sighting(Kind.COUPLED_LIVENESS, self._names, evidence)
        elif restarted:
            if self.call.dependency != KUBERNETES_API:  # a leader that can't renew its Lease exits by design
                evidence = f"{len(restarted)} of {count(len(pods), 'pod')} exited with code {restarted[0].exit_code}"
                yield self._sighting(Kind.RESTARTS, self._names, evidence)
        elif unready and (requests := served(trial, self.call.caller, trial.injected + unready[0] - 1)):
            evidence = f"{requests.label} succeeded until a pod turned unready, {unready[0]:.0f} s into the fault"
            evidence += f"; then {self._summary(requests)}" if trial.failures(requests) else ""
            yield self._sighting(Kind.COUPLED_READINESS, self._names, evidence, requests, is_faint=False)

    def _of_silence(self, *, is_explained: bool) -> Iterator[Sighting]:
        trial = self.trial
        caller = self.call.caller
        # Without a real request of its own, a hang shows only in the services that wait for it.
        is_visible = any(each.is_real for each in trial.of([caller]))
        witnesses = [caller] if is_visible else sorted(self.application.callers_of(caller))
        until = self._first_trouble(caller) - PROPAGATION_S
        if requests := next(filter(None, (hanging(trial, each, until) for each in witnesses)), None):
            evidence = f"{requests.label} got no response within {HANG_S:g} s"
            yield self._sighting(
                Kind.MISSING_TIMEOUT, self._names, evidence, requests, error=ERRORS[Outcome.TIMEOUT], is_advice=True
            )
        elif requests := _falling_back_late(trial, caller, until):
            evidence = f"{self._summary(requests)}, although their responses were right"
            yield self._sighting(Kind.SLOW_FALLBACK, self._names, evidence, requests)
            return
        if not (self.call.expected or is_explained) and (requests := needing(trial, self.call.caller)):
            yield self._sighting(Kind.HIDDEN_DEPENDENCY, self._names, self._summary(requests), requests, is_advice=True)

    def _of_start(self) -> Iterator[Sighting]:
        trial = self.trial
        new = started_without(trial, self.application, self.call)
        if not (self.call.serves and new and new[0].ready and new[0].ready[0] > trial.lifted):
            return
        pod = new[0]
        crashes = sum(at < pod.ready[0] for at in pod.restarts)
        how = f"exited {count(crashes, 'time')} with code {pod.exit_code}" if crashes else "was not Ready"
        evidence = (
            f"a new pod {how} in {trial.lifted - pod.created:.0f} s, and started once the dependency was back; "
            f"running pods serve {self.call.serves} without it"
        )
        yield self._sighting(Kind.COUPLED_START, self._names, evidence, is_advice=True)


def started_without(trial: Trial, application: Application, call: model.Call) -> list[PodLife]:
    """Return the caller's new pods that were created early enough to show how they start without the dependency."""
    needed_s = SLOW_START * application.services[call.caller].start_s if call.serves else 0.0
    return [pod for pod in trial.new_pods(call.caller) if pod.created + needed_s < trial.lifted]


def has_started(trial: Trial, service: str) -> bool:
    """Return whether a new pod of the service became Ready while the fault was in place."""
    return any(pod.ready and pod.ready[0] <= trial.lifted for pod in trial.new_pods(service))


def served(trial: Trial, service: str, until: float = inf) -> Requests | None:
    """Return a real request to the service that kept succeeding while a fault on its calls was in place."""
    for requests in trial.of([service]):
        sent = requests.started_between(trial.in_place, min(until, trial.lifted))
        if requests.is_real and requests.is_stateless and len(sent) >= MIN_CALLS and all(call.ok for call in sent):
            return requests
    return None


def hanging(trial: Trial, service: str, until: float = inf) -> Requests | None:
    """Return a request to the service that mostly got no response in the fault's first seconds.

    Later calls don't count: they may only have queued behind calls that do time out.
    """
    for requests, sent in _first_calls(trial, service, until):
        if _mostly(sent, lambda call: outcome(call) is Outcome.TIMEOUT):
            return requests
    return None


def _falling_back_late(trial: Trial, service: str, until: float) -> Requests | None:
    """Return a request that was mostly too late in the fault's first seconds, although some responses were right.

    Only the user's own requests count, because the timeout of any other is a guess.
    """
    for requests, sent in _first_calls(trial, service, until):
        if not requests.is_defined:
            continue
        outcomes = Counter(outcome(call) for call in sent if call.error)
        if outcomes[Outcome.OK] and outcomes[Outcome.OK] + outcomes[Outcome.TIMEOUT] >= MOST * len(sent):
            return requests
    return None


def _first_calls(trial: Trial, service: str, until: float) -> Iterator[tuple[Requests, list[Call]]]:
    for requests in trial.of([service]):
        sent = requests.started_between(trial.in_place, min(until, trial.in_place + UNQUEUED_S, trial.lifted - HANG_S))
        if len(sent) >= MIN_CALLS:
            yield requests, sent


def needing(trial: Trial, service: str) -> Requests | None:
    """Return a request to the service, or one of the user's own, that failed while its calls were blocked."""
    for requests in [*trial.of([service]), *(each for each in trial.requests if each.is_users)]:
        sent = requests.started_between(trial.in_place, trial.lifted)
        if trial.failures(requests) and sum(not call.ok for call in sent) >= max(MIN_CALLS, FAILING_SHARE * len(sent)):
            return requests
    return None
