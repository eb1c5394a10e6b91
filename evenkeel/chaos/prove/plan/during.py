"""Plans `evenkeel prove --during`: its services, and the requests that are sent to them."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import FAULT_KINDS, Row
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.probes import placements, routes, user_probes
from evenkeel.chaos.context.application import Application, fixed_selector
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.conclusion.disruptions import ObservedRequest
from evenkeel.chaos.experiment.observation import ObservationPlan
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.experiment.steps import policy_match
from evenkeel.chaos.history.follower import FORBIDDEN, NODES_PATH
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.prove.plan.estimation import Estimates, estimate
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.rest import Rest, RestError
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views.cluster_dns import ClusterDNS

DNS_ROW = "DNS"
HOW_TO_PROBE = "give it a probe with a `url` in the policy, or name it or its namespace and pass --probe-pods"


def plan(settings: Settings, scope: Scope, *, probe_pods: bool) -> tuple[ObservationPlan, Snapshot]:
    """Return what to observe, and the snapshot from which its failure matrix was estimated. This only reads.

    Raises:
        ClusterError: The cluster can't be read.
        UsageError: No chosen service can be observed.
        ValueError: The policy or a probe is invalid.
    """
    rest = Rest.for_cluster(settings.open_cluster())
    sees_nodes = _may_list_nodes(rest)
    if sees_nodes:  # read the whole cluster then; `scope` still chooses the services
        settings = replace(settings, namespace="")
    cluster = settings.open_cluster()
    if probe_pods and (not sees_nodes or cluster.confined_to):
        raise UsageError(
            "--probe-pods must read the whole cluster, to keep its pods off the nodes that are being drained; "
            "ask for what `evenkeel cluster role` prints, or use probes that have a `url`"
        )
    estimates, profile = estimate(settings, scope), settings.load_profile()
    requests = _find_requests(estimates, settings, profile, rest, probe_pods=probe_pods, all_chosen=bool(scope.name))
    policy_match.require_all(settings, profile, estimates.snapshot)
    if any(request.probe.api for request in requests):
        raise UsageError("a URL of the API server's service proxy can't be observed; use the service's own URL")
    services = estimates.application.services
    unprobed = sorted(services.keys() - {request.row.name for request in requests})
    planned = ObservationPlan(
        cluster=cluster,
        profile=profile,
        matrix=estimates.matrix,
        requests=requests,
        selectors=_selectors(estimates, requests),
        sees_nodes=sees_nodes,
        detection_s=estimates.application.detection_s,
        unprobed=unprobed,
        applications=_all_applications(estimates),
        # Without a scope, the probes choose the services. A workload without a Service gets no requests from anyone.
        missed=[name for name in unprobed if scope.name and services[name].row.probed_as],
    )
    return planned, estimates.snapshot


def _all_applications(estimates: Estimates) -> list[Application]:
    return [app for service in estimates.application.services.values() for app in _applications(service.row)]


def _may_list_nodes(rest: Rest) -> bool:
    try:
        rest.request("GET", NODES_PATH, {"limit": 1})
    except RestError as error:
        if error.status != FORBIDDEN:
            raise
        return False
    return True


def _find_requests(
    estimates: Estimates, settings: Settings, profile: Profile, rest: Rest, *, probe_pods: bool, all_chosen: bool
) -> list[ObservedRequest]:
    """Return the probes to send: those with an external URL and, with `probe_pods`, those from inside the cluster.

    If `all_chosen` is true, probe pods also send health checks to each service that has no probe for them in the
    policy.
    """
    cluster = settings.open_cluster()
    rows = {row.name: row for row in estimates.matrix.rows}
    for key in profile.probes:  # reject probes for a Service that a chosen namespace does not have
        namespace = key.partition("/")[0]
        if any(name.startswith(f"{namespace}/") for name in estimates.application.services):
            services = estimates.snapshot.list_in_namespace(Service, namespace)
            user_probes.require_service(key, [service.name for service in services])
    inside_routes = [route for route in profile.inside if probe_pods and route != routes.DNS]
    if probe_pods and not inside_routes:
        raise UsageError("--probe-pods: the policy's `inside` has no route to a Service; add `service` to that list")
    requests = []
    for name, service in estimates.application.services.items():
        usable = {
            key: [
                probe for probe in profile.probes.get(key, ()) if probe.url or (probe_pods and not probe.service_proxy)
            ]
            for key in sorted(service.aliases)
        }
        probes = {key: usable_probes for key, usable_probes in usable.items() if usable_probes}
        context = ExperimentContext(
            cluster, rest, _applications(service.row), internal_routes=inside_routes, external_url=settings.app_url
        )
        resolved = user_probes.from_profile(context, replace(profile, probes=probes))
        if resolved.unmatched_services or (settings.app_url and not context.applications):
            raise UsageError(
                f"{name} can't be observed: its Service leads to no workload ({', '.join(FAULT_KINDS)}); "
                "remove its probes, or choose other services"
            )
        outside = [*resolved.outside, *user_probes.from_options(context, settings)]
        from_pods = resolved.inside
        other_ports: tuple[int, ...] = ()
        if inside_routes and all_chosen and not from_pods and not service.row.down_reason:
            context_of_all = replace(context, applications=_all_applications(estimates))
            from_pods = placements.usable(context_of_all, _health_checks(context, name, service.aliases))
            other_ports = _tcp_ports(estimates.snapshot, name)[1:]
        for probe_requests, is_inside in ((outside, False), (from_pods, True)):
            requests += [
                ObservedRequest(
                    service.row,
                    replace(probe, service=name),
                    _needs(rows, name),
                    is_inside,
                    other_ports,
                    service.names,
                    service.replicas > 1,
                )
                for probe in probe_requests
            ]
    if not requests and probe_pods:
        raise UsageError("no service can be probed: name one or a namespace, or give it `probes` in the policy")
    if not requests:
        raise UsageError(f"no chosen service has a URL, so nothing would be observed: {HOW_TO_PROBE}")
    if routes.DNS in profile.inside and any(request.inside for request in requests):
        requests.append(_dns(rows, estimates.snapshot, profile))
    if (count := sum(request.inside for request in requests)) > inside.MAX_PROBES:
        raise UsageError(
            f"probe pods send at most {inside.MAX_PROBES} probes, and these services need {count}; "
            "choose fewer, or set `inside: [service, headless]` in the policy"
        )
    return requests


def _health_checks(context: ExperimentContext, name: str, aliases: Collection[str]) -> list[Probe]:
    applications = [replace(app, service=name.partition("/")[2]) for app in context.applications]
    probes = routes.default_probes(context.rest, applications, context.internal_routes)
    return list({probe.name: probe for probe in probes if probe.service in aliases}.values())


def _tcp_ports(snapshot: Snapshot, name: str) -> tuple[int, ...]:
    service = snapshot.get_object(Service, *name.split("/", 1))
    return tuple(port.port for port in service.tcp_ports()) if service else ()


def _dns(rows: Mapping[str, Row], snapshot: Snapshot, profile: Profile) -> ObservedRequest:
    """Return the probe that looks up a name in the cluster's DNS.

    Real clients need a lookup before a request. The other probes go to addresses, so they would miss a DNS outage.
    """
    needs: frozenset[str] = frozenset()
    with suppress(Unreadable):
        if (service := ClusterDNS(snapshot, profile).service) is not None:
            needs = frozenset({"/".join(service.key)})
    row = rows.get(DNS_ROW) or Row(name=DNS_ROW, backend_summary="not read", shared=True)
    return ObservedRequest(row, replace(routes.DNS_PROBE, service=DNS_ROW), needs, inside=True)


def _selectors(estimates: Estimates, requests: list[ObservedRequest]) -> Mapping[str, LabelSelector]:
    names = {name for request in requests for name in (request.row.name, *request.needs) if "/" in name}
    services = {name: estimates.snapshot.get_object(Service, *name.split("/", 1)) for name in names}
    labels = {name: fixed_selector(service) for name, service in services.items() if service is not None}
    return {name: LabelSelector(match_labels=match_labels) for name, match_labels in labels.items() if match_labels}


def _applications(row: Row) -> list[Application]:
    workloads = (reference.split(" ", 1) for reference in row.workloads)
    keys = [(kind, *name.split("/", 1)) for kind, name in workloads if kind in FAULT_KINDS]
    return [Application(kind, namespace, name) for kind, namespace, name in keys]


def _needs(rows: Mapping[str, Row], name: str) -> frozenset[str]:
    reached = {name}
    while (
        further := {dependency.service for known in reached & rows.keys() for dependency in rows[known].depends_on}
        - reached
    ):
        reached |= further
    return frozenset(reached - {name})
