"""Finds the selectors in a policy that match nothing, usually because of a typo or a removed object.

An unmatched selector `is_lenient` if its loss makes no limit milder, so a change under review does not fail for it. It
`is_conclusive` if it fails the audit even when the input is only a part of what the policy describes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from evenkeel.base.profile import Profile, matches_any_glob, tiers
from evenkeel.base.profile.fields import Scope
from evenkeel.base.profile.tiers import Tier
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
    """A selector that matches nothing, with its line in the policy."""

    reference: str
    pattern: str
    file: str
    line: int
    message: str
    is_lenient: bool = False
    is_conclusive: bool = False


def unmatched_selectors(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the selectors of services and namespaces that match nothing in any environment."""
    has_tiers = any(tier.match for tier in profile.tiers.values())
    if profile.probes or profile.behavior or profile.application.critical or has_tiers:
        names = {name for snapshot in scope.environments.values() for name in _service_names(snapshot)}
        yield from _of_tiers(profile, names)
        yield from _of_services(profile, names)
    yield from _of_scope(profile, scope)


def _unmatched(profile: Profile, key: str, entry: int | str, pattern: str, message: str) -> UnmatchedSelector:
    source = profile.source
    return UnmatchedSelector(f"selector {key}", pattern, source.file, source.line(f"{key}.{entry}"), message)


def _without_match(
    profile: Profile, key: str, patterns: Sequence[str], names: Collection[str], noun: str
) -> Iterator[UnmatchedSelector]:
    for index, pattern in enumerate(patterns if names else ()):
        if not any(matches_any_glob(name, [pattern]) for name in names):
            yield _unmatched(
                profile, key, index, pattern, f"{pattern!r} matches no {noun}{did_you_mean(pattern, names)}"
            )


def _of_tiers(profile: Profile, names: Collection[str]) -> Iterator[UnmatchedSelector]:
    """Yield each custom tier that sets no objective, and each pattern that brings none of `names` into its tier.

    Such a pattern matches nothing, or only names for which another tier takes precedence.
    """
    for tier_name, tier in profile.tiers.items():
        if tier.match and tier == Tier(match=tier.match) and tier_name not in tiers.BUILT_IN_NAMES:
            hint = did_you_mean(tier_name, tiers.BUILT_IN_NAMES)
            message = f"the tier {tier_name!r} has neither max_outage nor survive, so it changes nothing{hint}"
            yield _unmatched(profile, "tiers", tier_name, tier_name, message)._replace(is_conclusive=True)
            continue
        for index, pattern in enumerate(tier.match):
            winning_tiers = {profile.tier_of([name], [name]) for name in names if tiers.selects(pattern, name)}
            if tier_name not in winning_tiers:
                problem = (
                    f"only what belongs to the tier {min(winning_tiers)}" if winning_tiers else "no Service or workload"
                )
                message = f"{pattern!r} matches {problem}{'' if winning_tiers else did_you_mean(pattern, names)}"
                selector = _unmatched(profile, f"tiers.{tier_name}.match", index, pattern, message)
                yield selector._replace(is_lenient=not profile.tier(tier_name).has_objective)


def _of_services(profile: Profile, names: Collection[str]) -> Iterator[UnmatchedSelector]:
    yield from _without_match(profile, "application.critical", profile.application.critical, names, "workload")
    for pattern in profile.behavior:
        if not any(tiers.selects(pattern, name) for name in names):
            message = f"{pattern!r} matches no Service or workload{did_you_mean(pattern, names)}"
            yield _unmatched(profile, "behavior", pattern, pattern, message)._replace(is_lenient=True)
    for service in profile.probes:
        if service not in names:
            message = f"there is no Service {service}{did_you_mean(service, names)}"
            yield _unmatched(profile, "probes", service, service, message)._replace(is_lenient=True)


def _of_scope(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the patterns of `scope.include` that match no namespace with a Service or a workload.

    They are conclusive if the input has a namespace that `scope` does not mention, because a typo may be leaving it
    unchecked.
    """
    include = profile.scope.include
    if include == Scope().include:
        return
    namespaces = {
        name.partition("/")[0] for snapshot in scope.environments.values() for name in _service_names(snapshot)
    }
    declared = (*include, *(profile.scope.exclude or ()), *profile.scope.system)
    has_unmentioned_namespace = not all(matches_any_glob(name, declared) for name in namespaces)
    for selector in _without_match(profile, "scope.include", include, namespaces, "namespace with a workload"):
        yield selector._replace(is_conclusive=has_unmentioned_namespace)


def selects_an_object(waiver: Waiver, scope: PolicyScope) -> bool:
    """Return whether the waiver's selector matches an object of any environment."""
    snapshots = scope.environments.values()
    groups = (group for snapshot in snapshots for group in (*snapshot.objects.values(), snapshot.other_objects))
    return any(waiver.selector.matches(obj.reference, obj.labels) for group in groups for obj in group)


def _service_names(snapshot: Snapshot) -> Iterator[str]:
    with suppress(Unreadable):
        snapshot = snapshot.derive(with_operands)
        subjects: list[Object | Workload] = [*snapshot.list_objects(Service), *snapshot.derive(all_workloads)]
        yield from ("/".join(subject.key) for subject in subjects)
