"""Finds the longest outage that the policy allows for each client of an experiment, such as a probe."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf

from msgspec import Struct

from evenkeel.base.profile import Profile
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.history.probe import OBSERVED_ONLY_KINDS, Probe
from evenkeel.model.impact.outage_limit import NO_LIMIT, OutageLimit, ServiceClass, ServiceNames, allowed_outage


class ClientLimits(Struct, frozen=True):
    """All that the limits of an experiment's clients depend on, apart from the policy."""

    fault: str
    stopped: frozenset[str]  # the kinds of probe that the fault stops by design
    services: Mapping[str, Mapping[str, ServiceNames]]
    """For each application under test, such as "Deployment shop/web", its Services by NAMESPACE/NAME."""
    must_survive: bool = False  # a test asserts that the applications survive the fault
    max_outage_s: float | None = None  # the limit that a test asserts, which overrides the policy's
    replicated: frozenset[str] = frozenset()  # the applications that a rollout updates, and that have several pods

    def of_probe(self, policy: Profile, probe: Probe) -> OutageLimit:
        """Return the longest outage allowed for a probe.

        A limit that a test asserts applies only to the applications under test. A probe of anything else, such as the
        API server or another workload, gets the policy's limit, or none if the fault is meant to stop what it calls.
        """
        if probe.kind in OBSERVED_ONLY_KINDS:
            return NO_LIMIT
        if probe.application in self.services:
            return self._of_application(policy, probe.application, probe.service, probe.kind, self.max_outage_s)
        tier = _by_workload(probe.application).classify(policy).tier if probe.application else ""
        return allowed_outage(policy, self.fault, ServiceClass(tier, probe.kind), intended=probe.kind in self.stopped)

    def of_traffic(self, policy: Profile, app: Application) -> OutageLimit:
        override_s = policy.traffic.max_outage_s if self.max_outage_s is None else self.max_outage_s
        return self._of_application(policy, str(app), f"{app.namespace}/{app.service}", "app", override_s)

    def _of_application(
        self, policy: Profile, workload: str, service: str, kind: str, override_s: float | None
    ) -> OutageLimit:
        """Return the limit of a request to `workload` through `service`.

        If `service` is not one of the workload's Services, the request may go through any of them, and gets the
        strictest of their limits.
        """
        by_service = self.services[workload]
        candidates = [by_service[service]] if service in by_service else list(by_service.values())
        limits = (
            allowed_outage(
                policy,
                self.fault,
                names.classify(policy)._replace(kind=kind),
                override_s=override_s,
                must_survive=self.must_survive,
                intended=kind in self.stopped,
                is_replicated=workload in self.replicated,
            )
            for names in candidates or [_by_workload(workload)]
        )
        return min(limits, key=lambda limit: (not limit.is_lossless, inf if limit.seconds is None else limit.seconds))


def _by_workload(workload: str) -> ServiceNames:
    return ServiceNames([], [workload.partition(" ")[2]])
