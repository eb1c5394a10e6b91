"""Finds service accounts with unrestricted RBAC permissions."""

from __future__ import annotations

from typing import NamedTuple

from evenkeel.kube.objects.rbac import ClusterRoleBinding, PolicyRule, RoleBinding
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.permissions import WRITE_VERBS, Account, Grant, grants
from evenkeel.kube.snapshot.views.workloads import Workload

CLUSTER_ADMIN_ROLE = "cluster-admin"
BUILT_IN_ROLES = frozenset({"admin", "edit", "view", "extension-apiserver-authentication-reader"})
"""The default roles of Kubernetes without the `system:` prefix that have no wildcards.

Source: Kubernetes documentation, "Using RBAC Authorization".
"""
ESCALATING_API_GROUPS = frozenset(
    {"", "apps", "batch", "extensions", "rbac.authorization.k8s.io", "admissionregistration.k8s.io"}
)
"""The API groups that allow privilege escalation: through pods of any service account, roles or admission webhooks."""


class UnrestrictedBinding(NamedTuple):
    """A role binding that grants everything, or enough to escalate to it.

    `unrestricted_extent` says what it grants, or is empty if its role was not found. `path` and `value` are evidence.
    """

    binding: RoleBinding | ClusterRoleBinding
    path: str
    value: str
    unrestricted_extent: str = "everything"


def unrestricted_extent(rule: PolicyRule) -> str:
    """Describe the wildcard write access that a rule grants, or return "" if it cannot be used to escalate.

    A wildcard within an operator's own API group, or within a metrics API, is acceptable.
    """
    groups = set(rule.api_groups or ())
    if "*" not in (rule.resources or ()) or not WRITE_VERBS.intersection(rule.verbs or ()):
        return ""
    if "*" in groups:
        return "everything"
    group_names = ", ".join(group or "core" for group in sorted(groups & ESCALATING_API_GROUPS))
    return f"everything of API group {group_names}" if group_names else ""


def _check_grant(grant: Grant, live: bool) -> UnrestrictedBinding | None:
    """Return the binding with its evidence if its role is or may be unrestricted, and otherwise None.

    In a `live` cluster, a missing role grants nothing. In manifests, it may be defined elsewhere, with any rules.
    """
    binding, role = grant
    kind = binding.role_ref.kind
    name = binding.role_ref.name
    if kind == "ClusterRole" and name == CLUSTER_ADMIN_ROLE:
        return UnrestrictedBinding(binding, "roleRef.name", CLUSTER_ADMIN_ROLE)
    if role is None:
        is_harmless = live or name in BUILT_IN_ROLES or name.startswith("system:")
        return None if is_harmless else UnrestrictedBinding(binding, "roleRef.name", f"{kind} {name}", "")
    for index, rule in enumerate(role.rules or ()):
        if extent := unrestricted_extent(rule):
            return UnrestrictedBinding(
                binding, f"{role.reference} rules[{index}]", f"{rule.verbs} on {rule.resources}", extent
            )
    return None


def _bindings_by_account(snapshot: Snapshot) -> dict[Account | str, list[UnrestrictedBinding]]:
    bindings = {}
    for account, account_grants in snapshot.derive(grants).items():
        bindings[account] = [binding for grant in account_grants if (binding := _check_grant(grant, snapshot.live))]
    return bindings


def unrestricted_bindings(workload: Workload) -> list[UnrestrictedBinding]:
    """Return the bindings that give the workload's service account unrestricted access to a namespace or the
    cluster.
    """
    by_account = workload.snapshot.derive(_bindings_by_account)
    # A binding can name this account, all accounts of its namespace, or all accounts ("").
    subjects = ((workload.namespace, workload.spec.effective_service_account), workload.namespace, "")
    return [binding for subject in subjects for binding in by_account.get(subject, ())]
