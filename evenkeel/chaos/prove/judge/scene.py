"""A scene is the part of a trial that concerns one service. Invariants, causes and advice each examine a scene."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import Any

from evenkeel.base.result.plan import Invariant, PlannedTest, Stage, Weakness, WeaknessKind
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge.trial import Occurrence, Requests, Trial, outcome
from evenkeel.chaos.prove.plan.durations import PROPAGATION_S
from evenkeel.chaos.prove.plan.model import Application, PlannedFault

FAINT = 10  # fewer failures may be noise that the baseline was too short to show


@dataclass(frozen=True)
class Scene:
    """A `service` that a fault has disturbed directly: its pods were hit, or it had to do without its `dependency`."""

    trial: Trial
    application: Application
    test: PlannedTest
    service: str
    dependency: str

    @classmethod
    def of_call(cls, trial: Trial, application: Application, test: PlannedTest) -> Scene:
        return cls(trial, application, test, test.service, test.dependency)

    @property
    def own_clients(self) -> list[Requests]:
        """The user's journeys and Locust requests that this part of the fault may have disturbed."""
        return own_clients(self.application, self.trial, self.trial.fault.victim_of(self.test))

    def callers(self) -> Iterator[tuple[str, str]]:
        """Yield a pair (caller, service that it calls) for each direct or indirect caller of the scene's service."""
        fault = self.trial.fault
        callers = self.application.callers_of(self.service)
        have_own_scenes = {test.service for test in fault.tests if fault.procedure.is_about_callers}
        for caller in sorted(callers - have_own_scenes - {self.service}):
            called = callers & {call.dependency for call in self.application.calls if call.caller == caller}
            yield caller, self.service if self.service in called else min(called)

    def occurrence(
        self,
        invariant: Invariant | None,
        kind: WeaknessKind,
        evidence: str,
        requests: Requests | None = None,
        blamed: tuple[str, str] | None = None,
        **fields: Any,
    ) -> Occurrence:
        """Without an `invariant`, the occurrence is only advice. `blamed` is the pair (service, dependency)."""
        service, dependency = blamed or (self.service, self.dependency)
        failed = self.trial.failures(requests) if requests else []
        if requests is not None and requests.service not in ("", service):
            evidence = f"through {requests.service}, {evidence}"
        workload = self.application.services[service].culprit
        fault = self.trial.fault
        # A fault that makes a dependency's pod vanish tests each caller separately, so the blamed caller is looked up.
        has_test_per_caller = fault.kind is Stage.GONE
        journeys = journeys_through(self.application, self.trial, self.service)
        occurrence = Occurrence(
            weakness=Weakness(kind, service, dependency, evidence, workload, invariant=invariant),
            test=fault.test_for(self.test.dependency, service) if has_test_per_caller else self.test,
            requests=requests,
            error=usual_error(failed),
            is_advice=invariant is None,
            is_faint=0 < len(failed) < FAINT,
            rivals=self._rivals(requests) if requests else frozenset(),
            journeys=[client.journey for client in journeys],
            bursts=[client.journey for client in journeys if client.name in self.trial.bursts],
        )
        return replace(occurrence, **fields)

    def _rivals(self, requests: Requests) -> frozenset[str]:
        if requests.service:
            return self.rivals(requests.service)
        return suspects(self.application, self.trial.fault, requests) - {self.trial.fault.victim_of(self.test)}

    def rivals(self, service: str) -> frozenset[str]:
        fault = self.trial.fault
        if fault.kind is Stage.BLACKHOLE and service == self.test.service:
            return frozenset()  # the callers in a shared blackhole can't reach each other
        return self.application.suspects(fault, service) - {fault.victim_of(self.test)}

    def loses_several(self, service: str) -> bool:
        fault = self.trial.fault
        if not fault.hits_nodes:
            return False
        origins = self.application.origins(fault, fault.victims[0])
        return len(self.application.needs(service, with_soft=True).intersection(origins)) > 1

    def first_trouble(self, service: str) -> float:
        """Return when a pod of the service first turned unready, restarted or was deleted, since the injection."""
        pods = self.trial.pods_of(service)
        times = (at for pod in pods for at in (*pod.unready, *pod.restarts, pod.deleted))
        return min((at for at in times if at >= self.trial.injected), default=inf)

    def unanswered(self, service: str) -> list[Call]:
        """Return the requests that got no response although all pods were Ready, so that a pod had accepted them."""
        end = self.first_trouble(service) - PROPAGATION_S
        sent = (call for requests in self.trial.of([service]) for call in self.trial.calls(requests))
        return [call for call in sent if call.start <= end and outcome(call) is ProbeOutcome.TIMEOUT]


def scenes(trial: Trial, application: Application) -> Iterator[Scene]:
    """Yield a scene for each service that the trial's fault has disturbed directly.

    If the fault tests how callers cope without a dependency (`is_about_callers`), these are the callers. Otherwise they
    are the services whose pods it hit.
    """
    fault = trial.fault
    for victim in fault.victims:
        if fault.procedure.is_about_callers:
            for test in fault.tests_of(victim):
                yield Scene.of_call(trial, application, test)
        else:
            for service in application.origins(fault, victim):
                yield Scene(trial, application, fault.test_for(victim, service), service, fault.procedure.takes_away)


def suspects(application: Application, fault: PlannedFault, requests: Requests) -> frozenset[str]:
    """If a journey is not known to need any of the victims, all are returned, because it may have an unknown
    dependency.
    """
    if requests.service:
        return application.suspects(fault, requests.service)
    needed = (
        victim for victim in fault.victims if application.may_need(requests.entries, application.origins(fault, victim))
    )
    return frozenset(needed) or frozenset(fault.victims)


def own_clients(application: Application, trial: Trial, victim: str) -> list[Requests]:
    """Return the user's journeys and Locust requests that one victim of the trial's fault may have disturbed.

    The victim must be among the client's `suspects`. A client that is known not to need the victim is included only if
    it was clearly harmed, which suggests an unknown dependency.
    """
    fault = trial.fault
    clients = (requests for requests in trial.requests if requests.is_users)
    return [
        client
        for client in clients
        if victim in suspects(application, fault, client)
        if not client.entries
        or application.may_need(client.entries, application.origins(fault, victim))
        or _is_harmed(trial, client)
    ]


def _is_harmed(trial: Trial, bystander: Requests) -> bool:
    """A single failure does not count, because it is more likely noise than an unknown dependency."""
    has_lost_work = bystander.name in trial.work and trial.work[bystander.name].lost > 0
    return has_lost_work or bystander.is_failing or trial.has_failed_often(bystander)


def journeys_through(application: Application, trial: Trial, service: str) -> list[Requests]:
    return [client for client in trial.requests if client.journey and application.may_need(client.entries, [service])]


def summary(trial: Trial, requests: Requests, failed: Sequence[Call] | None = None) -> str:
    """Return a text such as "3 of 80 requests GET / failed (status 503)". `failed` defaults to all failures."""
    failed = trial.failures(requests) if failed is None else failed
    noun = "calls of" if requests.is_users else "requests"
    return f"{len(failed)} of {len(trial.calls(requests))} {noun} {requests.label} failed ({usual_error(failed)})"


def usual_error(failed: Sequence[Call]) -> str:
    return Counter(call.error for call in failed).most_common(1)[0][0] if failed else ""
