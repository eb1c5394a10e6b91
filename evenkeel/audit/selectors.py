"""Finds the selectors of a policy that match nothing: most are misspelled, or name something that is gone."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from evenkeel.base.profile import Profile, matches_any_glob, tiers
from evenkeel.base.profile.waivers import Waiver
from evenkeel.base.wording import did_you_mean
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.simulation.builders.custom_resources import with_operands


@dataclass(frozen=True)
class PolicyScope:
    """What the selectors of a policy are compared with.

    `environments` has every environment of the input by name; a cluster is one without a name. The input `is_partial`
    if the policy may describe more than that. `base` is the environment before a change that is under review.
    """

    environments: Mapping[str, Snapshot]
    is_partial: bool = False
    base: Snapshot | None = None


class UnmatchedSelector(NamedTuple):
    """A selector at a line of the policy. One that `is_lenient` would only have lifted a limit."""

    reference: str
    pattern: str
    file: str
    line: int
    message: str
    is_lenient: bool


def unmatched_selectors(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the patterns of tiers and environments that match nothing in any environment."""

    def unmatched(key: str, index: int, pattern: str, message: str, *, is_lenient: bool) -> UnmatchedSelector:
        source = profile.source
        return UnmatchedSelector(
            f"selector {key}", pattern, source.file, source.line(f"{key}.{index}"), message, is_lenient
        )

    has_patterns = any(tier.match for tier in profile.tiers.values())
    names = {name for each in scope.environments.values() for name in _service_names(each)} if has_patterns else set()
    for tier_name, tier in profile.tiers.items():
        for index, pattern in enumerate(tier.match):
            owners = {profile.tier_of([name], [name]) for name in names if tiers.selects(pattern, name)}
            if tier_name not in owners:
                problem = f"only what belongs to the tier {min(owners)}" if owners else "no Service or workload"
                message = f"{pattern!r} matches {problem}{'' if owners else did_you_mean(pattern, names)}"
                is_lenient = not profile.tier(tier_name).has_objective
                yield unmatched(f"tiers.{tier_name}.match", index, pattern, message, is_lenient=is_lenient)
    environments = list(filter(None, scope.environments))
    for key, patterns in (("gate", profile.environments.gate), ("report_only", profile.environments.report_only)):
        for index, pattern in enumerate(patterns if environments else ()):
            if not any(matches_any_glob(name, [pattern]) for name in environments):
                message = f"{pattern!r} matches no environment{did_you_mean(pattern, environments)}"
                yield unmatched(f"environments.{key}", index, pattern, message, is_lenient=key == "report_only")


def selects_an_object(waiver: Waiver, scope: PolicyScope) -> bool:
    """Return whether the waiver's selector matches an object of any environment."""
    snapshots = scope.environments.values()
    groups = (group for each in snapshots for group in (*each.objects.values(), each.other_objects))
    return any(waiver.selector.matches(each.reference, each.labels) for group in groups for each in group)


def _service_names(snapshot: Snapshot) -> Iterator[str]:
    with suppress(Unreadable):
        snapshot = snapshot.derive(with_operands)
        subjects: list[Object | Workload] = [*snapshot.list_objects(Service), *snapshot.derive(all_workloads)]
        yield from ("/".join(each.key) for each in subjects)
