"""Services: the stable name in front of pods that come and go, and the endpoints that really get its traffic.

A *break* is something that keeps requests from reaching a Service's pods. A `broken` finding is never only advice.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from evenkeel.audit import thresholds
from evenkeel.audit.access.breaks import report_breaks
from evenkeel.audit.fixtures import Expect, Nodes, Profile, Services, Snapshot, Workloads, control
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, StatefulSet
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.services import selects_single_pod
from evenkeel.kube.unstructured import parse_time
from evenkeel.model.reachability.hops import endpoints, foreign_pods, port
from evenkeel.model.simulation.builders.model import request_paths

LAST_CHANGE_ANNOTATION = "endpoints.kubernetes.io/last-change-trigger-time"

INTERNAL_POLICY = "spec.internalTrafficPolicy"


@control(
    "ACC-01",
    "Every Service selects pods, and its target ports match their ports",
    severity="high",
    reason="If the selector or a port matches nothing, all requests to the Service fail, although its pods are "
    "healthy.",
    remedy="Set spec.selector to labels of the pod template, and targetPort to a port that its container declares. "
    "Give the pods of Jobs and other programs labels that the selector does not match.",
)
def test_selector_and_ports_match_pods(
    services: Services, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """For every Service with a selector, except ExternalName, a pod or pod template in its namespace must have all of
    the selector's labels. A named targetPort must be declared, with the same protocol, by at least one container. A
    numeric targetPort need not be declared, but the result is unknown if the containers declare only other ports for
    that protocol. Such a targetPort fails if a probe uses one of those other ports, no Service leads to the probed
    port, and no setting mentions the targetPort's number. The selector must not also match a Job, a CronJob or another
    program, whose pods would get requests. In manifests, a selector that matches nothing is unknown in three cases:
    custom resources may create matching pods; a workload in the namespace may modify pods, as some do to label their
    leader; or every workload in the namespace has another Service, so that the pods seem to be defined elsewhere. A
    named port that an injected sidecar may declare is unknown too. A caller must use a port of the Service (for a
    headless Service, a port of its pods), and must use cluster DNS if it calls the Service by name.
    """
    for service in services.with_selector():
        expect(service, True)
        for hop in (endpoints, port, foreign_pods):  # each of these modules checks one step of a request's path
            report_breaks(expect, hop.check_service(snapshot, service))
    # Follow the requests of the callers too, to find those that use a wrong address for a Service.
    breaks = request_paths(snapshot, profile).breaks_of("ACC-01")
    wrong_addresses = (problem for problem in breaks if problem.code is CauseCode.WRONG_ADDRESS)
    report_breaks(expect, (problem for problem in wrong_addresses if profile.in_scope(problem.subject.namespace)))


@control(
    "ACC-02",
    "Every Service has at least two Ready endpoints",
    severity="high",
    advice=True,
    live=True,
    reason="With one endpoint, the Service is down from the moment its pod fails until a replacement is Ready.",
    remedy="Run two or more replicas (APP-01), and look at why the others are not Ready (APP-02).",
)
def test_two_ready_endpoints(services: Services, expect: Expect) -> None:
    """Each Service with a selector must have at least two distinct ready addresses in its EndpointSlices. With
    publishNotReadyAddresses, the serving addresses are counted. Services whose workloads are all scaled to zero are
    skipped, and so are those that select one member of a StatefulSet by its name or its index.
    """
    for service in services.with_selector():
        workloads = services.workloads(service)
        scaled_to_zero = workloads and all(workload.replicated and workload.replicas == 0 for workload in workloads)
        if not scaled_to_zero and not selects_single_pod(service):
            addresses = list(services.ready_endpoints(service))
            required = thresholds.MIN_ENDPOINTS
            expect.at_least(service, len(addresses), required, "Ready endpoint(s)", path="endpoints", value=addresses)


@control(
    "ACC-03",
    "The endpoints of every Service are the Ready pods that it selects, no more and no fewer",
    severity="high",
    live=True,
    reason="Requests to an endpoint without a Ready pod fail; a Ready pod that is no endpoint gets no requests.",
    remedy="Check that kube-controller-manager is running (it updates EndpointSlices), and look for manually created "
    "EndpointSlices.",
)
def test_endpoints_are_the_ready_pods(services: Services, expect: Expect) -> None:
    """For each Service with a selector, the selected pods that are Ready and not terminating must be exactly the
    targets of the ready endpoints in its EndpointSlices. With publishNotReadyAddresses, the serving endpoints are used.
    Pods and EndpointSlices are not read atomically, so a difference is unknown if one of them changed within the
    policy's `access.settle_s`.
    """
    for service in services.with_selector():
        pods = services.pods(service)
        ready = {pod.name for pod in pods if pod.ready}
        targets = services.ready_endpoint_names(service)
        if ready == targets:
            expect(service, True)
            continue
        problems = []
        if missing := sorted(ready - targets):
            problems.append(f"Ready pods that are not listed as endpoints: {', '.join(missing)}")
        if extra := sorted(targets - ready):
            problems.append(f"listed as endpoints, but not Ready: {', '.join(extra)}")
        if _changed_recently(services, service, pods):
            expect.uncertain(service, "its pods or endpoints were changing while they were read")
        else:
            expect(service, False, "; ".join(problems), path="endpoints", value=sorted(targets))


def _changed_recently(services: Services, service: Service, pods: list[Pod]) -> bool:
    """Return whether the Service's EndpointSlices or pods changed within `access.settle_s` before the snapshot."""
    since = services.snapshot.taken - timedelta(seconds=services.profile.access.settle_s)
    times = [
        parse_time(endpoint_slice.annotations.get(LAST_CHANGE_ANNOTATION))
        for endpoint_slice in services.slices(service)
    ]
    for pod in pods:
        times += [
            parse_time(condition.last_transition_time)
            for condition in pod.status.conditions or ()
            if condition.type == "Ready"
        ]
        deletion_time = parse_time(pod.metadata.deletion_timestamp)  # the end of its grace period
        times.append(deletion_time - timedelta(seconds=pod.spec.grace_seconds) if deletion_time else None)
    return any(time is not None and time >= since for time in times)


@control(
    "ACC-04",
    "A Local traffic policy leaves no node without endpoints",
    severity="medium",
    advice=True,
    reason="With the policy Local, a node drops the Service's traffic if none of its pods runs there.",
    remedy="Use the policy Cluster, or trafficDistribution to prefer near endpoints; or run the pods as a DaemonSet.",
    source="Kubernetes: Virtual IPs and Service Proxies",
)
def test_local_traffic_policy_covers_every_node(
    services: Services, nodes: Nodes, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """This control checks Services with internalTrafficPolicy Local, and NodePort Services or external IPs with
    externalTrafficPolicy Local. Every Ready node that accepts ordinary pods must have a ready endpoint. In manifests,
    only a DaemonSet without a node selector guarantees that. Nodes without endpoints are accepted behind a LoadBalancer
    with a health check node port, and behind a load balancer that checks the nodes' health
    (`access.node_ports_health_checked` in the policy). ACC-02 reports Services without any endpoint. With
    internalTrafficPolicy Local on a workload that is not a DaemonSet, the finding is never only advice, because clients
    on the other nodes already fail.
    """
    for service in services.with_selector():
        for path, is_health_checked in _local_policies(service, profile):
            broken = path == INTERNAL_POLICY and any(
                workload.kind != "DaemonSet" for workload in services.workloads(service)
            )
            if is_health_checked:
                expect(service, True)
            elif not snapshot.live:
                if workloads := services.workloads(service):
                    not_on_every_node = [
                        workload.reference for workload in workloads if not _runs_on_every_node(workload.object)
                    ]
                    message = (
                        "its traffic policy is Local, "
                        f"so nodes without a pod of {', '.join(not_on_every_node)} drop the Service's traffic"
                    )
                    expect(service, not not_on_every_node, message, path=path, value="Local", broken=broken)
            elif ready := services.ready_endpoints(service):
                endpoint_nodes = {endpoint.node_name for endpoint in ready.values()}
                uncovered_nodes = sorted(node.name for node in nodes.schedulable() if node.name not in endpoint_nodes)
                message = (
                    "its traffic policy is Local, so nodes without an endpoint drop its traffic: "
                    f"{', '.join(uncovered_nodes)}"
                )
                expect(service, not uncovered_nodes, message, path=path, value="Local", broken=broken)


def _local_policies(service: Service, profile: Profile) -> Iterator[tuple[str, bool]]:
    """Yield the field path of each Local policy, and whether traffic avoids the nodes without endpoints."""
    spec = service.spec
    if service.headless:
        return
    if spec.internal_traffic_policy == "Local":
        yield INTERNAL_POLICY, False
    is_load_balancer = spec.type == "LoadBalancer"
    is_node_port = spec.type == "NodePort"
    if spec.external_traffic_policy == "Local" and (is_load_balancer or is_node_port or spec.external_ips):
        yield (
            "spec.externalTrafficPolicy",
            is_load_balancer or (is_node_port and profile.access.node_ports_health_checked),
        )


def _runs_on_every_node(resource: object) -> bool:
    if not isinstance(resource, DaemonSet):
        return False
    spec = resource.spec.template.spec
    return not spec.node_selector and spec.affinity.node_affinity is None


@control(
    "ACC-05",
    "StatefulSets have headless Services, and only those publish pods that are not Ready",
    severity="medium",
    advice=True,
    reason="Without a headless Service the members can't find each other. Requests to pods that are not Ready fail.",
    remedy="Give the StatefulSet's serviceName a Service with clusterIP None and the same selector; set "
    "publishNotReadyAddresses on this Service only, and let clients use another one.",
)
def test_headless_services(workloads: Workloads, services: Services, snapshot: Snapshot, expect: Expect) -> None:
    """The Service that a running StatefulSet names in serviceName must exist in its namespace, have clusterIP None and
    select the StatefulSet's pods. A Service with publishNotReadyAddresses must be headless or select one member by
    name, and may select only StatefulSets. In manifests, a missing Service is unknown if an operator may create it. A
    finding is never only advice if the Service is missing, selects other pods, or has both a cluster IP and
    publishNotReadyAddresses.
    """
    path = "spec.serviceName"
    for workload in workloads.replicated_nonzero():
        name = workload.object.spec.service_name if isinstance(workload.object, StatefulSet) else ""
        service = snapshot.get_object(Service, workload.namespace, name)
        if service is not None:
            message = f"its {service.reference} is not headless (clusterIP None)"
            expect(workload, service.headless, message, path=path, value=service.spec.cluster_ip)
            message = f"its {service.reference} does not select its pods"
            is_selected = workload in services.workloads(service)
            expect(workload, is_selected, message, path=path, value=service.spec.selector, broken=True)
        elif name and (owner := possible_owner(snapshot, workload.namespace, name)):
            expect.uncertain(
                workload,
                f"its governing Service {name} (serviceName) is not in these manifests, but {owner} may create it",
            )
        elif name:
            expect.present(
                workload,
                False,
                f"its governing Service {name} (serviceName) does not exist",
                path=path,
                value=name,
                kinds=[Service],
                namespaces=[workload.namespace],
            )

    path = "spec.publishNotReadyAddresses"
    for service in services.with_selector():
        if service.spec.publish_not_ready_addresses:
            message = "sends clients to pods that are not Ready: it has a cluster IP and publishNotReadyAddresses"
            is_for_members = service.headless or selects_single_pod(service)
            if expect(service, is_for_members, message, path=path, value=True, broken=True):
                backends = services.workloads(service)
                others = [backend.reference for backend in backends if not isinstance(backend.object, StatefulSet)]
                message = (
                    f"publishes pods of {', '.join(others)} before they are Ready; only a StatefulSet's members need "
                    "that"
                )
                expect(service, not others, message, path=path, value=True)
