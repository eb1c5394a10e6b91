"""Notices a service that breaks only some time after a fault, while the run has gone on to other services."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from evenkeel.base.result.plan import Invariant, PlannedTest, Weakness, WeaknessKind
from evenkeel.chaos.prove.judge import control_group
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.durations import WATCH_S
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.run.repair import CURE_TIMEOUT_S, Repairer

LAST_WATCH_S = 20.0  # after the last fault, which no other follows


class _Disturbance(NamedTuple):
    test: PlannedTest
    experiment: int
    healthy: float


class LateDamage:
    """Remembers the latest fault that disturbed each service, so that a later failure can be traced to that fault.

    When the fault is repeated, the run watches for as long as the damage took to appear the first time.
    """

    def __init__(self) -> None:
        self._latest: dict[str, _Disturbance] = {}
        self._is_overloaded = False
        self._bystanders: set[str] = set()  # those that began to fail with a fault, and their callers
        self._examined: set[str] = set()  # those that were seen failing since their latest fault

    def note(self, application: Application, trial: Trial, experiment: int) -> None:
        """Remember which services a trial has disturbed."""
        self._is_overloaded = bool(control_group.overload(trial, application))
        suspects = (occurrence.weakness.service for occurrence in control_group.bystanders(trial, application))
        self._bystanders |= {caller for name in suspects for caller in application.callers_of(name)}
        for victim in trial.fault.victims:
            for service in application.affected(trial.fault, victim):
                test = trial.fault.test_for(victim, service)
                self._latest[service] = _Disturbance(test, experiment, trial.healthy)
                self._examined.discard(service)

    def is_unnoticed(self, repairer: Repairer, watched: Collection[str]) -> bool:
        """Return whether a service has begun to fail that is not `watched` by the faults of any lane."""
        failing = (repairer.traffic.failing() - repairer.broken - self._examined).difference(watched)
        return not self._is_overloaded and not failing.isdisjoint(self._latest)

    def occurrences(self, application: Application, repairer: Repairer) -> Iterator[Occurrence]:
        """Repair the services that had recovered and keep failing now, and yield a weakness for each.

        After an overload nothing is done, because healthy services fail too and a restart adds load.
        """
        traffic = repairer.traffic
        disturbed = set(filter(traffic.owns, (*self._latest, *self._bystanders)))
        self._bystanders -= disturbed
        failing = (traffic.failing() - repairer.broken) & disturbed
        if self._is_overloaded or not failing:
            return
        self._examined |= failing
        traffic.wait_until_steady(failing, CURE_TIMEOUT_S)
        requests = {
            client.service: client for client in traffic.requests() if client.service in failing and client.is_failing
        }
        restarted = repairer.restart(application, requests)
        relieved = repairer.just_relieved & requests.keys()
        roots = {name: True for name in sorted(relieved) if application.is_root(name, relieved)}
        for service, has_helped in (roots | restarted).items():
            if service not in self._latest:
                continue  # it has failed as a bystander of the latest fault
            test, experiment, healthy = self._latest[service]
            first = next(call for call in requests[service].history.calls if call.error)
            after_s = max(0.0, first.start - healthy)
            # If that fault hit another service, this one was disturbed as its caller.
            dependency = test.dependency or (test.service if test.service != service else "")
            yield Occurrence(
                weakness=Weakness(
                    WeaknessKind.NO_RECOVERY,
                    service,
                    dependency if has_helped else "",
                    f"{requests[service].label} began to fail ({first.error}) {after_s:.0f} s after the fault was over",
                    application.services[service].culprit,
                    experiments=[experiment],
                    invariant=Invariant.RECOVERY,
                ),
                test=test,
                requests=requests[service],
                lasts=True,
                watch_s=after_s + WATCH_S,
            )
