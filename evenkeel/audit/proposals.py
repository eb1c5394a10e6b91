"""Guesses from names which workloads and dependencies matter less, for `evenkeel init` to propose.

Because these are only guesses, no code that computes a verdict may use this module.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from evenkeel.base.profile import Profile
from evenkeel.base.result.dependencies import DependencyGraph
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name, uses_host_port
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads
from evenkeel.model.dependencies.detectors.configuration import PROXY_IMAGES
from evenkeel.model.dependencies.graph import build_graph
from evenkeel.model.reachability.entries import serves_only_metrics
from evenkeel.model.simulation.builders.custom_resources import with_operands
from evenkeel.model.software import controllers
from evenkeel.model.software.catalogue import names_data_store
from evenkeel.model.software.traits import Trait, has_trait

_CONSOLES = frozenset(
    {
        *("adminer", "akhq", "cloudbeaver", "flower", "kafdrop", "pgadmin4", "pgweb", "phpmyadmin"),
        *("grafana", "hubble-ui", "jaeger-query", "karma", "kiali", "kibana", "opencost"),
        *("goldilocks", "headlamp", "kube-ops-view", "mailcatcher", "maildev", "mailhog", "mailpit"),
    }
)
_CONSOLE_SUFFIX = re.compile(r"[-_]?(ui|admin|commander|express|insight|console|dashboards?)$")
_EXPORTER = re.compile(r"[-_.](exporter|state-metrics)$")
_STAGE = re.compile(r"(^|-)(dev|develop|development|stage|staging|stg|test|qa|uat|preview|preprod|sandbox)(?=$|-)")
_PRODUCTION = re.compile(r"(^|-)(prod|production|prd)(?=$|-)")
_RECOVERY_RESOURCES = frozenset({"nodes", "volumeattachments", "bindings", "pods/binding"})
"""A controller that changes one of these takes part in replacing other pods, so its outage prolongs theirs."""
_READ_VERBS = frozenset({"get", "list", "watch"})


@dataclass(frozen=True)
class Proposal:
    """A workload, as `namespace/name`, that may belong in a more lenient tier.

    `reason` is a clause such as "its image is a console". `exposed` is true if evidence speaks against the guess:
    clients outside the cluster reach the workload, or another service needs it.
    """

    workload: str
    reason: str
    exposed: bool


def propose_best_effort(snapshot: Snapshot, profile: Profile) -> list[Proposal]:
    """Return the staging copies and the single consoles, exporters and controllers in scope, sorted by name.

    The result is empty if the workloads could not be read.
    """
    try:
        workloads, graph = _workloads_and_graph(snapshot, profile)
        originals = {
            _without_stage(workload): workload for workload in workloads if not any(map(_STAGE.search, workload.key))
        }
        proposals = {
            Proposal("/".join(workload.key), reason, _is_exposed(workload, graph))
            for workload in workloads
            if (reason := _copy_reason(workload, originals.get(_without_stage(workload))) or _role_reason(workload))
        }
    except Unreadable:
        return []
    return sorted(proposals, key=lambda proposal: proposal.workload)


def propose_single_pods(snapshot: Snapshot, profile: Profile) -> list[Proposal]:
    """Return the workers with one pod, and the workloads that seem to have one on purpose, sorted by name.

    The result is empty if the workloads could not be read.
    """
    try:
        workloads, graph = _workloads_and_graph(snapshot, profile)
        reasons = {
            workload: _single_pod_reason(workload, snapshot)
            for workload in workloads
            if workload.effective_replicas == 1
        }
        # A tier selects by namespace and name, whatever the kind. So every workload with that name needs a reason.
        without_reason = {workload.key for workload in workloads if not reasons.get(workload)}
        proposals = {
            Proposal("/".join(workload.key), reason, _is_exposed(workload, graph))
            for workload, reason in reasons.items()
            if workload.key not in without_reason
        }
    except Unreadable:
        return []
    return sorted(proposals, key=lambda proposal: proposal.workload)


def _single_pod_reason(workload: Workload, snapshot: Snapshot) -> str:
    """Return why a single pod seems to be acceptable or intended for the workload, or an empty string."""
    ports = [port for container in workload.spec.containers or () for port in container.ports or ()]
    # Without a Service in the input, a port may still have one elsewhere.
    may_serve = (
        not all(map(serves_only_metrics, workload.services))
        if workload.services
        else not all(is_metrics_port_name(port.name) for port in ports)
    )
    if not may_serve:
        return "it looks like a worker, which takes no requests"
    if workload.reference in snapshot.pinned_by_chart:
        return "its chart allows only one pod"
    recreated = (
        deployment for deployment in snapshot.list_objects(Deployment) if deployment.spec.strategy.type == "Recreate"
    )
    return (
        "its strategy never runs two pods"
        if any(deployment.reference == workload.reference for deployment in recreated)
        else ""
    )


@dataclass(frozen=True, order=True)
class SoftDependency:
    """A workload that may keep serving without a Service, both as `Kind namespace/name`, and the reason as a clause."""

    caller: str
    service: str
    reason: str


def propose_soft_dependencies(snapshot: Snapshot, profile: Profile) -> list[SoftDependency]:
    """Return the inferred dependencies on identity providers, sorted, as candidates for soft dependencies.

    Calls from proxies are left out, because a proxy in front of an identity provider can't serve without it. The result
    is empty if the workloads could not be read.
    """
    try:
        workloads, graph = _workloads_and_graph(snapshot, profile)
        images = [(workload, _main_image(workload)) for workload in workloads]
        providers = {
            service.reference: image
            for workload, image in images
            if has_trait(image, Trait.ISSUES_TOKENS)
            for service in workload.services
        }
    except Unreadable:
        return []
    callers = {workload.reference for workload, image in images if image not in PROXY_IMAGES}
    return sorted(
        {
            SoftDependency(edge.source, edge.target, f"it runs {providers[edge.target]}, so only new logins may fail")
            for edge in graph.edges
            if edge.strength is Strength.INFERRED and not edge.external_only
            if edge.source in callers and edge.target in providers
        }
    )


def _workloads_and_graph(snapshot: Snapshot, profile: Profile) -> tuple[Sequence[Workload], DependencyGraph]:
    """Return the replicated workloads in scope that run pods, also those of operators, and their dependencies."""
    snapshot = snapshot.derive(with_operands)
    return Workloads(snapshot, profile).replicated_nonzero(), snapshot.derive(build_graph, profile)


def _without_stage(workload: Workload) -> tuple[str, ...]:
    return tuple(_PRODUCTION.sub("", _STAGE.sub("", name)).strip("-") for name in workload.key)


def _copy_reason(workload: Workload, original: Workload | None) -> str:
    """Return why the workload seems to be a staging copy of `original`, or an empty string.

    Both must run the same image, because a word such as "preview" in a name proves little, as in `link-preview`.
    """
    if original is None or not any(map(_STAGE.search, workload.key)) or _main_image(workload) != _main_image(original):
        return ""
    return f"it looks like a staging copy of {'/'.join(original.key)}"


def _role_reason(workload: Workload) -> str:
    """Return why a workload with one pod seems to be a console, an exporter or a background controller, or ""."""
    if workload.effective_replicas != 1:
        return ""  # its owner wants it to be redundant
    image = _main_image(workload)
    stem = _CONSOLE_SUFFIX.sub("", image)  # such as "redis" for "redis-commander"
    if image in _CONSOLES or workload.kind.lower() in _CONSOLES or (stem != image and names_data_store(stem)):
        return "its image is a console"
    if _EXPORTER.search(image):
        return "its image is an exporter of metrics"
    with suppress(Unreadable):
        if _is_background_controller(workload):
            return "it looks like a controller without a webhook, whose outage only delays its work"
    return ""


def _is_background_controller(workload: Workload) -> bool:
    """Return whether the workload seems to be a controller that serves no requests and does not help replace pods."""
    permissions = controllers.permissions(workload)
    writes = (rule for rule in permissions.rules if not _READ_VERBS.issuperset(rule.verbs or ()))
    if not permissions.is_controller or any(_RECOVERY_RESOURCES.intersection(rule.resources or ()) for rule in writes):
        return False
    # Permissions alone prove little, because workloads share service accounts.
    looks_like_one = controllers.has_controller_name(workload) or (
        controllers.uses_leader_election(workload) and not workload.services
    )
    # A Service for more than metrics suggests an ingress controller, or a webhook that is registered at run time.
    takes_requests = not all(map(serves_only_metrics, workload.services))
    return looks_like_one and not takes_requests and not controllers.serves_webhooks(workload)


def _is_exposed(workload: Workload, graph: DependencyGraph) -> bool:
    """Return whether clients outside the cluster reach the workload, or another service may need it to run or start."""
    references = {workload.reference, *(service.reference for service in workload.services)}
    if uses_host_port(workload) or not references.isdisjoint(graph.entry_points):
        return True
    needs = (edge for edge in graph.edges if edge.strength is not Strength.SOFT or edge.at_start)
    return any(edge.target in references and edge.source not in references for edge in needs)


def _main_image(workload: Workload) -> str:
    return next((image_name(container.image) for container in workload.spec.containers or ()), "")
