"""Groups pods into backends.

A backend is a set of pods behind the same Services, or the pods of a workload that serves no requests.

An owner is the top-level object that manages some pods. Its `unmodelled` field says what the simulation does not
understand about them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from evenkeel.base.profile import Profile
from evenkeel.kube.matching import LabelIndex
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name
from evenkeel.kube.snapshot.views.services import Services, run_time_labels, selects_single_pod
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.simulation.builders import roles
from evenkeel.model.simulation.builders.custom_resources import stands_for_resource
from evenkeel.model.simulation.builders.direct_routes import directly_routed_services, slowest
from evenkeel.model.simulation.builders.doubts import declared_ports, find_doubt
from evenkeel.model.simulation.builders.synthetic import REVISION_LABELS
from evenkeel.model.simulation.elections import LeaderElection, declared_election, find_election, other_members
from evenkeel.model.simulation.model import Backend, Owner, SimulatedPod
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.software.replication import settings_text

BATCH_KINDS = ("Job", "CronJob")
_LEADER = "leader"


def build_backends(
    snapshot: Snapshot, profile: Profile, owners: Sequence[Owner], pods: LabelIndex[SimulatedPod]
) -> list[Backend]:
    """Return the backends of all namespaces, and add each to its pods.

    Services that select the same pods share one backend. Each workload that is behind no Service then gets a backend of
    its own, except for Jobs, CronJobs and workloads that another object controls. Arbiters, which vote in an election
    but serve no requests, belong to no backend.

    Raises:
        Unreadable: The Services or workloads could not be read.
    """
    services = Services(snapshot, profile)
    arbiters = snapshot.derive(roles.find_arbiters)
    # The key is what the Services select and the role that they ask for. The value is the pods, Services and workloads.
    groups: dict[tuple[object, object], tuple[list[SimulatedPod], list[Service], list[Workload]]] = {}
    for service in sorted(snapshot.list_objects(Service), key=_naming_order):
        if owner := _owner_of_leader(service, owners, services):
            groups.setdefault((owner, _LEADER), (list(owner.pods), [], []))[1].append(service)
            continue
        if not service.spec.selector:
            continue
        selected = [pod for pod in _selected_pods(service, pods, snapshot) if pod.owner.workload not in arbiters]
        members = _without_other_programs(_with_named_ports(selected, service), service)
        excluded = {pod.owner.workload for pod in selected} - {pod.owner.workload for pod in members} | arbiters.keys()
        workloads = [w for w in services.workloads(service) if w.kind not in BATCH_KINDS and w not in excluded]
        # Labels that are in no template, such as a database role, can move. Each such selector is a service of its own.
        role = () if workloads else tuple(sorted(service.spec.selector.items()))
        if members or workloads:
            groups.setdefault((frozenset(members or workloads), role), (members, [], workloads))[1].append(service)
    backends = [_service_backend(*group, profile, to_leader=role == _LEADER) for (_, role), group in groups.items()]
    served = {workload for backend in backends for workload in backend.workloads} | arbiters.keys()
    pods_by_workload = {owner.workload: owner.pods for owner in owners}
    backends += [
        Backend(workload.reference, pods_by_workload.get(workload, ()), (), [workload])
        for workload in snapshot.derive(all_workloads)
        if workload not in served
        and workload.kind not in BATCH_KINDS
        and (not workload.object.controller or stands_for_resource(workload))
    ]
    routed = snapshot.derive(directly_routed_services)
    for backend in backends:
        backend.routed_to_pods = any(service.reference in routed for service in backend.services)
        backend.proxy_reload = slowest(routed.get(service.reference) for service in backend.services)
        backend.serving = sum(pod.ready for pod in backend.pods)
        backend.doubt = find_doubt(backend)
        for pod in backend.pods:
            pod.backends += (backend,)
    return backends


def _owner_of_leader(service: Service, owners: Sequence[Owner], services: Services) -> Owner | None:
    """Return the owner whose elected leader is the endpoint of a Service, or None. This only applies to manifests.

    Manifests show no endpoint for such a Service, because the endpoint is chosen at run time. Either the product gives
    its leader the label that the Service selects, or Patroni writes the leader's address into the Endpoints object that
    is named after its cluster. The product must be known to set the label: a name that suggests a leader is not enough.

    Source: Patroni documentation, "Using Patroni with Kubernetes".
    """
    if services.snapshot.live:
        return None
    labelled = run_time_labels(services.snapshot, service)
    if service.spec.selector:
        # These workloads would be selected if their pods got more labels at run time.
        candidates = list(labelled)
    elif service.headless or service.spec.type == "ExternalName":
        return None
    else:
        # Patroni's pods have the name of their cluster, and so that of the Service, as the value of a label.
        neighbors = (
            workload for workload in services.snapshot.derive(all_workloads) if workload.namespace == service.namespace
        )
        candidates = [workload for workload in neighbors if service.name in workload.pod_labels.values()]
    electing = [
        owner
        for owner in (owners if candidates else ())
        if (workload := owner.workload) is not None
        and workload in candidates
        and (election := _election(owner)) is not None
        and (
            labelled[workload] in _leader_labels(workload, election)
            if service.spec.selector
            else election.product.name == "postgresql"
        )
    ]
    return electing[0] if len(electing) == 1 else None


def _leader_labels(workload: Workload, election: LeaderElection) -> list[dict[str, str]]:
    rules = election.product.leader_label
    return rules.labels(settings_text(workload)) if rules is not None else []


def _naming_order(service: Service) -> tuple[bool, bool, str]:
    """Return a sort key that puts the Service of a backend's clients first, because its row is named after that."""
    ports = service.spec.ports or ()
    return service.headless, bool(ports) and all(is_metrics_port_name(port.name) for port in ports), service.name


def _selected_pods(service: Service, pods: LabelIndex[SimulatedPod], snapshot: Snapshot) -> Iterable[SimulatedPod]:
    selector = service.spec.selector or {}
    if snapshot.live:
        return (
            pod for pod in pods.candidates(service.namespace, selector) if indexes.selects(service, pod.info.labels)
        )
    # Manifests don't say which revision their pods will have.
    required = {key: value for key, value in selector.items() if key not in REVISION_LABELS.values()}
    candidates = pods.candidates(service.namespace, required) if service.spec.type != "ExternalName" else ()
    return (pod for pod in candidates if required.items() <= pod.info.labels.items())


def _with_named_ports(pods: list[SimulatedPod], service: Service) -> list[SimulatedPod]:
    """Return the pods that declare every port that the Service targets by name, because only those serve all ports.

    If each pod lacks some port, all are returned, and their owners are marked as not modelled.
    """
    wanted = {port.target for port in service.spec.ports or () if isinstance(port.target, str)}
    if not wanted:
        return pods
    served = {pod: wanted & _port_names(pod) for pod in pods}
    wanted = set().union(*served.values())  # a port that no pod has fails with or without a disruption
    if complete := [pod for pod in pods if served[pod] == wanted]:
        return complete
    for pod in pods:
        pod.owner.unmodelled = pod.owner.unmodelled or f"the ports of {service.reference} are served by different pods"
    return pods


def _without_other_programs(pods: list[SimulatedPod], service: Service) -> list[SimulatedPod]:
    """Return the pods, without those of other programs that the Service's selector happens to match.

    Such a pod declares ports but lacks a target port, and runs an image that the serving pods do not. It is an endpoint
    too, but the requests that reach it fail with or without a disruption.
    """
    if service.headless or len({pod.owner for pod in pods}) < 2:
        return pods
    wanted = {port.target for port in service.spec.ports or ()}
    wanted &= set().union(*map(declared_ports, pods))
    serving = {pod for pod in pods if wanted and wanted <= declared_ports(pod)}
    images = {image for pod in serving for image in _image_names(pod)}
    others = {pod for pod in pods if pod not in serving and declared_ports(pod) and not _image_names(pod) <= images}
    return [pod for pod in pods if pod not in others] if serving else pods


def _image_names(pod: SimulatedPod) -> set[str]:
    return {image_name(container.image) for container in pod.info.spec.running_containers}


def _port_names(pod: SimulatedPod) -> set[str]:
    return {port.name for container in pod.info.spec.running_containers for port in container.ports or ()}


def _service_backend(
    pods: list[SimulatedPod], services: list[Service], workloads: list[Workload], profile: Profile, *, to_leader: bool
) -> Backend:
    """Return the backend for Services that select the same pods, and work out how requests reach those pods.

    If the pods elect a leader and the Services select only some pods of one owner, they select a role that can move, so
    the backend gets all pods of that owner. `to_leader` says that the Services are already known to lead only to the
    leader. As a side effect, the owners are marked as not modelled if a Service also sends requests to pods that are
    not Ready.
    """
    owners = list(dict.fromkeys(pod.owner for pod in pods))
    election = declared_election(services, len(pods)) or next(filter(None, map(_election, owners)), None)
    selector = services[0].spec.selector or {}
    if selects_single_pod(services[0]):  # no other member can take over from that pod
        election = None
    unfiltered = [service for service in services if not service.headless and service.spec.publish_not_ready_addresses]
    if len(pods) > 1 and unfiltered:
        for owner in owners:
            reason = (
                f"{unfiltered[0].reference} has publishNotReadyAddresses, so pods get requests that they can't serve"
            )
            owner.unmodelled = owner.unmodelled or reason
    selects_role = election is not None and len(owners) == 1 and len(pods) < len(owners[0].pods)
    follows_leader = selects_role and len(pods) == 1
    if selects_role:
        pods = owners[0].pods  # any member can take over the role that the Service selects
    if not workloads:
        workloads = [owner.workload for owner in owners if owner.workload and owner.kind not in BATCH_KINDS]
    external_local = [
        service
        for service in services
        if service.spec.external_traffic_policy == "Local" and service.spec.type in ("LoadBalancer", "NodePort")
    ]
    has_unchecked_node_port = not profile.access.node_ports_health_checked and any(
        s.spec.type == "NodePort" for s in external_local
    )
    return Backend(
        services[0].reference,
        pods,
        services,
        workloads,
        election=election,
        follows_leader=to_leader or follows_leader or (election is not None and election.has_proxy),
        needs_pod_per_node=has_unchecked_node_port or any(s.spec.internal_traffic_policy == "Local" for s in services),
        selects_revision=not selector.keys().isdisjoint(REVISION_LABELS.values()) and not services[0].controller,
        node_health_checked=bool(external_local)
        and (profile.access.node_ports_health_checked or profile.access_detection_s > 0),
    )


def _election(owner: Owner) -> LeaderElection | None:
    try:
        return controller_for(owner).election(owner) or _configured_election(owner)
    except Unreadable as error:
        owner.unmodelled = owner.unmodelled or f"its failover settings are unknown: {error}"
        return None


def _configured_election(owner: Owner) -> LeaderElection | None:
    """Return the leader election that the workload's image and settings show, or None.

    If the workload shares its quorum with another StatefulSet that is not an arbiter, the owner is marked as not
    modelled and the result is None.
    """
    workload = owner.workload
    election = find_election(workload) if workload is not None else None
    if workload is None or election is None:
        return None
    if workload in workload.snapshot.derive(roles.find_arbiters).values():
        return replace(election, required=1)  # `member_links` counts the votes together with the arbiter's
    if others := other_members(workload):
        owner.unmodelled = owner.unmodelled or f"it forms one quorum with {others[0].reference}, which is not modelled"
        return None
    return election
