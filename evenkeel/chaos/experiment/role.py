"""Generates RBAC manifests from the permissions that the faults declare.

Two outputs are shipped in deploy/rbac: disruptor.yaml, and disruptor-nodes.yaml, which also covers the faults that
reach nodes through privileged pods.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

import jinja2
import msgspec

from evenkeel.chaos.clients.probes import probe_pod
from evenkeel.chaos.context.application import (
    DAEMON_SET,
    DEPLOYMENT,
    SERVICE,
    STATEFUL_SET,
    Application,
    fault_permissions,
)
from evenkeel.chaos.experiment.permissions import CONTROL_PLANE_PERMISSIONS, NODE_POD_PERMISSIONS, common
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.new_pods import evidence
from evenkeel.chaos.safety import blast_radius, portable, run_namespace, staged_updates
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, allow
from evenkeel.kube.clusters.cluster import Capability
from evenkeel.kube.clusters.namespace import check_name
from evenkeel.kube.snapshot import role as auditor

NAME = "evenkeel-disruptor"
TEMPLATE = Path(__file__).with_suffix(".yaml.j2")
PLAN_PERMISSIONS = (
    *allow("watch", "pods", "", APP_NAMESPACE),
    *allow("list", "events", "", APP_NAMESPACE),  # they say why a container restarted
    *allow("get patch", "services", "", APP_NAMESPACE),  # to start a caller without its dependency
    *allow("list", "leases", "coordination.k8s.io", APP_NAMESPACE),  # to kill a leader, and not a standby
    *allow("list", "roles", "rbac.authorization.k8s.io", APP_NAMESPACE),  # the role `view` lacks these two
    *allow("list", "rolebindings", "rbac.authorization.k8s.io", APP_NAMESPACE),
)
"""The permissions that `prove -n` needs in addition to those of its faults."""

type Subjects = Sequence[tuple[str, str]]  # the kind and name of each, bound beside the role's ServiceAccount


def api_only_faults() -> list[Fault]:
    return [fault for fault in catalogue.all_faults().values() if not fault.requirements.capabilities]


def node_faults() -> list[Fault]:
    unsupported = {Capability.NODE_CONSOLE, Capability.NODE_DISKS, Capability.LOAD_BALANCER, Capability.MONITORING}
    return [fault for fault in catalogue.all_faults().values() if not fault.requirements.capabilities & unsupported]


def reaches_other_namespaces(fault: Fault) -> bool:
    """Return whether the blast radius of `fault` can include pods outside the application's namespace."""
    return bool(fault.requirements.capabilities) or any(
        permission.namespace != APP_NAMESPACE for permission in fault.requirements.permissions
    )


def manifests(
    faults: Sequence[Fault],
    applications: Sequence[Application],
    options: str = "",
    *,
    managed: bool = False,
    subjects: Subjects = (),
) -> str:
    """Return the RBAC manifests for `faults` on the first of `applications`. `options` is shown in their header.

    Each resource has its own rule, so that no rule grants more than is needed. A `managed` cluster gets no
    rights on its control plane.
    """
    app = " and ".join(dict.fromkeys(application.namespace for application in applications))
    return _render(
        _cluster_permissions(faults, applications, managed), faults, app=app, options=options, subjects=subjects
    )


def _cluster_permissions(
    faults: Sequence[Fault], applications: Sequence[Application], managed: bool
) -> set[Permission]:
    needed = {*common(applications), *probe_pod.SECRET_PERMISSIONS}
    for fault in faults:
        of_fault = fault_permissions(fault.requirements.permissions, applications)
        needed.update(of_fault, portable.permissions(of_fault))
        needed.update(NODE_POD_PERMISSIONS if fault.requirements.capabilities else ())
        needed.update(for_new_pods(fault, applications))
        if reaches_other_namespaces(fault):
            needed.update(blast_radius.PERMISSIONS, staged_updates.PERMISSIONS)
    return needed.difference(CONTROL_PLANE_PERMISSIONS if managed else ())


def for_new_pods(fault: Fault, applications: Sequence[Application]) -> set[Permission]:
    """Return the permissions to try new pods in each namespace in which the fault may end pods."""
    ending = (("delete", "pods"), ("create", "pods/eviction"))
    declared = fault_permissions(fault.requirements.permissions, applications)
    namespaces = {right.namespace for right in declared if (right.verb, right.resource) in ending}
    namespaces = (namespaces - {run_namespace.NAMESPACE}) | {app.namespace for app in applications}
    if fault.requirements.capabilities and not fault.hits_only_pods:
        namespaces.add("")
    return {right.within(namespace) for right in evidence.PERMISSIONS for namespace in namespaces}


def namespace_manifests(
    faults: Sequence[Fault],
    namespace: str,
    custom: Sequence[Application] = (),
    *,
    managed: bool = False,
    subjects: Subjects = (),
) -> str:
    """Return the RBAC manifests that `prove -n` needs to run `faults` in `namespace`.

    They cover all built-in workloads and the `custom` ones. The administrator of the namespace can apply them, unless
    one of the faults needs access beyond the namespace.

    Raises:
        ClusterError: The name is invalid.
    """
    check_name(namespace)
    apps = [*(Application(kind, namespace, "") for kind in (DEPLOYMENT, STATEFUL_SET, DAEMON_SET, SERVICE)), *custom]
    namespaced = [fault for fault in faults if fault.requirements.namespaced]
    needed = {
        *common(apps, confined_to=namespace),
        *(
            msgspec.structs.replace(permission, namespace=namespace)
            for permission in (*PLAN_PERMISSIONS, *probe_pod.SECRET_PERMISSIONS, *evidence.PERMISSIONS)
        ),
    }
    for app in apps:
        for fault in namespaced:
            needed.update(fault_permissions(fault.requirements.permissions, [app]))
    if len(namespaced) == len(faults):
        return _render(needed, faults, plan_in=namespace, confined_to=namespace, subjects=subjects)
    # Some fault reaches beyond the namespace, so add its cluster-wide permissions and the read access of an audit.
    needed |= _cluster_permissions(faults, apps, managed)
    for home in (run_namespace.NAMESPACE, namespace):  # of the relay for load tests and journeys; it may be confined
        needed.update(allow("create get", "pods/exec", "", home))
    for kind in auditor.readable_kinds():
        needed.update(allow("get list", kind.plural, kind.group))
    return _render(needed, faults, plan_in=namespace, subjects=subjects)


def _render(needed: set[Permission], faults: Sequence[Fault], **values: object) -> str:
    """Render the roles with the `needed` permissions. A Role omits what the ClusterRole already grants."""
    roles: dict[str, dict[tuple[str, str, str], set[str]]] = defaultdict(lambda: defaultdict(set))
    for permission in needed:
        if not permission.namespace or msgspec.structs.replace(permission, namespace="", name="") not in needed:
            roles[permission.namespace][permission.group, permission.resource, permission.name].add(permission.verb)
    template = jinja2.Template(TEMPLATE.read_text(), trim_blocks=True, keep_trailing_newline=True)
    rendered: str = template.render(
        name=NAME,
        **values,
        nodes=any(fault.requirements.capabilities for fault in faults),
        faults=", ".join(fault.id for fault in faults),
        roles=[(namespace, sorted(rules.items())) for namespace, rules in sorted(roles.items())],
    )
    return rendered
