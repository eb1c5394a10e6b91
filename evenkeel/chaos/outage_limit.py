"""How long an application may be out during a fault."""

from __future__ import annotations

from typing import NamedTuple

from evenkeel.base.profile import Profile


class OutageLimit(NamedTuple):
    """A limit in seconds, or None for no limit, and the setting that it comes from unless that is `budgets`."""

    seconds: float | None
    setting: str


def application_limit(profile: Profile, fault: str, workload: str, service: str = "") -> OutageLimit:
    """Return the limit of a workload, such as "Deployment shop/web", that is probed through the Service NAMESPACE/NAME.

    A fault that tests a scenario of the failure matrix has the limit of the workload's tier, as the cell does.
    """
    default = OutageLimit(profile.budget(fault, "app"), profile.budget_by_default(fault, "app"))
    if not profile.tiers:
        return default
    from evenkeel.model.impact.columns import SCENARIOS  # imported late: the simulator loads slowly

    name = profile.tier_of([service] if service else [], [workload.rpartition(" ")[2]])
    tier = profile.tier(name)
    scenario = next((scenario for scenario, model in SCENARIOS.items() if model.fault == fault), None)
    if scenario is not None and not tier.must_survive(scenario):
        return OutageLimit(None, "")
    if scenario is not None and tier.max_outage_s is not None:
        return OutageLimit(tier.max_outage_s, f"max_outage of the tier {name}")
    return default
