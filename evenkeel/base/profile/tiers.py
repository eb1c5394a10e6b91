"""Tiers: which scenarios a service must survive, and how long it may be out in them."""

from __future__ import annotations

import glob
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Annotated

from msgspec import Meta

from evenkeel.base.profile.section import Section
from evenkeel.base.result.matrix import STANDARD_TIER, Scenario
from evenkeel.base.timing import durations
from evenkeel.base.wording import did_you_mean

BEST_EFFORT = "best-effort"
SINGLE_POD = "single-pod"
SINGLE_POD_OUTAGE = "15m"

Duration = Annotated[float, Meta(ge=0)] | Annotated[str, Meta(pattern=durations.PATTERN)]
ScenarioLabel = Annotated[str, Meta(extra_json_schema={"enum": [scenario.label for scenario in Scenario]})]


def duration_s(duration: Duration) -> float:
    """Return a duration of the policy in seconds."""
    return durations.parse_duration(duration.strip()) if isinstance(duration, str) else duration


class Tier(Section, frozen=True):
    """A group of services with the same objective. A key that is left out has the value of the tier `standard`.

    Two tiers have their own defaults: `critical` allows no outage, and `best-effort` need not survive anything.
    """

    match: tuple[str, ...] = ()
    """Its Services and workloads, as globs of NAMESPACE/NAME. Where tiers overlap, a name that is written out takes
    precedence over a pattern, and then the stricter tier."""
    max_outage: Duration | None = None
    """The longest time in which requests may fail, such as 500ms or 1m30s, whatever the cause. Without it the limit
    is `recovery_budget_s`, and what no manifest can change does not count."""
    survive: tuple[ScenarioLabel, ...] | None = None
    """The scenarios in which the limit applies. The default is all of them, except `zone` for manifests, which do not
    show whether there are zones."""

    def __post_init__(self) -> None:
        labels = [scenario.label for scenario in Scenario]
        for label in self.survive or ():
            if label not in labels:
                raise ValueError(f"unknown scenario {label!r} in survive{did_you_mean(label, labels)}")

    @property
    def max_outage_s(self) -> float | None:
        """`max_outage` in seconds, or None if the user has not declared it."""
        return None if self.max_outage is None else duration_s(self.max_outage)

    @property
    def has_objective(self) -> bool:
        """Whether its services must survive any scenario."""
        return self.survive is None or bool(self.survive)

    def must_survive(self, scenario: Scenario) -> bool:
        """Return whether the limit applies in `scenario`."""
        return self.survive is None or scenario.label in self.survive

    def with_defaults(self, defaults: Tier) -> Tier:
        """Return the tier with the objective of `defaults` wherever it has none of its own."""
        return Tier(
            match=self.match,
            max_outage=defaults.max_outage if self.max_outage is None else self.max_outage,
            survive=defaults.survive if self.survive is None else self.survive,
        )


_BUILT_IN = {"critical": Tier(max_outage=0), BEST_EFFORT: Tier(survive=())}
BUILT_IN_NAMES = (STANDARD_TIER, *_BUILT_IN)
_EMPTY_PROPOSALS = {BEST_EFFORT: Tier(), SINGLE_POD: Tier(max_outage=SINGLE_POD_OUTAGE)}
"""The tiers that `init` writes without members, for the user to fill. They only relax limits."""


def resolve(tiers: Mapping[str, Tier], name: str) -> Tier:
    """Return the tier `name` with all its defaults filled in."""
    own = tiers.get(name, Tier()).with_defaults(_BUILT_IN.get(name, Tier()))
    return own.with_defaults(tiers.get(STANDARD_TIER, Tier()))


def why_without_effect(tiers: Mapping[str, Tier], name: str) -> str:
    """Return why the tier `name` limits nothing, whatever the input has, or an empty string."""
    own = tiers[name].with_defaults(_BUILT_IN.get(name, Tier()))
    if name != STANDARD_TIER and not own.match:
        return "" if _EMPTY_PROPOSALS.get(name) == tiers[name] else "matches nothing; list its services under `match`"
    heirs = [key for key, tier in tiers.items() if name == STANDARD_TIER and tier.match and tier.max_outage is None]
    if own.max_outage is not None and not any(resolve(tiers, key).has_objective for key in (name, *heirs)):
        return "has a max_outage, but no scenario in which it applies; list some under `survive`"
    return ""


def selects(pattern: str, name: str) -> bool:
    """Return whether a glob matches NAMESPACE/NAME. `default/` may be left out, as it is in many manifests."""
    return fnmatchcase(name, pattern) or fnmatchcase(name, f"default/{pattern}")


def _matching(tiers: Mapping[str, Tier], name: str) -> list[str]:
    matches = [(key, pattern) for key, tier in tiers.items() for pattern in tier.match if selects(pattern, name)]
    return [key for key, pattern in matches if not glob.has_magic(pattern)] or [key for key, _ in matches]


def tier_of(tiers: Mapping[str, Tier], services: Sequence[str], workloads: Sequence[str], default_s: float) -> str:
    """Return the tier of the pods behind `services` that belong to `workloads`, both as NAMESPACE/NAME.

    The strictest tier that matches any of the names applies. `standard` is a candidate too, unless every Service or
    every workload matches some tier. Otherwise a pattern for a canary or a debugging port could lift the limit of the
    whole service. `default_s` is the limit of a tier without `max_outage`.
    """
    if not any(tier.match for tier in tiers.values()):
        return STANDARD_TIER
    of_services = [_matching(tiers, name) for name in services]
    of_workloads = [_matching(tiers, name) for name in workloads]
    candidates = [tier for matching in (*of_services, *of_workloads) for tier in matching]
    all_services_match = bool(of_services) and all(of_services)
    all_workloads_match = bool(of_workloads) and all(of_workloads)
    if not (all_services_match or all_workloads_match):
        candidates.append(STANDARD_TIER)

    def leniency(name: str) -> tuple[bool, float, int]:
        tier = resolve(tiers, name)
        limit_s = default_s if tier.max_outage_s is None else tier.max_outage_s
        return not tier.has_objective, limit_s, -sum(map(tier.must_survive, Scenario))

    return min(candidates, key=leniency)
