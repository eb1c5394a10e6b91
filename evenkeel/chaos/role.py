"""The RBAC permissions that the faults declare, as manifests. Shipped as deploy/rbac/disruptor.yaml, and with those of
faults that reach nodes by privileged pods as disruptor-nodes.yaml."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

import jinja2
import msgspec

from evenkeel.chaos.application import SERVICE, Application
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.procedure.preparation import NODE_PODS, own
from evenkeel.clusters.cluster import Capability, ClusterError
from evenkeel.clusters.namespace import check_name
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.safety import blast_radius
from evenkeel.safety.preflight import APP, Permission

NAME = "evenkeel-disruptor"
TEMPLATE = Path(__file__).with_suffix(".yaml.j2")


def everywhere() -> list[Fault]:
    """The faults that need nothing but the API: those that the shipped role is for."""
    return [fault for fault in catalogue.every().values() if not fault.needs]


def with_nodes() -> list[Fault]:
    """Those and the faults for which a privileged pod is a way into the nodes, or for which nodes are only switched."""
    beyond = {Capability.NODE_CONSOLE, Capability.NODE_DISKS, Capability.LOAD_BALANCER, Capability.MONITORING}
    return [fault for fault in catalogue.every().values() if not fault.needs & beyond]


def reaches_other_namespaces(fault: Fault) -> bool:
    """Return whether the blast radius of `fault` can include pods outside the application's namespace."""
    return bool(fault.needs) or any(permission.namespace != APP for permission in fault.permissions)


def text(faults: Sequence[Fault], applications: Sequence[Application], asked: str = "") -> str:
    """One role for the cluster and one for each namespace, with what the cluster's doesn't grant already; each with a
    rule for each resource, so that none grants more than was asked for. Faults hit the first of the applications."""
    nodes = any(fault.needs for fault in faults)
    needed = {*own(applications), *(NODE_PODS if nodes else ())}
    needed |= {p.within(applications[0].namespace) for fault in faults for p in fault.permissions}
    if any(map(reaches_other_namespaces, faults)):
        needed |= set(blast_radius.PERMISSIONS)
    app = " and ".join(dict.fromkeys(one.namespace for one in applications))
    return _render(needed, faults, app=app, asked=asked, nodes=nodes)


def in_namespace(faults: Sequence[Fault], namespace: str) -> list[Permission]:
    """Return the permissions that these faults need in a run confined to `namespace`, for any application in it."""
    # An application that is named by its Service needs the most.
    common = own([Application(SERVICE, namespace, "")], confined_to=namespace)
    return [*(permission.within(namespace) for fault in faults for permission in fault.permissions), *common]


def namespace_text(faults: Sequence[Fault], namespace: str) -> str:
    """Return a ServiceAccount, a Role and its binding, which the administrator of `namespace` can apply.

    Raises:
        ClusterError: The name is invalid, or a fault can't run within one namespace.
    """
    check_name(namespace)
    for fault in faults:
        if not fault.namespaced:
            raise ClusterError(f"{fault.id} {NEEDS_CLUSTER}: leave out the fault, or --namespace")
    return _render(set(in_namespace(faults, namespace)), faults, confined_to=namespace)


def _render(needed: set[Permission], faults: Sequence[Fault], **values: object) -> str:
    roles: dict[str, dict[tuple[str, str, str], set[str]]] = defaultdict(lambda: defaultdict(set))
    for one in needed:
        if not one.namespace or msgspec.structs.replace(one, namespace="", name="") not in needed:
            roles[one.namespace][one.group, one.resource, one.name].add(one.verb)
    template = jinja2.Template(TEMPLATE.read_text(), trim_blocks=True, keep_trailing_newline=True)
    made: str = template.render(
        name=NAME,
        **values,
        faults=", ".join(fault.id for fault in faults),
        roles=[(namespace, sorted(rules.items())) for namespace, rules in sorted(roles.items())],
    )
    return made
