"""Routes: each leads from a host and a path to an existing Service."""

from __future__ import annotations

from pathlib import Path

from evenkeel.audit.access.breaks import report_breaks
from evenkeel.audit.fixtures import Expect, Routes, Snapshot, control
from evenkeel.kube.objects.istio import VirtualService
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.namespace_coverage import covers_namespace
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.routes import RouteTarget
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.reachability.entries import product_route_targets, routed_requests
from evenkeel.model.reachability.hops import ingress_backend
from evenkeel.model.reachability.hops.certificate import check_default_certificate, check_secret_name
from evenkeel.model.reachability.hops.gateway import check_parents
from evenkeel.model.reachability.hops.route import check_backend
from evenkeel.model.reachability.ingress_controller import is_redirected
from evenkeel.model.reachability.request import Break


@control(
    "ACC-06",
    "Every route leads to a Service and a port that exist",
    severity="high",
    reason="Requests on a route without a Service fail with 503, although all pods are healthy.",
    remedy="Correct the Service's name, namespace and port in the route; for a Service in another namespace, add a "
    "ReferenceGrant there. For TLS, name the Certificate's secretName.",
)
def test_route_backends_exist(routes: Routes, snapshot: Snapshot, expect: Expect) -> None:
    """This control checks each backend and mirror of an Ingress, HTTPRoute, GRPCRoute, TLSRoute, TCPRoute or UDPRoute.
    The Service must exist and have the port, by number or name; an ExternalName Service without ports accepts any port.
    A reference to another namespace needs a ReferenceGrant. A rule needs a backend with a weight above 0; a broken
    backend with weight 0 is advice. The route's Gateway needs a listener for its sectionName, port, kind, namespace and
    hostnames. On a cluster, the Gateway must exist, and the conditions Accepted, ResolvedRefs and Programmed of route,
    listener and Gateway must not be False. Namespaces that the manifests don't describe are not checked, and the report
    notes them. If the manifests have neither a Service nor a workload in the backend's namespace, the result is
    unknown, unless the route's directory has that Service in another namespace. For the routes of Traefik, Contour and
    APISIX, the Services, ports and Middlewares are checked. For a VirtualService, only the ports are checked. A route's
    TLS Secret is a finding if nothing defines or generates it, while a Certificate for the route's host has a Secret
    that is unused. Listeners must not conflict, and need a ReferenceGrant for a certificate in another namespace. It is
    a finding if the manifests define the route's Gateway only in another namespace than the route expects. With
    ingress-nginx, a route may also name the Service's targetPort, and a redirect needs no backend. The backend-protocol
    annotation of ingress-nginx or of an AWS load balancer must agree with the probes on that port. An AWS load balancer
    with the target type instance needs a node port.
    """
    in_scope = routes.profile.in_scope
    targets = list(routes.targets())
    # Add the backends of the custom route kinds of ingress controllers, such as Traefik's.
    targets += [target for target in product_route_targets(snapshot) if in_scope(target.route.namespace)]
    for target in targets:
        _check_backend(target, snapshot, expect)
    # A `Break` is something that keeps requests from reaching their Service.
    gateway_breaks = []
    for route in routes.gateway_api_routes():
        if snapshot.live:
            expect(route, True)
        gateway_breaks += check_parents(snapshot, route)
    report_breaks(expect, (problem for problem in gateway_breaks if in_scope(problem.subject.namespace)))
    wrong_secrets = []
    controller_breaks: list[Break] = []
    for request in snapshot.derive(routed_requests):
        if (backend := request.route) and in_scope(backend.route.namespace):
            wrong_secrets += check_secret_name(snapshot, backend) + check_default_certificate(snapshot, backend)
            controller_breaks += ingress_backend.check_request(snapshot, request)
            if isinstance(backend.route, VirtualService):
                report_breaks(expect, check_backend(snapshot, backend, request.service))
    report_breaks(expect, controller_breaks)
    distinct_wrong_secrets = {(problem.subject.reference, problem.target): problem for problem in wrong_secrets}
    report_breaks(expect, distinct_wrong_secrets.values())


def _check_backend(target: RouteTarget, snapshot: Snapshot, expect: Expect) -> None:
    """Check that the Service to which one backend of a route leads exists, and that the route can use it.

    `target` is that backend. A redirect needs no Service, and Knative creates its own. A broken backend that gets no
    requests because its weight is 0 is only advice. In manifests, a missing Service is unknown if something else may
    create or install it.
    """
    route = target.route
    service_name = "/".join(target.service)
    namespace, name = target.service
    service = snapshot.get_object(Service, *target.service)
    if not name and route.kind == "Ingress" and route.api_version.endswith("/v1beta1"):
        expect.uncertain(route, f"the backends of {route.api_version} are not read; APP-33 reports that version")
    elif not name:
        expect(route, False, "has a backend that names no Service", path=target.path)
    elif is_redirected(snapshot, target):
        expect(route, True)
    elif not covers_namespace(snapshot, namespace):
        detail = "was not checked: these manifests don't describe its namespace"
        expect.note(f"{route.reference}: Service {service_name} {detail}")
    elif target.has_zero_weight and not target.carries_requests:
        is_usable = service is not None and not any(check_backend(snapshot, target, service))
        is_usable = is_usable or bool(snapshot.get_object(KnativeService, *target.service))
        problem = f"can't use its backend Service {service_name}, so requests will fail once its weight is above 0"
        expect(route, is_usable, problem, path=target.path, value=name, target=target.identify(name), minor=True)
    elif service is not None:
        expect(route, True)
        report_breaks(expect, check_backend(snapshot, target, service))
    elif snapshot.get_object(KnativeService, *target.service):
        expect(route, True)  # Knative creates it
    elif owner := possible_owner(snapshot, namespace, name):
        expect.uncertain(
            route, f"its backend Service {service_name} is not in these manifests, but {owner} may create it"
        )
    elif _may_be_installed_separately(target, snapshot):
        detail = "is not in these manifests, nor is any other Service or workload of its namespace"
        expect.uncertain(route, f"its backend Service {service_name} {detail}")
    else:
        expect.present(
            route,
            False,
            f"its backend Service {service_name} does not exist",
            path=target.path,
            value=name,
            target=target.identify(name),
            kinds=[Service, KnativeService],
            namespaces=[namespace],
        )


def _may_be_installed_separately(target: RouteTarget, snapshot: Snapshot) -> bool:
    """Return whether the manifests hold the route, but no Service or workload in the namespace of its backend.

    The result is false if the route's directory has a Service of that name in another namespace. The route then
    probably means that Service, and has the wrong namespace.
    """
    namespace, name = target.service
    if snapshot.live:
        return False
    long_running = (workload for workload in snapshot.derive(all_workloads) if workload.kind not in ("Job", "CronJob"))
    if snapshot.list_in_namespace(Service, namespace) or any(each.namespace == namespace for each in long_running):
        return False
    directory = Path(target.route.file).parent
    namesakes = (service for service in snapshot.list_objects(Service) if service.name == name)
    return all(Path(service.file).parent != directory for service in namesakes)
