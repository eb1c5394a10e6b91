"""Checks that the address in a caller's settings has a name that resolves and a port that leads to the pods.

A break is a problem that makes requests fail without any disruption. A call is an address in a caller's settings.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.dependencies import Call
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.services import pod_specs_behind
from evenkeel.kube.snapshot.views.sidecars import MESH_PROXY_NAMES, may_be_injected_port
from evenkeel.model.reachability.request import Break, Certainty, Request

_Problem = tuple[str, str, Certainty]
"""What is wrong with an address, the remedy, and how sure that is."""


def check_request(snapshot: Snapshot, request: Request) -> Iterator[Break]:
    """Yield a break if the caller can't resolve the Service's name, and one if it calls a port that leads nowhere.

    A break is only possible if the caller has or may get a mesh sidecar, which can redirect the connection.
    """
    if (call := request.call) is None:
        return
    caller, service = request.clients[0], request.service.reference
    problems = {"name": _name_problem(caller.spec, call), "port": _port_problem(snapshot, request, call)}
    for part, problem in problems.items():
        if problem is None:
            continue
        what, remedy, certainty = problem
        has_proxy = any(container.name in MESH_PROXY_NAMES for container in caller.spec.running_containers)
        if has_proxy or may_be_injected_port(snapshot, [caller.namespace], ""):
            what, certainty = f"{what}, but a sidecar may redirect it", Certainty.POSSIBLE
        yield Break(
            subject=caller.object,
            code=CauseCode.WRONG_ADDRESS,
            control="ACC-01",
            what=f"{call.setting} names {service} {what}",
            summary=f"its address for {service} has a wrong {part}",
            remedy=remedy,
            certainty=certainty,
            target=f"{part} of {service}",
        )


def _name_problem(pod: PodSpec, call: Call) -> _Problem | None:
    """Return a problem if only cluster DNS knows the called name, but the pod's DNS policy bypasses cluster DNS.

    The problem is never certain, because some installers point the nodes' resolvers at cluster DNS.

    Source: Kubernetes documentation, "DNS for Services and Pods", section "Pod's DNS Policy".
    """
    is_cluster_first = pod.dns_policy in ("", "ClusterFirst")
    if not call.cluster_name or not (pod.dns_policy in ("Default", "None") or (is_cluster_first and pod.host_network)):
        return None
    servers = (pod.dns_config.nameservers if pod.dns_config else None) or ()
    if not all(map(_is_public, servers)):  # a private name server may be cluster DNS, or a cache of it
        return None
    reason = "hostNetwork" if is_cluster_first else f"dnsPolicy {pod.dns_policy}"
    remedy = f"Set dnsPolicy to {'ClusterFirstWithHostNet' if pod.host_network else 'ClusterFirst'}"
    return f"by a name that only cluster DNS has, which a pod with {reason} does not ask", remedy, Certainty.LIKELY


def _is_public(address: str) -> bool:
    try:
        return ip_address(address).is_global
    except ValueError:
        return False


def _port_problem(snapshot: Snapshot, request: Request, call: Call) -> _Problem | None:
    """Return the description, remedy and certainty of a problem with the port that is called, or None.

    A cluster IP forwards only the ports of its Service. A headless Service leads directly to pods, which may listen on
    a port that they do not declare, so a problem with such a port is never certain.

    Source: Kubernetes documentation, "Service".
    """
    ports = request.service.spec.ports or ()
    if not call.port:
        return None
    if not request.service.headless:
        if request.ports or not ports:  # the Service has the port that is called, or has none to compare it with
            return None
        numbers = " or ".join(dict.fromkeys(str(port.port) for port in ports))
        certainty = Certainty.CERTAIN if request.certain and call.certain else Certainty.LIKELY
        return (
            f"with another port than its {numbers}",
            f"Call port {numbers}, or add the port to the Service",
            certainty,
        )
    containers = (
        container
        for spec in snapshot.derive(pod_specs_behind, request.service)
        for container in spec.running_containers
    )
    declared = {port.container_port for container in containers for port in container.ports or ()}
    if call.port in declared or any(port.target == call.port for port in ports):
        return None
    calls_service_port = any(port.port == call.port for port in ports)
    if not (declared or calls_service_port):  # nothing shows on which port the pods listen
        return None
    what = "with a port that its pods do not declare, and a headless Service maps no port to its targetPort"
    remedy = "Call the port on which the pods listen, or declare it as a containerPort"
    return what, remedy, Certainty.LIKELY if calls_service_port else Certainty.POSSIBLE
