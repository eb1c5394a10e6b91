"""Services: the stable name in front of pods that come and go, and the endpoints that really get its traffic."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from evenkeel.audit.nouns import Expect, Nodes, Profile, Services, Snapshot, Workloads, control
from evenkeel.kube.loose import moment
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, StatefulSet
from evenkeel.snapshot.views.operators import changer, maker
from evenkeel.snapshot.views.ports import resolves
from evenkeel.snapshot.views.services import unserved

LAST_CHANGE = "endpoints.kubernetes.io/last-change-trigger-time"


@control(
    "ACC-01",
    "Every Service selects pods, and its ports lead to theirs",
    severity="high",
    reason="If the selector or a port matches nothing, all requests to the Service fail, although its pods are "
    "healthy.",
    remedy="Set spec.selector to labels of the pod template, and targetPort to a port that its container declares.",
    source="S0-23",
)
def test_selector_and_ports(services: Services, snapshot: Snapshot, expect: Expect) -> None:
    """Services with a selector, except ExternalName: some workload's pod template, or some pod, of the namespace has
    all of the selector's labels. Each port leads to a container: a named targetPort is declared, with the same
    protocol, by at least one of them. A number need not be declared: it is unknown where they declare only other ports
    for that protocol. In manifests a selector that matches nothing is unknown if custom objects may make such pods, if
    a workload of the namespace may change pods, since some label the one that leads, or if every workload of the
    namespace has another Service: then its pods seem to come from elsewhere.
    """
    for service in services.selecting():
        backends = services.backends(service)
        if not backends and (why := _perhaps_elsewhere(service.namespace, snapshot)):
            expect.uncertain(service, f"selects nothing in these manifests, but {why}")
            continue
        message = "its selector matches no pod and no workload"
        if not expect(service, backends, message, path="spec.selector", value=service.spec.selector):
            continue
        for number, port in enumerate(service.spec.ports or ()):
            found, declared = resolves(port, backends)
            if found:
                continue
            message = (
                f"port {port.port} leads to targetPort {port.target}, which no container declares; declared: {declared}"
            )
            if found is None:
                expect.uncertain(service, f"{message}. A container may listen on it all the same")
            else:
                expect(service, False, message, path=f"spec.ports[{number}].targetPort", value=port.target)


def _perhaps_elsewhere(namespace: str, snapshot: Snapshot) -> str:
    """Why pods that manifests don't show may be there; "" on a cluster."""
    if operated := maker(snapshot, namespace):
        return f"{operated} may make such pods"
    if not snapshot.live and namespace not in snapshot.derive(unserved):
        return "its pods may come from elsewhere"
    labels = changer(snapshot, namespace, "pods")
    return f"{labels} may label pods itself" if labels else ""


@control(
    "ACC-02",
    "Every Service has at least two Ready endpoints",
    severity="high",
    advice=True,
    live=True,
    reason="With one endpoint, the Service is down from the moment its pod fails until a replacement is Ready.",
    remedy="Run two or more replicas (APP-01), and look at why the others are not Ready (APP-02).",
    source="S0-4, S0-22",
)
def test_two_ready_endpoints(services: Services, profile: Profile, expect: Expect) -> None:
    """Ready addresses in the EndpointSlices of each Service with a selector, counted once each, against the profile's
    `min_endpoints`; where addresses are published before they are ready, the serving ones. Left out: Services whose
    workloads are all scaled to zero, and those that address one member of a StatefulSet by its name.
    """
    for service in services.selecting():
        workloads = services.workloads(service)
        asleep = workloads and all(w.replicated and w.replicas == 0 for w in workloads)
        if not asleep and not services.of_one_pod(service):
            addresses, wanted = list(services.ready_endpoints(service)), profile.min_endpoints
            expect.enough(service, len(addresses), wanted, "Ready endpoint(s)", path="endpoints", value=addresses)


@control(
    "ACC-03",
    "The endpoints of every Service are the Ready pods that it selects, no more and no fewer",
    severity="high",
    live=True,
    reason="Requests to an endpoint without a Ready pod fail; a Ready pod that is no endpoint gets no requests.",
    remedy="Check that kube-controller-manager is running (it updates EndpointSlices), and look for EndpointSlices "
    "made by hand.",
    source="S0-22, S0-23, S0-24, S0-25",
)
def test_endpoints_are_the_ready_pods(services: Services, expect: Expect) -> None:
    """For each Service with a selector: the names of the pods that it selects, are Ready and are not being deleted,
    against the targets of the ready endpoints in its EndpointSlices (of the serving ones, where addresses are published
    before they are ready). Pods and EndpointSlices are read one after the other: where they differ and one of them
    changed within the profile's `access.settle_s`, the result is unknown.
    """
    for service in services.selecting():
        pods = services.pods(service)
        ready, targets = {pod.name for pod in pods if pod.ready}, services.targets(service)
        if ready == targets:
            expect(service, True)
            continue
        wrong = []
        if missing := sorted(ready - targets):
            wrong.append(f"Ready pods that are not listed as endpoints: {', '.join(missing)}")
        if extra := sorted(targets - ready):
            wrong.append(f"listed as endpoints, but not Ready: {', '.join(extra)}")
        if _settling(services, service, pods):
            expect.uncertain(service, "its pods or endpoints were changing while they were read")
        else:
            expect(service, False, "; ".join(wrong), path="endpoints", value=sorted(targets))


def _settling(services: Services, service: Service, pods: list[Pod]) -> bool:
    since = services.snapshot.taken - timedelta(seconds=services.profile.access.settle_s)
    times = [moment(each.annotations.get(LAST_CHANGE)) for each in services.slices(service)]
    for pod in pods:
        times += [moment(c.last_transition_time) for c in pod.status.conditions or () if c.type == "Ready"]
        gone = moment(pod.metadata.deletion_timestamp)  # the end of its grace period
        times.append(gone - timedelta(seconds=pod.spec.grace_seconds) if gone else None)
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
def test_local_policy(services: Services, nodes: Nodes, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Services with internalTrafficPolicy Local, and NodePort Services or external IPs with externalTrafficPolicy
    Local: every Ready node that accepts ordinary pods has a ready endpoint. In manifests only a DaemonSet without a
    node selector guarantees that. Nodes without endpoints are fine behind a LoadBalancer with a health check node port,
    and behind a load balancer that checks the nodes' health (`access.node_ports_health_checked` in the profile). ACC-02
    reports Services without any endpoint.
    """
    for service in services.selecting():
        for path, excused in _local(service, profile):
            if excused:
                expect(service, True)
            elif not snapshot.live:
                if workloads := services.workloads(service):
                    bare = [w.reference for w in workloads if not _everywhere(w.object)]
                    message = f"nodes without a pod of {', '.join(bare)} drop the Service's traffic"
                    expect(service, not bare, message, path=path, value="Local")
            elif ready := services.ready_endpoints(service):
                on = {endpoint.node_name for endpoint in ready.values()}
                without = sorted(node.name for node in nodes.schedulable() if node.name not in on)
                message = f"nodes without an endpoint drop its traffic: {', '.join(without)}"
                expect(service, not without, message, path=path, value="Local")


def _local(service: Service, profile: Profile) -> Iterator[tuple[str, bool]]:
    """The field of each Local policy, and whether nodes without endpoints get no traffic."""
    spec = service.spec
    if service.headless:
        return
    if spec.internal_traffic_policy == "Local":
        yield "spec.internalTrafficPolicy", False
    balanced, by_port = spec.type == "LoadBalancer", spec.type == "NodePort"
    if spec.external_traffic_policy == "Local" and (balanced or by_port or spec.external_ips):
        yield "spec.externalTrafficPolicy", balanced or (by_port and profile.access.node_ports_health_checked)


def _everywhere(maker: object) -> bool:
    if not isinstance(maker, DaemonSet):
        return False
    spec = maker.spec.template.spec
    return not spec.node_selector and spec.affinity.node_affinity is None


@control(
    "ACC-05",
    "StatefulSets have headless Services, and only those publish pods that are not Ready",
    severity="medium",
    advice=True,
    reason="Without a headless Service the members can't find each other. Requests to pods that are not Ready fail.",
    remedy="Give the StatefulSet's serviceName a Service with clusterIP None and the same selector; set "
    "publishNotReadyAddresses on this Service only, and let clients use another one.",
    source="S4-32",
)
def test_headless_services(workloads: Workloads, services: Services, snapshot: Snapshot, expect: Expect) -> None:
    """For each StatefulSet that runs and names a Service in serviceName: the Service exists in its namespace, has
    clusterIP None and selects the StatefulSet's pods. For each Service with publishNotReadyAddresses: it is headless,
    or addresses one member by its name, and every workload that it selects is a StatefulSet. In manifests, a Service
    that an operator may make is unknown.
    """
    path = "spec.serviceName"
    for workload in workloads.serving():
        name = workload.object.spec.service_name if isinstance(workload.object, StatefulSet) else ""
        service = snapshot.named(Service, workload.namespace, name)
        if service is not None:
            message = f"its {service.reference} is not headless (clusterIP None)"
            expect(workload, service.headless, message, path=path, value=service.spec.cluster_ip)
            message = f"its {service.reference} does not select its pods"
            expect(workload, workload in services.workloads(service), message, path=path, value=service.spec.selector)
        elif name and (operated := maker(snapshot, workload.namespace, name)):
            expect.uncertain(workload, f"Service {name} is not in these manifests, but {operated} may make it")
        elif name:
            expect(workload, False, f"there is no Service {name}", path=path, value=name)

    path = "spec.publishNotReadyAddresses"
    for service in services.selecting():
        if service.spec.publish_not_ready_addresses:
            message = "sends clients to pods that are not Ready: it has a cluster IP and publishNotReadyAddresses"
            if expect(service, service.headless or services.of_one_pod(service), message, path=path, value=True):
                others = [w.reference for w in services.workloads(service) if not isinstance(w.object, StatefulSet)]
                message = (
                    f"publishes pods of {', '.join(others)} before they are Ready; only a StatefulSet's members need "
                    "that"
                )
                expect(service, not others, message, path=path, value=True)
