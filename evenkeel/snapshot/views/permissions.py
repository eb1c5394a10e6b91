"""What service accounts may do, by all bindings that name them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from evenkeel.kube.objects.rbac import ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding
from evenkeel.snapshot.snapshot import Snapshot

Account = tuple[str, str]  # namespace, name
WRITES = frozenset({"*", "create", "update", "patch", "delete", "deletecollection"})
UPKEEP = frozenset({"leases", "events", "tokenreviews", "subjectaccessreviews", "selfsubjectaccessreviews"})
"""Written by what only serves, or to be elected: no sign of a controller."""
EVERYONE = frozenset({"system:serviceaccounts", "system:authenticated", "system:unauthenticated"})


class Grant(NamedTuple):
    """A binding and its role; None if that was not read, as manifests may lack it."""

    binding: RoleBinding | ClusterRoleBinding
    role: Role | ClusterRole | None


def grants(snapshot: Snapshot) -> dict[Account | str, list[Grant]]:
    """By service account; by namespace for all of its accounts, under "" for all. For `Snapshot.derive`."""
    found: dict[Account | str, list[Grant]] = defaultdict(list)
    every: list[Role | ClusterRole] = [*snapshot.of(Role), *snapshot.of(ClusterRole)]
    roles = {(each.kind, each.namespace, each.name): each for each in every}
    bindings: list[RoleBinding | ClusterRoleBinding] = [*snapshot.of(RoleBinding), *snapshot.of(ClusterRoleBinding)]
    for binding in bindings:
        kind, name = binding.role_ref.kind, binding.role_ref.name
        grant = Grant(binding, roles.get((kind, binding.namespace if kind == "Role" else "", name)))
        for subject in binding.subjects or ():
            if subject.kind == "ServiceAccount":
                found[subject.namespace or binding.namespace, subject.name].append(grant)
            elif subject.kind == "Group" and subject.name in EVERYONE:
                found[""].append(grant)
            elif subject.kind == "Group" and subject.name.startswith("system:serviceaccounts:"):
                found[subject.name.rpartition(":")[2]].append(grant)
    return found


@dataclass
class Permissions:
    """What an account may do. `unseen`: roles bound to it that were not read."""

    rules: list[PolicyRule] = field(default_factory=list)
    unseen: list[str] = field(default_factory=list)

    @cached_property
    def controls(self) -> bool:
        """Whether it may watch objects and change some: what a controller does."""
        watches = any({"*", "watch"}.intersection(rule.verbs or ()) for rule in self.rules)
        return watches and any(
            WRITES.intersection(rule.verbs or ()) and set(rule.resources or ()) - UPKEEP for rule in self.rules
        )

    def allows(self, verbs: Iterable[str], group: str, resource: str) -> bool:
        """Whether one of the verbs is allowed on a resource, of some name or in some namespace at least."""
        wanted = {"*", *verbs}
        return any(
            wanted.intersection(rule.verbs or ())
            and {"*", group}.intersection(rule.api_groups or ())
            and {"*", resource}.intersection(rule.resources or ())
            for rule in self.rules
        )


def by_account(snapshot: Snapshot) -> dict[Account | str, Permissions]:
    """For `Snapshot.derive`. What all accounts may do is left out."""
    return {
        account: Permissions(
            [rule for grant in given if grant.role for rule in grant.role.rules or ()],
            [f"{g.binding.role_ref.kind} {g.binding.role_ref.name}" for g in given if g.role is None],
        )
        for account, given in snapshot.derive(grants).items()
    }
