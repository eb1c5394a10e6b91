"""Checks that each port of a Service leads to a port on which a container listens.

A `Break` is a problem that makes requests fail even without a disruption.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import (
    check_target_port,
    is_metrics_port_name,
    probed_ports,
    targets_container_port,
)
from evenkeel.kube.snapshot.views.services import pod_specs_behind, workloads_behind
from evenkeel.kube.snapshot.views.sidecars import may_be_injected_port
from evenkeel.kube.snapshot.views.software import config_map_entries
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.reachability.request import Break, Certainty

_AUXILIARY_PORT = re.compile(r"health|probe|admin|status|manage|ready|live|debug|monitor")


def check_service(snapshot: Snapshot, service: Service) -> Iterator[Break]:
    """Yield a break for each targetPort that no container declares.

    A named port must be declared, so its break is certain unless an injected sidecar may declare it. A container may
    listen on an undeclared number, so that break is certain only if the declared ports and the probes agree on another
    port. All other breaks are `UNCHECKED`, which makes the control's verdict unknown.

    Source: Kubernetes documentation, "Service", section "Port definitions".
    """
    specs = snapshot.derive(pod_specs_behind, service)
    for index, port in enumerate(service.spec.ports or ()) if specs else ():
        # `is_declared` is False if the port is known to be missing, and None for a number that is not declared.
        is_declared, declared = check_target_port(port, specs)
        if is_declared:
            continue
        what = f"port {port.port} leads to targetPort {port.target}, which no container declares; declared: {declared}"
        certainty = Certainty.UNCHECKED
        if is_declared is None and not _listens_elsewhere(snapshot, service, port):
            what += ". A container may listen on it anyway"
        elif may_be_injected_port(snapshot, [service.namespace], str(port.target)) and is_declared is False:
            what += ". An injected sidecar may declare it"
        else:
            what += ", where the probes go too" if is_declared is None else ""
            certainty = Certainty.CERTAIN
        yield Break(
            subject=service,
            code=CauseCode.WRONG_TARGET_PORT,
            control="ACC-01",
            what=what,
            summary=f"no container has its targetPort {port.target}",
            remedy="Set targetPort to a port that the container declares",
            certainty=certainty,
            path=f"spec.ports[{index}].targetPort",
            value=port.target,
            port=port,
        )


def _listens_elsewhere(snapshot: Snapshot, service: Service, port: ServicePort) -> bool:
    """Return whether the workloads behind the Service seem to listen on a different port than the targetPort.

    For each workload, all containers must declare ports, one must be probed on a port for clients that no Service leads
    to, and no setting may mention the targetPort.
    """
    workloads = [
        workload for workload in snapshot.derive(workloads_behind, service) if workload.kind not in ("Job", "CronJob")
    ]
    if not workloads or service.headless or is_metrics_port_name(port.name):
        return False
    if may_be_injected_port(snapshot, [service.namespace], ""):
        return False
    return all(
        all(container.ports for _, container in workload.containers)
        and any(_has_unused_port(container, workload) for _, container in workload.containers)
        and not _mentions(workload, port.target)
        for workload in workloads
    )


def _has_unused_port(container: Container, workload: Workload) -> bool:
    """Return whether the container is probed on a port that seems meant for clients, but that no Service targets."""
    probed = probed_ports(container)
    service_ports = [port for service in workload.services for port in service.spec.ports or ()]
    return any(
        not probed.isdisjoint((declared.container_port, declared.name))
        and not (is_metrics_port_name(declared.name) or _AUXILIARY_PORT.search(declared.name))
        and not any(targets_container_port(port, declared) for port in service_ports)
        for declared in container.ports or ()
    )


def _mentions(workload: Workload, number: int | str) -> bool:
    """Return whether a probe, a command line, a variable or a ConfigMap of the workload has this number."""
    texts = [content for _, _, content in config_map_entries(workload)]
    for _, container in workload.containers:
        texts += (
            *(container.command or ()),
            *(container.args or ()),
            *(variable.value for variable in container.env or ()),
        )
        texts += map(str, probed_ports(container))
    return re.search(rf"(?<!\d){number}(?!\d)", "\n".join(texts)) is not None
