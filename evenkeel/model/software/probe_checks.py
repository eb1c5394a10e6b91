"""Works out whether a probe can succeed, and whether it checks more than its own process, such as a quorum.

The patterns that recognize such probes are in each product's file in `products/`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.kube.objects.pod import GRPC, Container, Probe
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.mounts import has_persistent_mount
from evenkeel.kube.snapshot.views.ports import probed_ports
from evenkeel.kube.snapshot.views.software import configuration_text, image_name, is_idle, program_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.catalogue import product_of
from evenkeel.model.software.product import Product
from evenkeel.model.software.replication import settings_text


def server_product(container: Container) -> Product | None:
    """Return the product whose server the container runs, or None, also for a client or a shell in its image."""
    if product_of(image_name(container.image)) is None or is_idle(container):
        return None
    return product_of(program_name(container))


def probe_text(probe: Probe | None, container: Container) -> str:
    """Return what the probe does, as `GET /path`, `tcp 5432` or its command. It is empty for gRPC or no probe."""
    if probe is not None and probe.http_get is not None:
        return f"GET {probe.http_get.path}"
    if probe is not None and probe.tcp_socket is not None:
        port = probe.tcp_socket.port
        return f"tcp {next((entry.container_port for entry in container.ports or () if entry.name == port), port)}"
    return " ".join(probe.exec.command or ()) if probe is not None and probe.exec is not None else ""


def needs_quorum(workload: Workload, container: Container, probe: Probe | None) -> bool:
    """Return whether the probe of a member fails while the members have no quorum.

    Raises:
        Unreadable: The ConfigMaps of a known product could not be read.
    """
    product = server_product(container)
    if product is None or not _matches(product.probes.needs_quorum, probe, container):
        return False
    return _depends_on_peers(workload, product)


def needs_recovery(container: Container, probe: Probe | None) -> bool:
    """Return whether the probe fails until a data store has replayed its log or loaded its data."""
    product = server_product(container)
    return product is not None and _matches(product.probes.needs_recovery, probe, container)


def needs_peers_to_start(workload: Workload, container: Container, probe: Probe | None) -> bool:
    """Return whether the probe of a member that restarts alone never succeeds. It raises like `needs_quorum`."""
    product = server_product(container)
    if product is not None and _matches(product.probes.needs_peers, probe, container):
        # A member that restarts with its data waits for the peers that are recorded in that data.
        remembers_peers = workload.effective_replicas > 1 and has_persistent_mount(workload, container)
        return remembers_peers and re.search(product.probes.clustered_if, settings_text(workload)) is not None
    if product is not None and product.probes.recovery_needs_peers and needs_recovery(container, probe):
        return _depends_on_peers(workload, product)
    return needs_quorum(workload, container, probe)


def stray_probes(workload: Workload) -> Iterator[tuple[str, str]]:
    """Yield the field path and a description of each probe that may use a port on which nothing listens.

    A container can listen on a port number that it does not declare. Such a probe is therefore reported only if another
    probe of the container uses a declared port, no Service or setting mentions the number, and no pod is healthy. A
    liveness probe with an unknown port name is not reported, because the kubelet ignores it.

    Raises:
        Unreadable: The Services or pods could not be read.
    """
    numbers = {port.container_port for _, container in workload.containers for port in container.ports or ()}
    for path, container in workload.containers:
        declared = {*numbers, *(port.name for port in container.ports or ())}
        probed = probed_ports(container)
        if probed <= declared:
            continue
        probes = {
            "startupProbe": container.startup_probe,
            "readinessProbe": container.readiness_probe,
            "livenessProbe": container.liveness_probe,
        }
        for field, probe in probes.items():
            action = (probe.http_get or probe.tcp_socket or probe.grpc) if probe is not None else None
            if action is None or action.port in declared or (not isinstance(action, GRPC) and action.host):
                continue
            if isinstance(action.port, str):
                is_stray = field != "livenessProbe" and not action.port.isdecimal()
            else:
                is_stray = not probed.isdisjoint(declared) and not _is_mentioned(workload, action.port)
            if is_stray and not _has_healthy_pod(workload):
                problem = f"the {field} of container {container.name} may always fail"
                yield f"{path}.{field}", f"{problem}: it uses port {action.port}, which is not declared"


def _is_mentioned(workload: Workload, number: int) -> bool:
    is_target = any(port.target == number for service in workload.services for port in service.spec.ports or ())
    return is_target or re.search(rf"(?<!\d){number}(?!\d)", settings_text(workload)) is not None


def _has_healthy_pod(workload: Workload) -> bool:
    by_owner = workload.snapshot.derive(indexes.pods_by_owner)
    return any(
        pod.ready and not pod.restarts for pod in by_owner.get((workload.namespace, workload.kind, workload.name), ())
    )


def _matches(pattern: str, probe: Probe | None, container: Container) -> bool:
    return bool(pattern) and re.search(pattern, probe_text(probe, container)) is not None


def _depends_on_peers(workload: Workload, product: Product) -> bool:
    """Return whether there are several replicas with an election, and no setting that lets one start alone."""
    starts_alone_pattern = product.probes.starts_alone_if
    if workload.effective_replicas < 2 or (
        starts_alone_pattern and re.search(starts_alone_pattern, settings_text(workload))
    ):
        return False
    return any(re.search(rules.enabled_by, configuration_text(workload)) for rules in product.elections)
