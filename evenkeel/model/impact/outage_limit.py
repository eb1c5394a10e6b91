"""Decides how long a service may be down, according to the policy.

The matrix, probes, Locust, observations and tests all get their limit from `allowed_outage`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import NamedTuple

from evenkeel.base.profile import Profile, built_in_names, load
from evenkeel.base.result.matrix import LEADER_FAULTS, RELATED_FAULTS, Scenario
lazy from evenkeel.model.impact.columns import SCENARIOS
lazy from evenkeel.model.simulation.model import Backend

API_LOAD_BALANCER_FAULT = "F-20"
LOSSLESS_ROLLOUT = "a rollout of a replicated service may fail no request"


class OutageLimit(NamedTuple):
    """The longest allowed outage in `seconds`, or None if there is no limit.

    `setting` names the policy setting that the limit comes from. It is empty for an entry in `budgets`.
    """

    seconds: float | None
    setting: str = ""
    is_lossless: bool = False  # no request may fail, and `seconds` only limits the gaps of a measurement

    def after_failures(self, failed: int) -> OutageLimit:
        """Return the limit by which to judge a client of which so many requests have failed."""
        return OutageLimit(0.0, LOSSLESS_ROLLOUT) if self.is_lossless and failed else self


NO_LIMIT = OutageLimit(None)


class ServiceClass(NamedTuple):
    """The properties of a service that decide which limits of the policy apply to it."""

    tier: str = ""  # empty: only `budgets` applies
    kind: str = "app"  # its key in `budgets`, such as `api-write`
    system: str = ""  # the product, if its pods elect a leader


class ServiceNames(NamedTuple):
    """The names (NAMESPACE/NAME) by which a policy can refer to a service, and its product if it elects a leader."""

    services: Sequence[str]
    workloads: Sequence[str]
    system: str = ""

    @classmethod
    def of(cls, backend: Backend) -> ServiceNames:
        """Return the names of a service of the model."""
        services = ["/".join(service.key) for service in backend.services]
        workloads = ["/".join(workload.key) for workload in backend.workloads]
        return cls(services, workloads, "" if backend.election is None else backend.election.product.name)

    def classify(self, profile: Profile) -> ServiceClass:
        """Return the class that the policy gives to the service."""
        return ServiceClass(profile.tier_of(self.services, self.workloads), system=self.system)


def allowed_outage(
    profile: Profile,
    event: Scenario | str,
    service: ServiceClass,
    *,
    override_s: float | None = None,
    must_survive: bool = False,
    intended: bool = False,
    is_replicated: bool = False,
) -> OutageLimit:
    """Return the longest outage that a service may have. The first of these rules that applies decides.

    1. `override_s` is the limit.
    2. Unless the service `must_survive`, there is none if the outage is `intended` or its tier exempts the scenario.
    3. The tier's `max_outage` applies in the scenarios of the matrix, and to whatever the service `must_survive`.
    4. The limit is the fault's entry in `budgets`, or else the default. In a rollout of a replicated service, no
       request may fail unless the user has written that entry.

    `event` is a scenario, the id of a fault or of a load test, or empty if the cause is unknown. `is_replicated`
    says that the event hits the service's own pods, and that it has several. For a fault without a scenario, such as a
    user's file, it also says that the event is a rollout.
    """
    if override_s is not None:
        return OutageLimit(override_s, "max_outage_s")
    if intended and not must_survive:
        return NO_LIMIT
    scenario = event if isinstance(event, Scenario) else _scenario_of(event)
    if service.tier:
        tier = profile.tier(service.tier)
        if scenario and not (must_survive or tier.must_survive(scenario)):
            return NO_LIMIT
        if (scenario or must_survive) and tier.max_outage_s is not None:
            return OutageLimit(tier.max_outage_s, f"max_outage of the tier {service.tier}")
    fault, target = _budget_key(profile, event, scenario, service)
    setting = profile.budget_by_default(fault, target) if fault else "recovery_budget_s"
    is_lossless = is_replicated and scenario in (Scenario.ROLLOUT, None) and not _is_set_by_user(profile, fault, target)
    return OutageLimit(profile.budget(fault, target), setting, is_lossless)


def _is_set_by_user(profile: Profile, fault: str, target: str) -> bool:
    """Return whether `budgets` has an entry for the fault and target that is not the built-in profile's."""
    entries, built_in = profile.budgets.get(fault, {}), _built_in_budgets(profile.extends or profile.name, fault)
    key = target if target in entries else "*"
    return key in entries and entries[key] != built_in.get(key)


@cache
def _built_in_budgets(name: str, fault: str) -> Mapping[str, float]:
    return load(name).budgets.get(fault, {}) if name in built_in_names() else {}


def fault_of(scenario: Scenario) -> str:
    """Return the id of the fault whose entry in `budgets` applies to the scenario; empty if there is none."""
    model = SCENARIOS.get(scenario)
    return API_LOAD_BALANCER_FAULT if model is None else model.fault or model.objective_of


def _scenario_of(fault: str) -> Scenario | None:
    """Return the scenario that the fault with this id is a case of, or None if there is none."""
    cases = ((scenario, (model.fault, *RELATED_FAULTS.get(scenario, ()))) for scenario, model in SCENARIOS.items())
    return next((scenario for scenario, faults in cases if fault and fault in faults), None)


def _budget_key(
    profile: Profile, event: Scenario | str, scenario: Scenario | None, service: ServiceClass
) -> tuple[str, str]:
    """Return the fault id and the target under which the policy's `budgets` has the limit.

    A product that elects a leader has entries of its own, under the faults that hit the leader. The entry for a node
    failure also applies to a zone failure and to reclaimed spot nodes. If `event` is a fault and the policy has no such
    entry, the fault's ordinary entry applies, so that recognizing a product never removes a limit of the policy.
    """
    if scenario and service.system:
        fault = LEADER_FAULTS.get(Scenario.NODE if scenario in (Scenario.ZONE, Scenario.SPOT) else scenario)
        # `budget_by_default` is empty if the policy has an entry for this fault and product.
        if fault and (event is scenario or not profile.budget_by_default(fault, service.system)):
            return fault, service.system
    event_fault = fault_of(event) if isinstance(event, Scenario) else event
    return event_fault, service.kind
