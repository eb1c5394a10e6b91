"""Checks the address on which a container listens, as far as its arguments, variables and probes show it.

A `Break` is a problem that makes requests fail even without a disruption.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name, probed_ports, targets_container_port
from evenkeel.kube.snapshot.views.services import workloads_behind
from evenkeel.kube.snapshot.views.sidecars import may_be_injected_port
from evenkeel.kube.snapshot.views.software import config_map_entries
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.reachability.request import Break, Certainty

# Only unqualified names: those such as --metrics-bind-address or DB_HOST are for other listeners, or for clients.
_ADDRESS = re.compile(r"(?<!\S)--?(?:host|bind|listen|(?:bind|listen|http)[-_]addr(?:ess)?)[= ](\S+)")
_PORT = re.compile(r"(?<!\S)(?:--?port|PORT)[= ](\d{1,5})(?!\S)")
_LOOPBACK = re.compile(r"(?:\w+://)?(?:127\.0\.0\.1|localhost|\[?::1\]?)(?::(\d{1,5}))?")


def check_service(snapshot: Snapshot, service: Service) -> Iterator[Break]:
    """Yield a break for each Service port whose pods seem to listen on another address or port.

    The break is only possible, because the meaning of a flag is guessed. Pods with several containers or an injected
    sidecar are skipped, because a proxy may receive their requests.
    """
    workloads = [
        workload for workload in snapshot.derive(workloads_behind, service) if workload.kind not in ("Job", "CronJob")
    ]
    for index, port in enumerate(service.spec.ports or ()) if workloads and not service.headless else ():
        problems = [_problem(workload, port) for workload in workloads]
        if all(problems) and not may_be_injected_port(snapshot, [service.namespace], ""):
            yield Break(
                subject=service,
                code=CauseCode.WRONG_TARGET_PORT,
                control="ACC-01",
                what=f"port {port.port} leads to targetPort {port.target}, but {problems[0]}",
                remedy="Let the program listen on the targetPort, on all addresses",
                certainty=Certainty.POSSIBLE,
                path=f"spec.ports[{index}].targetPort",
                value=port.target,
                port=port,
            )


def _problem(workload: Workload, port: ServicePort) -> str:
    """Return why the workload's only container may not listen on the port's targetPort, or an empty string.

    There are two such cases. In the first, its settings name only loopback addresses, and one of them is for the
    targetPort. In the second, its settings and its probes agree on another port, and no probe, setting or ConfigMap
    mentions the targetPort. The second case is skipped if the container declares the targetPort among several named
    ports.
    """
    if len(workload.containers) != 1 or is_metrics_port_name(port.name):
        return ""
    container = workload.containers[0][1]
    declared = [
        container_port for container_port in container.ports or () if targets_container_port(port, container_port)
    ]
    target = str(declared[0].container_port if declared else port.target)
    text = _settings(container)
    addresses = _ADDRESS.findall(text)
    loopback = [found for address in addresses if (found := _LOOPBACK.fullmatch(address))]
    configured_ports = {
        *_PORT.findall(text),
        *(address.rpartition(":")[2] for address in addresses if re.search(r":\d+$", address)),
    }
    # An address without a port is for the targetPort, unless the settings name only other ports.
    may_use_target = not configured_ports or target in configured_ports
    is_target_on_loopback = any(match[1] == target if match[1] else may_use_target for match in loopback)
    if is_target_on_loopback and len(loopback) == len(addresses):
        return f"container {container.name} may listen only on the loopback address"
    if not configured_ports or not target.isdigit():
        return ""
    ports_by_name = {declared_port.name: declared_port.container_port for declared_port in container.ports or ()}
    probed = {str(ports_by_name.get(str(probed_port), probed_port)) for probed_port in probed_ports(container)}
    if target in probed or probed.isdisjoint(configured_ports) or (declared and len(ports_by_name) > 1):
        return ""
    files = (content for _, _, content in config_map_entries(workload))
    if any(re.search(rf"(?<!\d){target}(?!\d)", content) for content in (text, *files)):
        return ""
    return f"the settings and probes of container {container.name} show only port {min(probed & configured_ports)}"


def _settings(container: Container) -> str:
    variables = (f"{variable.name}={variable.value}" for variable in container.env or ())
    return re.sub("[\"']", "", " ".join([*(container.command or ()), *(container.args or ()), *variables]))
