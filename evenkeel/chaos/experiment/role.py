"""The RBAC permissions that the faults declare, as manifests. Shipped as deploy/rbac/disruptor.yaml, and with those of
faults that reach nodes by privileged pods as disruptor-nodes.yaml."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

import jinja2
import msgspec

from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.chaos.context.application import SERVICE, Application, fault_permissions
from evenkeel.chaos.experiment.steps.preparation import NODE_POD_PERMISSIONS, common_permissions
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.safety import blast_radius
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.kube.clusters.cluster import Capability, ClusterError
from evenkeel.kube.clusters.namespace import check_name

NAME = "evenkeel-disruptor"
TEMPLATE = Path(__file__).with_suffix(".yaml.j2")


def api_only_faults() -> list[Fault]:
    """Return the faults that need only the Kubernetes API. The default role covers these."""
    return [fault for fault in catalogue.all_faults().values() if not fault.requirements.capabilities]


def node_faults() -> list[Fault]:
    """Return the API-only faults, and those that need only a privileged pod on a node or its power control."""
    unsupported = {Capability.NODE_CONSOLE, Capability.NODE_DISKS, Capability.LOAD_BALANCER, Capability.MONITORING}
    return [fault for fault in catalogue.all_faults().values() if not fault.requirements.capabilities & unsupported]


def reaches_other_namespaces(fault: Fault) -> bool:
    """Return whether the blast radius of `fault` can include pods outside the application's namespace."""
    return bool(fault.requirements.capabilities) or any(
        permission.namespace != APP_NAMESPACE for permission in fault.requirements.permissions
    )


def manifests(faults: Sequence[Fault], applications: Sequence[Application], options: str = "") -> str:
    """Return the RBAC manifests for `faults`, which target the first of `applications`.

    There is one ClusterRole, and one Role per namespace with the permissions that the ClusterRole lacks. Each resource
    has its own rule, so that no rule grants more than is needed. `options` is shown in the header as the command's
    options.
    """
    nodes = any(fault.requirements.capabilities for fault in faults)
    needed = {*common_permissions(applications), *(NODE_POD_PERMISSIONS if nodes else ())}
    for fault in faults:
        needed.update(fault_permissions(fault.requirements.permissions, applications))
    if any(map(reaches_other_namespaces, faults)):
        needed |= set(blast_radius.PERMISSIONS)
    app = " and ".join(dict.fromkeys(application.namespace for application in applications))
    return _render(needed, faults, app=app, options=options, nodes=nodes)


def namespace_permissions(faults: Sequence[Fault], namespace: str) -> list[Permission]:
    """Return the permissions that these faults need in a run confined to `namespace`, for any application in it."""
    # An application that is named by its Service needs the most.
    common = common_permissions([Application(SERVICE, namespace, "")], confined_to=namespace)
    return [
        *(permission.within(namespace) for fault in faults for permission in fault.requirements.permissions),
        *common,
    ]


def namespace_manifests(faults: Sequence[Fault], namespace: str) -> str:
    """Return a ServiceAccount, a Role and its binding, which the administrator of `namespace` can apply.

    Raises:
        ClusterError: The name is invalid, or a fault can't run within one namespace.
    """
    check_name(namespace)
    for fault in faults:
        if not fault.requirements.namespaced:
            raise ClusterError(f"{fault.id} {NEEDS_CLUSTER}: leave out either the fault or --namespace")
    return _render(set(namespace_permissions(faults, namespace)), faults, confined_to=namespace)


def _render(needed: set[Permission], faults: Sequence[Fault], **values: object) -> str:
    roles: dict[str, dict[tuple[str, str, str], set[str]]] = defaultdict(lambda: defaultdict(set))
    for permission in needed:
        if not permission.namespace or msgspec.structs.replace(permission, namespace="", name="") not in needed:
            roles[permission.namespace][permission.group, permission.resource, permission.name].add(permission.verb)
    template = jinja2.Template(TEMPLATE.read_text(), trim_blocks=True, keep_trailing_newline=True)
    rendered: str = template.render(
        name=NAME,
        **values,
        faults=", ".join(fault.id for fault in faults),
        roles=[(namespace, sorted(rules.items())) for namespace, rules in sorted(roles.items())],
    )
    return rendered
