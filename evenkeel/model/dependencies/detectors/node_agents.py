"""Finds the workloads that call a DaemonSet's pod on their own node, at `status.hostIP` and a host port."""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.objects.workload import DaemonSet
from evenkeel.model.dependencies import telemetry
from evenkeel.model.dependencies.addresses import key_words
from evenkeel.model.dependencies.detections import Detection
from evenkeel.model.dependencies.inventory import Component, Inventory

_VARIABLE_AND_PORT = re.compile(r"\$\(([\w.-]++)\):(\d{1,5})")


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield an edge to the DaemonSet for each variable such as `http://$(HOST_IP):8500`. Telemetry is soft."""
    agents = {port: component for component in inventory.components for port in _host_ports(component)}
    for component in inventory.components if agents else ():
        for container in component.spec.containers or ():
            for variable, port in _node_addresses(container):
                if agent := agents.get(port):
                    context = frozenset(key_words(variable))
                    is_soft = telemetry.is_telemetry(component.object.name, context)
                    evidence = f"{component.reference}: env {variable} names port {port} of its node"
                    yield Edge(
                        component.reference, agent.reference, Strength.SOFT if is_soft else Strength.INFERRED, evidence
                    )


def _host_ports(component: Component) -> Iterator[int]:
    """Yield the ports that a DaemonSet opens on its nodes, and nothing for another kind of workload."""
    for container in component.spec.containers or () if isinstance(component.object, DaemonSet) else ():
        for port in container.ports or ():
            if port.host_port or component.spec.host_network:
                yield port.host_port or port.container_port


def _node_addresses(container: Container) -> Iterator[tuple[str, int]]:
    """Yield the name of each variable that holds an address on the pod's node, with the port."""
    host_ips = set()
    for variable in container.env or ():
        field = variable.value_from.field_ref if variable.value_from is not None else None
        if field is not None and field.field_path == "status.hostIP":
            host_ips.add(variable.name)
        elif host_ips:
            found = _VARIABLE_AND_PORT.findall(variable.value)
            yield from ((variable.name, int(port)) for name, port in found if name in host_ips)
