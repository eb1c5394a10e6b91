"""ServiceAccounts and RBAC resources."""

from __future__ import annotations

import msgspec

from evenkeel.kube.objects.base import Kind, Model, Object, Reference, default_instance


@Kind("serviceaccounts")
class ServiceAccount(Object):
    """A ServiceAccount resource."""

    automount_service_account_token: bool | None = None


class PolicyRule(Model):
    """A rule of a Role or ClusterRole."""

    verbs: list[str] | None = None
    api_groups: list[str] | None = None
    resources: list[str] | None = None
    resource_names: list[str] | None = None
    non_resource_urls: list[str] | None = msgspec.field(default=None, name="nonResourceURLs")


@Kind("roles", "rbac.authorization.k8s.io")
class Role(Object):
    """A Role resource."""

    rules: list[PolicyRule] | None = None


@Kind("clusterroles", "rbac.authorization.k8s.io", namespaced=False)
class ClusterRole(Object):
    """A ClusterRole resource."""

    rules: list[PolicyRule] | None = None


@Kind("rolebindings", "rbac.authorization.k8s.io")
class RoleBinding(Object):
    """A RoleBinding resource."""

    role_ref: Reference = default_instance(Reference)
    subjects: list[Reference] | None = None


@Kind("clusterrolebindings", "rbac.authorization.k8s.io", namespaced=False)
class ClusterRoleBinding(Object):
    """A ClusterRoleBinding resource."""

    role_ref: Reference = default_instance(Reference)
    subjects: list[Reference] | None = None
