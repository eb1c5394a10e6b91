"""Computes the RBAC permissions of service accounts from all bindings that apply to them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from evenkeel.kube.objects.rbac import ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding
from evenkeel.kube.snapshot.snapshot import Snapshot

Account = tuple[str, str]  # namespace, name
WRITE_VERBS = frozenset({"*", "create", "update", "patch", "delete", "deletecollection"})
HOUSEKEEPING_RESOURCES = frozenset(
    {"leases", "events", "tokenreviews", "subjectaccessreviews", "selfsubjectaccessreviews"}
)
"""Resources that ordinary servers and leader election also write, so they don't indicate a controller."""
CATCH_ALL_GROUPS = frozenset({"system:serviceaccounts", "system:authenticated", "system:unauthenticated"})


class Grant(NamedTuple):
    """A binding and its role. The role is None if it is not in the snapshot, as may happen with manifests."""

    binding: RoleBinding | ClusterRoleBinding
    role: Role | ClusterRole | None


def grants(snapshot: Snapshot) -> dict[Account | str, list[Grant]]:
    """Return the grants by subject. Call it through `Snapshot.derive`.

    A key is `(namespace, name)` for one service account, a namespace for all accounts in it, or "" for all accounts.
    """
    by_subject: dict[Account | str, list[Grant]] = defaultdict(list)
    all_roles: list[Role | ClusterRole] = [*snapshot.list_objects(Role), *snapshot.list_objects(ClusterRole)]
    roles = {(role.kind, role.namespace, role.name): role for role in all_roles}
    bindings: list[RoleBinding | ClusterRoleBinding] = [
        *snapshot.list_objects(RoleBinding),
        *snapshot.list_objects(ClusterRoleBinding),
    ]
    for binding in bindings:
        kind = binding.role_ref.kind
        name = binding.role_ref.name
        grant = Grant(binding, roles.get((kind, binding.namespace if kind == "Role" else "", name)))
        for subject in binding.subjects or ():
            if subject.kind == "ServiceAccount":
                by_subject[subject.namespace or binding.namespace, subject.name].append(grant)
            elif subject.kind == "Group" and subject.name in CATCH_ALL_GROUPS:
                by_subject[""].append(grant)
            elif subject.kind == "Group" and subject.name.startswith("system:serviceaccounts:"):
                by_subject[subject.name.rpartition(":")[2]].append(grant)
    return by_subject


@dataclass
class Permissions:
    """The RBAC rules of a service account. `missing_roles` are bound to it, but are not in the snapshot."""

    rules: list[PolicyRule] = field(default_factory=list)
    missing_roles: list[str] = field(default_factory=list)

    @cached_property
    def is_controller(self) -> bool:
        """Whether the account may both watch and modify objects, as a controller does."""
        watches = any({"*", "watch"}.intersection(rule.verbs or ()) for rule in self.rules)
        return watches and any(
            WRITE_VERBS.intersection(rule.verbs or ()) and set(rule.resources or ()) - HOUSEKEEPING_RESOURCES
            for rule in self.rules
        )

    def allows(self, verbs: Iterable[str], group: str, resource: str) -> bool:
        """Return whether any of the verbs is allowed on the resource, for at least one name or namespace."""
        wanted = {"*", *verbs}
        return any(
            wanted.intersection(rule.verbs or ())
            and {"*", group}.intersection(rule.api_groups or ())
            and {"*", resource}.intersection(rule.resources or ())
            for rule in self.rules
        )


def by_account(snapshot: Snapshot) -> dict[Account | str, Permissions]:
    """Return the permissions by subject, keyed as in `grants`. An account's entry excludes what its groups grant."""
    return {
        account: Permissions(
            [rule for grant in account_grants if grant.role for rule in grant.role.rules or ()],
            [f"{g.binding.role_ref.kind} {g.binding.role_ref.name}" for g in account_grants if g.role is None],
        )
        for account, account_grants in snapshot.derive(grants).items()
    }
