"""Finds pods that become endpoints of a Service because its selector is too broad, but do not serve its port."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.workload import CronJob
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import probed_ports, targets_container_port
from evenkeel.kube.snapshot.views.services import workloads_behind
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import ARGO_HOOK_ANNOTATION, HELM_HOOK_ANNOTATION, Workload
from evenkeel.model.reachability.entries import client_ports, serves_only_metrics
from evenkeel.model.reachability.request import Break

_BATCH_KINDS = ("Job", "CronJob")


def check_service(snapshot: Snapshot, service: Service) -> Iterator[Break]:
    """Yield a break for each Job, CronJob or other program whose pods get a share of the Service's requests.

    A pod is an endpoint once it is Ready, which without a readiness probe is as soon as it runs. Only a targetPort that
    is a name leaves out the pods that don't declare it.

    Source: Kubernetes documentation, "EndpointSlices".
    """
    workloads = snapshot.derive(workloads_behind, service)
    if len(workloads) < 2 or service.headless or serves_only_metrics(service):
        return
    running = [workload for workload in workloads if workload.kind not in _BATCH_KINDS and _pod_count(workload)]
    reported = set()
    for port in client_ports(service):
        servers = [workload for workload in running if _serves(workload, port)]
        for workload in workloads:
            if workload in reported or not _is_endpoint(workload, port):
                continue
            if workload.kind in _BATCH_KINDS:
                is_foreign = bool(running) and _runs_unprobed(workload)
            else:
                is_foreign = _is_other_program(workload, port, servers)
            if is_foreign:
                reported.add(workload)
                yield _break(service, workload, port, servers or running)


def _break(service: Service, workload: Workload, port: ServicePort, servers: Sequence[Workload]) -> Break:
    foreign = _pod_count(workload) or 1
    share = f"{foreign} in {foreign + sum(map(_pod_count, servers))} requests"
    when = " while it runs" if workload.kind in _BATCH_KINDS else ""
    return Break(
        subject=service,
        code=CauseCode.FOREIGN_PODS,
        control="ACC-01",
        what=f"also selects the pods of {workload.reference}, which don't serve port {port.target}, "
        f"so {share} fail{when}",
        summary=f"{share} go to {workload.reference}{when}",
        remedy="Give those pods other labels, or add a label to the selector that they lack",
        path="spec.selector",
        value=service.spec.selector,
        target=workload.reference,
        partial=True,
    )


def _pod_count(workload: Workload) -> int:
    if workload.snapshot.live:
        return len(workload.ready_pods)
    return workload.effective_replicas if workload.replicated else 1


def _declares(workload: Workload, port: ServicePort) -> bool:
    return any(targets_container_port(port, declared) for _, c in workload.containers for declared in c.ports or ())


def _serves(workload: Workload, port: ServicePort) -> bool:
    return _declares(workload, port) or any(
        port.target in probed_ports(container) for _, container in workload.containers
    )


def _is_endpoint(workload: Workload, port: ServicePort) -> bool:
    return not isinstance(port.target, str) or _declares(workload, port)


def _runs_unprobed(job: Workload) -> bool:
    """Return whether pods of a Job or CronJob run beside the servers, and no probe keeps them unready."""
    if any(container.readiness_probe is not None for _, container in job.containers):
        return False
    if isinstance(job.object, CronJob):
        return not job.object.spec.suspend
    if job.snapshot.live:
        return bool(job.ready_pods)
    # An ordinary Job counts. A hook counts only if it runs in an upgrade, in a sync or after the installation.
    events = job.annotations.get(HELM_HOOK_ANNOTATION) or job.annotations.get(ARGO_HOOK_ANNOTATION, "Sync")
    return any(word in events for word in ("upgrade", "post-install", "Sync"))


def _is_other_program(workload: Workload, port: ServicePort, servers: Sequence[Workload]) -> bool:
    """Return whether a running workload shows no sign of serving the port, and runs another program than `servers`.

    A workload with the same image and command as a server is assumed to serve the port without declaring it.
    """
    if not servers or not _pod_count(workload) or _serves(workload, port):
        return False
    return _program(workload) not in map(_program, servers)


def _program(workload: Workload) -> list[str]:
    """Return the first container's image and command. Flags are left out, because a canary may differ in them."""
    return [
        word
        for container in (workload.spec.containers or ())[:1]
        for word in (image_name(container.image), *(container.command or ()), *(container.args or ()))
        if not word.startswith("-")
    ]
