"""Recognizes single pods that no client request passes through, so that their outage only delays work."""

from __future__ import annotations

import re
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.audit.application import controllers, singletons, stage_copies
from evenkeel.audit.application.spread import uses_host_port
from evenkeel.audit.lifecycle import argocd
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.profile import Profile, matches_any_glob
from evenkeel.simulation.build import roles
from evenkeel.simulation.build.custom_resources import with_operands
from evenkeel.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.snapshot.views.ports import is_metrics_port, serving_containers
from evenkeel.snapshot.views.replication import names_data_store, state_sign
from evenkeel.snapshot.views.routes import routed_services
from evenkeel.snapshot.views.single_instance import runs_background_tasks
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload, all_workloads

_RECOVERY_RESOURCES = frozenset({"nodes", "volumeattachments", "bindings", "pods/binding"})
"""A controller that changes one of these takes part in replacing other pods, so its outage prolongs theirs."""
_READ_VERBS = frozenset({"get", "list", "watch"})
_HEALTH_PORT = re.compile(r"health|probe|pprof|monitoring|telemetry")
_EXPORTER = re.compile(r"[-_.](exporter|state-metrics)$")
_HOUSEKEEPING = re.compile(
    r"(^|[-_.])(backups?|janitor|reaper|clean(er|up)|sweeper|pruner|shipper|reloader|renovate|image-updater|"
    r"lag-monitor|events?-(agent|collector|router))($|[-_.])"
)
_TUNNEL = re.compile(r"cloudflare|tunnel|tailscale|wireguard|vpn|ngrok|inlets|frpc|newt|proxy|gateway|connector|relay")
"""Programs that may carry requests over connections that they open themselves, and so need no Service."""
_OPERATOR = re.compile(r"(^|[-_.])operator$")
_API_SERVER_PORTS = (443, 8443, 9443)  # where webhooks and aggregated APIs usually listen
_CONSOLE = re.compile(r"(?P<subject>.+?)[-_]?(ui|admin|commander|express|insight|console|dashboards?|manager|web)\d?")
_CONSOLE_IMAGES = frozenset(
    {
        *("adminer", "akhq", "cloudbeaver", "flower", "kafdrop", "pgadmin4", "pgweb", "phpmyadmin"),
        *("grafana", "hubble-relay", "hubble-ui", "jaeger-query", "karma", "kiali", "kibana", "opencost"),
        *("goldilocks", "headlamp", "kube-ops-view", "kube-web-view", "kubeview", "metrics-scraper", "wego-app"),
        *("mailcatcher", "maildev", "mailhog", "mailpit"),
    }
)
"""Consoles whose image name does not say what they show."""
_DASHBOARD = re.compile(r"(^|[-_])dashboards?$")
_KIBANA_PORT = 5601
_LINKERD_EXTENSION_LABEL = "linkerd.io/extension"
_OBSERVING_EXTENSIONS = ("viz", "jaeger")  # unlike multicluster, these carry no requests


def is_auxiliary(workload: Workload, profile: Profile) -> bool:
    """Return whether one pod is enough by design: for a controller, a scheduler of tasks, an exporter or a console.

    A staging copy beside its original is auxiliary too. The result is false for what the profile lists in
    `application.critical`, and if the evidence could not be read. A service that needs such a workload still has a
    limit for the outage that it inherits.
    """
    name, candidates = "/".join(workload.key), profile.application.may_be_auxiliary
    if matches_any_glob(name, profile.application.critical) or (candidates is not None and name not in candidates):
        return False
    if roles.is_tool(workload) or roles.is_flux_controller(workload):
        return True
    if stage_copies.is_pre_production_copy(workload):
        return True
    if not workload.replicated or workload.effective_replicas != 1 or not workload.spec.containers:
        return False
    image = image_name(workload.spec.containers[0].image)
    if _is_console(image) or workload.kind.lower() in _CONSOLE_IMAGES:
        return True
    if workload.labels.get(_LINKERD_EXTENSION_LABEL) in _OBSERVING_EXTENSIONS:
        return True
    if argocd.component_name(workload):
        return True  # like that of Flux, its outage only delays deployments
    try:
        if _DASHBOARD.search(image) and _shows_cluster_or_logs(workload):
            return True
        if _may_serve_outside_clients(workload, profile):
            return False
        if _EXPORTER.search(image):
            return True
        if _serves_requests(workload) and not _is_operator_without_webhook(workload):
            return False
        return _works_in_background(workload)
    except Unreadable:
        return False


def limited_to_base(profile: Profile, base: Snapshot) -> Profile:
    """Return a profile with which only the auxiliary workloads of `base` are auxiliary.

    They are recognized by names and labels, with which a change could otherwise lift its own limits.
    """
    names: set[str] = set()
    with suppress(Unreadable):
        workloads = base.derive(with_operands).derive(all_workloads)
        names = {"/".join(workload.key) for workload in workloads if is_auxiliary(workload, profile)}
    return replace(profile, application=replace(profile.application, may_be_auxiliary=frozenset(names)))


def _is_console(image: str) -> bool:
    """Return whether the image is an administrator's view of a data store, such as `kafka-ui`."""
    console = _CONSOLE.fullmatch(image)
    return image in _CONSOLE_IMAGES or (
        console is not None and names_data_store(console["subject"].removesuffix("-operator"))
    )


def _shows_cluster_or_logs(workload: Workload) -> bool:
    """Tell a dashboard for operators from one that is a product: it reads the Kubernetes API, or is a Kibana."""
    ports = {port.container_port for _, container in workload.containers for port in container.ports or ()}
    return _KIBANA_PORT in ports or bool(controllers.permissions(workload).rules)


def _may_serve_outside_clients(workload: Workload, profile: Profile) -> bool:
    if uses_host_port(workload) or any(problem.kind == "Service" for problem in workload.snapshot.problems):
        return True
    routed = workload.snapshot.derive(routed_services, profile)
    return any(service.spec.type != "ClusterIP" or service.key in routed for service in workload.services)


def _serves_requests(workload: Workload) -> bool:
    return not all(_is_only_monitored(service, workload) for service in workload.services)


def _is_operator_without_webhook(workload: Workload) -> bool:
    """Return whether an operator's Services can only be for its probes, its metrics or the pods that it manages."""
    if not _OPERATOR.search(workload.name) or not controllers.permissions(workload).is_controller:
        return False
    ports = [port for service in workload.services for port in service.spec.ports or ()]
    has_webhook_port = any(port.port in _API_SERVER_PORTS or "webhook" in port.name for port in ports)
    return not has_webhook_port and not controllers.serves_webhooks(workload)


def _is_only_monitored(service: Service, workload: Workload) -> bool:
    def is_monitoring_port(port: ServicePort) -> bool:
        return is_metrics_port(port, workload.containers) or _HEALTH_PORT.search(port.name) is not None

    ports = service.spec.ports or ()
    is_named_so = service.name.endswith(("-metrics", "-metrics-service")) and service.name != workload.name
    return bool(ports) and (is_named_so or all(map(is_monitoring_port, ports)))


def _works_in_background(workload: Workload) -> bool:
    permissions = controllers.permissions(workload)
    writes = (rule for rule in permissions.rules if not _READ_VERBS.issuperset(rule.verbs or ()))
    if any(_RECOVERY_RESOURCES.intersection(rule.resources or ()) for rule in writes):
        return False
    # Permissions alone prove little, because workloads share service accounts.
    looks_like_controller = controllers.uses_leader_election(workload) or controllers.has_controller_name(workload)
    if permissions.is_controller and looks_like_controller:
        return True
    if runs_background_tasks(workload) or _HOUSEKEEPING.search(workload.name):
        return True
    return singletons.is_limited_to_one_pod(workload) and _takes_no_connections(workload)


def _takes_no_connections(workload: Workload) -> bool:
    """Return whether nothing suggests that clients reach the pod, also not through a Service that is not shown."""
    containers = workload.spec.containers or ()
    if workload.spec.host_network or serving_containers(workload) or state_sign(workload) is not None:
        return False
    if any(_TUNNEL.search(name) for name in (workload.name, *(image_name(each.image) for each in containers))):
        return False
    has_visible_services = any(each.namespace == workload.namespace for each in workload.snapshot.list_objects(Service))
    return has_visible_services and all(each.readiness_probe is None for each in containers)
