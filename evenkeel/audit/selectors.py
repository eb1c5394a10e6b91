"""Finds the selectors in a policy that match nothing, usually because of a typo or a removed object.

An unmatched selector `is_lenient` if its loss makes no limit milder, so a change under review does not fail for it. It
`is_conclusive`, and thus an error, unless it may be meant for something that the run has not seen.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple, Self

from evenkeel.base.profile import Profile, ProfileError, matches_any_glob, tiers
from evenkeel.base.profile.fields import Scope
from evenkeel.base.profile.tiers import Tier
from evenkeel.base.profile.waivers import Waiver
from evenkeel.base.wording import did_you_mean, join_truncated, one_line
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.unread import POD_SOURCES, UnreadPart, could_hold
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
lazy from evenkeel.model.dependencies import declarations
lazy from evenkeel.model.dependencies.inventory import inventory_of
lazy from evenkeel.model.simulation.builders.custom_resources import with_operands
lazy from evenkeel.model.simulation.builders.inferred_workloads import with_inferred_workloads
lazy from evenkeel.model.simulation.builders.model import build_model
lazy from evenkeel.model.simulation.upgrades import pools

ATTESTED_CONTROLS = ("SYS-15", "SYS-32", "SYS-35", "SYS-36")
"""The built-in controls that read the policy's `statements`."""


@dataclass(frozen=True)
class PolicyScope:
    """What the selectors of a policy are compared with.

    `environments` has every environment of the input by name; a cluster is one without a name. The input `is_partial`
    if the policy may describe more than that, but it still has all that belongs in the `whole_namespaces`. `base` is
    the environment before a change that is under review.
    """

    environments: Mapping[str, Snapshot]
    is_partial: bool = False
    base: Snapshot | None = None
    whole_namespaces: Collection[str] = ()

    @classmethod
    def of(cls, profile: Profile, environments: Mapping[str, Snapshot], base: Snapshot | None = None) -> Self:
        """Return the scope of these snapshots. An undeclared one, such as a cluster, may be any declared one."""
        snapshots = environments.values()
        unseen = [declared for name, declared in profile.environments.items() if name not in environments]
        stand_ins = len(environments.keys() - profile.environments.keys())
        unread: list[UnreadPart] = [gap for snapshot in snapshots for gap in snapshot.gaps]
        unread += [problem for snapshot in snapshots for problem in snapshot.problems]
        kinds = ["Service", *(by_model(model).name for model in POD_SOURCES)]
        names = [snapshot.derive(_service_names) for snapshot in snapshots]
        namespaces = {name.partition("/")[0] for own in names for name in own or ()}
        confined = {snapshot.namespace for snapshot in snapshots} - {""}
        whole = {
            namespace
            for namespace in (namespaces & confined if confined else namespaces)
            if sum(declared.has_namespace(namespace) for declared in unseen) <= stand_ins
            and not any(could_hold(part, kinds, [namespace]) for part in unread)
        }
        is_unread = None in names or any(could_hold(part, kinds) for part in unread)
        return cls(environments, is_unread or bool(confined) or len(unseen) > stand_ins, base, whole)

    @cached_property
    def service_names(self) -> set[str]:
        """The NAMESPACE/NAME of all Services and workloads."""
        return {name for snapshot in self.environments.values() for name in snapshot.derive(_service_names) or ()}

    def has_all_of(self, pattern: str) -> bool:
        """Return whether the input has everything that a glob of [KIND ]NAMESPACE/NAME may be meant for."""
        return not self.is_partial or _namespace(pattern) in self.whole_namespaces


class UnmatchedSelector(NamedTuple):
    """A selector that matches nothing, with its line in the policy."""

    reference: str
    pattern: str
    file: str
    line: int
    message: str
    is_lenient: bool = False
    is_conclusive: bool = False


def has_selectors(profile: Profile) -> bool:
    """Return whether the policy names Services or workloads."""
    patterns = [tier.match for tier in profile.tiers.values()] + list(_service_globs(profile).values())
    return any(patterns) or bool(profile.probes or profile.behavior or profile.dependencies)


def unmatched_selectors(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the selectors of objects, namespaces and node pools that match nothing in any environment."""
    found = [*_of_other_objects(profile, scope)]
    if has_selectors(profile):
        found += [*_of_tiers(profile, scope.service_names), *_of_services(profile, scope.service_names)]
        yield from _of_dependencies(profile, scope)
    for selector in found:
        yield selector._replace(is_conclusive=selector.is_conclusive or scope.has_all_of(selector.pattern))
    yield from _of_scope(profile, scope)
    yield from _of_exclusions(profile, scope)
    yield from _of_node_pools(profile, scope)


def require_matches(profile: Profile, cluster: Snapshot, namespaces: Collection[str] = ()) -> None:
    """Raise `ProfileError` if a selector matches nothing in a cluster, or only one that is about these `namespaces`."""
    errors = [
        f"{selector.file}:{selector.line}: {selector.message}"
        for selector in unmatched_selectors(profile, PolicyScope.of(profile, {"": cluster}))
        if selector.is_conclusive and (not namespaces or _namespace(selector.pattern) in namespaces)
    ]
    if errors:
        advice = "Correct or remove it; if it is for another cluster, declare the `environments`"
        raise ProfileError(one_line(f"{join_truncated(errors, between='; ')}. {advice}"))


def check_statements(profile: Profile, own_controls: Collection[str]) -> None:
    """Raise `ProfileError` for a statement that neither a built-in control nor one of the user's own can read."""
    known = [*ATTESTED_CONTROLS, *own_controls]
    for control in (control for control in profile.statements if control not in known):
        place = profile.source.place(f"statements.{control}")
        raise ProfileError(one_line(f"{place}: no control reads a statement {control!r}{did_you_mean(control, known)}"))


def _namespace(pattern: str) -> str:
    namespace, slash, _ = pattern.rpartition(" ")[2].partition("/")
    return namespace if slash else "default"


def _unmatched(profile: Profile, key: str, entry: int | str, pattern: str, message: str) -> UnmatchedSelector:
    source = profile.source
    return UnmatchedSelector(f"selector {key}", pattern, source.file, source.line(f"{key}.{entry}"), message)


def _without_match(
    profile: Profile, key: str, patterns: Sequence[str], names: Collection[str], noun: str
) -> Iterator[UnmatchedSelector]:
    for index, pattern in enumerate(patterns):
        if not any(matches_any_glob(name, [pattern]) for name in names):
            message = f"{pattern!r} matches no {noun}{did_you_mean(pattern, names) if names else ''}"
            yield _unmatched(profile, key, index, pattern, message)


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


def _service_globs(profile: Profile) -> dict[str, Sequence[str]]:
    return {
        "application.critical": profile.application.critical,
        "accept_untested": [entry.partition(" ")[0] for entry in profile.accept_untested],
        "disruption.accept_outage": profile.disruption.accept_outage,
        "disruption.disposable_data": profile.disruption.disposable_data,
        "access.entries": profile.access.entries,
        "access.gateways": profile.access.gateways,
    }


def _of_services(profile: Profile, names: Collection[str]) -> Iterator[UnmatchedSelector]:
    for key, patterns in _service_globs(profile).items() if names else ():
        for selector in _without_match(profile, key, patterns, names, "Service or workload"):
            yield selector._replace(is_lenient=key != "application.critical")
    for pattern in profile.behavior:
        if not any(tiers.selects(pattern, name) for name in names):
            message = f"{pattern!r} matches no Service or workload{did_you_mean(pattern, names)}"
            yield _unmatched(profile, "behavior", pattern, pattern, message)._replace(is_lenient=True)
    for service in profile.probes:
        if service not in names:
            message = f"there is no Service {service}{did_you_mean(service, names)}"
            yield _unmatched(profile, "probes", service, service, message)._replace(is_lenient=True)


def _of_dependencies(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the callers and dependencies that do not exist.

    A dependency in a namespace that the input lacks may be another team's. If it is `hard`, its caller is unknown.
    """
    inventories = [_with_all_workloads(snapshot).derive(inventory_of) for snapshot in scope.environments.values()]

    def missing(key: str, name: str, strength: str = "hard") -> Iterator[UnmatchedSelector]:
        if not any(declarations.resolve(inventory, name, strength) for inventory in inventories):
            hint = did_you_mean(name.rpartition(" ")[2], scope.service_names)
            yield _unmatched(profile, key, name, name, f"there is no Service or workload {name}{hint}")

    for caller, strengths in profile.dependencies.items():
        is_lenient = "hard" not in strengths.values()
        for selector in missing("dependencies", caller):
            yield selector._replace(is_lenient=is_lenient, is_conclusive=scope.has_all_of(caller))
        for name, strength in strengths.items():
            for selector in missing(f"dependencies.{caller}", name, strength):
                yield selector._replace(is_lenient=True, is_conclusive=_namespace(name) in scope.whole_namespaces)


def _of_other_objects(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    snapshots = scope.environments.values()
    unread = {by_model(model).name for snapshot in snapshots for model in snapshot.unreadable}
    for key, patterns, kinds in (
        ("serverless.scale_to_zero", profile.serverless.scale_to_zero, ("Service",)),
        ("lifecycle.approvals", profile.lifecycle.approvals, ("Application", "ApplicationSet")),
        ("lifecycle.hot_reload", profile.lifecycle.hot_reload, ("ConfigMap",)),
    ):
        if patterns and unread.isdisjoint(kinds):
            names = {"/".join(obj.key) for obj in _objects(scope) if obj.kind in kinds}
            for selector in _without_match(profile, key, patterns, names, kinds[0]):
                yield selector._replace(is_lenient=key == "serverless.scale_to_zero")


def _of_scope(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the patterns of `scope.include` that match no namespace with a Service or a workload.

    Even in a partial input they are conclusive if it has a namespace that `scope` does not mention, because a typo may
    be leaving that unchecked.
    """
    include = profile.scope.include
    if include == Scope().include or not scope.service_names:
        return
    namespaces = {name.partition("/")[0] for name in scope.service_names}
    declared = (*include, *(profile.scope.exclude or ()), *profile.scope.system)
    has_unmentioned_namespace = not all(matches_any_glob(name, declared) for name in namespaces)
    for selector in _without_match(profile, "scope.include", include, namespaces, "namespace with a workload"):
        yield selector._replace(is_conclusive=has_unmentioned_namespace or not scope.is_partial)


def _of_exclusions(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the patterns of `scope.exclude` that match no namespace of a cluster. Manifests may lack any."""
    if scope.is_partial or not all(snapshot.live for snapshot in scope.environments.values()):
        return
    names = {obj.name if obj.kind == "Namespace" else obj.namespace for obj in _objects(scope)} - {""}
    patterns = profile.scope.exclude or ()
    for selector in _without_match(profile, "scope.exclude", patterns, {*names, *profile.scope.system}, "namespace"):
        yield selector._replace(is_lenient=True, is_conclusive=True)


def _of_node_pools(profile: Profile, scope: PolicyScope) -> Iterator[UnmatchedSelector]:
    """Yield the entries of `node_pools` that have no effect on a cluster.

    A pool may be scaled to zero, so an absent one is conclusive only if the cluster has a pool without an entry.
    """
    if not profile.node_pools or scope.is_partial or len(scope.environments) > 1:
        return
    with suppress(Unreadable):
        for snapshot in (snapshot for snapshot in scope.environments.values() if snapshot.live):
            cluster = build_model(snapshot, profile).cluster
            present = pools.providers_by_pool(cluster).keys()
            for name, message in pools.unused_settings(cluster):
                is_conclusive = name in present or not present <= profile.node_pools.keys()
                yield _unmatched(profile, "node_pools", name, name, message)._replace(is_conclusive=is_conclusive)


def selects_an_object(waiver: Waiver, scope: PolicyScope) -> bool:
    """Return whether the waiver's selector matches an object of any environment."""
    return any(waiver.selector.matches(obj.reference, obj.labels) for obj in _objects(scope))


def _objects(scope: PolicyScope) -> Iterator[Object]:
    for snapshot in scope.environments.values():
        yield from (obj for group in (*snapshot.objects.values(), snapshot.other_objects) for obj in group)


def _with_all_workloads(snapshot: Snapshot) -> Snapshot:
    with suppress(Unreadable):
        return snapshot.derive(with_operands).derive(with_inferred_workloads)
    return snapshot


def _service_names(snapshot: Snapshot) -> set[str] | None:
    """Return the NAMESPACE/NAME of the Services, workloads and pods' owners, or None if they can't be read."""
    snapshot = _with_all_workloads(snapshot)
    with suppress(Unreadable):
        subjects: list[Object | Workload] = [*snapshot.list_objects(Service), *snapshot.derive(all_workloads)]
        pods = [found.object for found in snapshot.derive(inventory_of).components if found.object.kind == "Pod"]
        owners = {f"{pod.namespace}/{(pod.controller or pod).name}" for pod in pods}
        return owners | {"/".join(subject.key) for subject in subjects}
    return None
