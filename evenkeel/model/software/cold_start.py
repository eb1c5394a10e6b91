"""Finds workloads that run now, but could not start again after all of their pods have stopped.

Source: Kubernetes documentation, "StatefulSets" (pod management policies) and "DNS for Services and Pods".
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from evenkeel.base.result.dependencies import Edge
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software.probe_checks import needs_peers_to_start
from evenkeel.model.software.replication import settings_text

_LEGACY_PUBLISH_ANNOTATION = "service.alpha.kubernetes.io/tolerate-unready-endpoints"
_PARALLEL = "Set podManagementPolicy to Parallel; to change it, recreate the StatefulSet with --cascade=orphan"
_WAIT_CONDITION = re.compile(r"\b(?:until|while\s+!)\s([^\n;]{1,300})")
_SUCCESSFUL_EXIT = r"\bexit\b(?![ \t]+[1-9])"  # an init container that fails is started again
_LEAVES_LOOP = re.compile(rf"\b(break|return)\b|{_SUCCESSFUL_EXIT}")
_SKIPS_LOOP = re.compile(rf"{_SUCCESSFUL_EXIT}|(&&|\|\|)[\s(]{{0,20}}$|\btimeout\s[^\n;]{{0,100}}$")
_SECOND_CONDITION = re.compile(r"^until.*\|\||^while.*&&")
_BLOCKS = ((r"\bif\s", r"\bfi\b"), (r"\bcase\s", r"\besac\b"), (r"\{", r"\}"))
_MAX_SCRIPT_LENGTH = 20_000
_NETWORK_CLIENT = re.compile(r"\b(curl|wget|nc|ncat|grpcurl|grpc[_-]health[_-]probe)\b")


class Deadlock(NamedTuple):
    """Why no first pod becomes Ready, what to change, and the field of the workload that shows it."""

    problem: str
    remedy: str
    path: str


def deadlock(workload: Workload) -> Deadlock | None:
    """Return why the workload's pods would wait for each other forever, or None.

    Raises:
        Unreadable: The Services, or the ConfigMaps of a known product, could not be read.
    """
    return _in_probes(workload) or next(_in_init_containers(workload), None)


def _is_ordered(workload: Workload) -> bool:
    return isinstance(workload.object, StatefulSet) and workload.object.spec.pod_management_policy != "Parallel"


def _publishes_unready(service: Service) -> bool:
    return service.spec.publish_not_ready_addresses or service.annotations.get(_LEGACY_PUBLISH_ANNOTATION) == "true"


def _names(text: str, host: str) -> bool:
    return re.search(rf"(?<![\w-]){re.escape(host)}(?![\w-])", text) is not None


def _in_probes(workload: Workload) -> Deadlock | None:
    """Return the deadlock of a StatefulSet whose pods pass their probes only once they reach their peers, or None.

    The peers are out of reach if the pods are created in order, or if they find each other through a headless Service
    that lists only Ready pods.
    """
    if not isinstance(workload.object, StatefulSet):
        return None
    probes = ((c, probe) for _, c in workload.containers for probe in (c.readiness_probe, c.startup_probe))
    if not any(needs_peers_to_start(workload, container, probe) for container, probe in probes):
        return None
    problem = "can't start from nothing: a pod is Ready only with its peers"
    if _is_ordered(workload):
        return Deadlock(f"{problem}, which are created only after it is Ready", _PARALLEL, "spec.podManagementPolicy")
    service_name = workload.object.spec.service_name
    peer_service = next(
        (candidate for candidate in workload.services if candidate.name == service_name and candidate.headless), None
    )
    if peer_service is None or _publishes_unready(peer_service) or not _names(settings_text(workload), service_name):
        return None
    remedy = f"Set publishNotReadyAddresses in {peer_service.reference}, and give clients another Service"
    return Deadlock(f"{problem}, whose names resolve only after they are Ready", remedy, "spec.serviceName")


def _in_init_containers(workload: Workload) -> Iterator[Deadlock]:
    """Yield a deadlock for each init container that waits in a loop for pods of its own workload.

    It may wait for the second pod of an ordered StatefulSet, or for a Service that has only this workload's Ready pods.
    Sidecars are skipped, because the pod does not wait for them to finish.
    """
    for index, container in enumerate(workload.spec.init_containers or ()):
        awaited = _awaited(_script(container))
        if not awaited or container.restart_policy == "Always":
            continue
        problem = f"can't start from nothing: init container {container.name} waits for"
        path = f"{workload.spec_path}.initContainers[{index}]"
        if _is_ordered(workload) and _names(awaited, f"{workload.name}-1"):
            yield Deadlock(f"{problem} a pod that is created only after the first is Ready", _PARALLEL, path)
        for service in workload.services:
            host = re.search(rf"(?:\s|//|-\d\.){re.escape(service.name)}(?=[\s:/]|$|\.{workload.namespace}\b)", awaited)
            # The name of a Service with a cluster IP resolves even if none of its pods is Ready.
            resolves_anyway = not service.headless and re.search(r"nslookup|getent|\bdig\b", awaited)
            if host and not resolves_anyway and not _publishes_unready(service) and _is_alone(workload, service):
                remedy = "Let the first pod start without its peers"
                yield Deadlock(f"{problem} {service.reference}, which has only its own Ready pods", remedy, path)


def _script(container: Container) -> str:
    return " ".join([*(container.command or ()), *(container.args or ())])


def _awaited(script: str) -> str:
    """Return the conditions of the loops without a way out. Most scripts let the first member go ahead."""
    loops = _WAIT_CONDITION.finditer(script, 0, _MAX_SCRIPT_LENGTH)
    return " ".join(loop[1] for loop in loops if not _has_way_out(script, loop))


def _has_way_out(script: str, loop: re.Match[str]) -> bool:
    """Return whether the script may skip the loop, or leave it although what it waits for has not happened."""
    before, rest = script[: loop.start()], script[loop.start() : _MAX_SCRIPT_LENGTH]
    # Cut `rest` off at the `done` that closes this loop.
    depth = 0
    for keyword in re.finditer(r"[;\n]\s{0,100}(do|done)\b", rest):
        depth += 1 if keyword[1] == "do" else -1
        if depth == 0:
            rest = rest[: keyword.end()]
            break
    # A loop inside an unclosed `if`, `case` or `{` may never be entered.
    is_guarded = any(len(re.findall(start, before)) > len(re.findall(end, before)) for start, end in _BLOCKS)
    return is_guarded or bool(
        _SKIPS_LOOP.search(before) or _SECOND_CONDITION.search(loop[0]) or _LEAVES_LOOP.search(rest)
    )


def _is_alone(workload: Workload, service: Service) -> bool:
    """Return whether no other workload has pods behind the Service."""
    others = (
        neighbor for neighbor in workload.snapshot.derive(all_workloads) if neighbor.namespace == workload.namespace
    )
    return not any(other is not workload and service in other.services for other in others)


def may_wait(workload: Workload) -> bool:
    """Return whether an init container, a command or a probe may keep the workload's pods from becoming Ready."""
    return bool(workload.spec.init_containers) or any(_conditions(workload))


def _conditions(workload: Workload) -> Iterator[tuple[str, str]]:
    """Yield the field path and text of each network request that must succeed before a running container is Ready."""
    for path, container in workload.containers:
        script = _script(container)
        awaited = _awaited(script)
        in_background = re.search(r"\bdone\W{0,4}(?<!&)&(?!&)", script)
        if _NETWORK_CLIENT.search(awaited) and not in_background:
            yield f"{path}.{'args' if container.args else 'command'}", awaited
        for field, probe in (("readinessProbe", container.readiness_probe), ("startupProbe", container.startup_probe)):
            command = " ".join(probe.exec.command or ()) if probe and probe.exec else ""
            # `|| exit 1` still fails the probe. After any other `||`, `;` or `if`, it may pass without the request.
            command = re.sub(r"\|\|\s*exit [1-9]\d*", "", command)
            if _NETWORK_CLIENT.search(command) and not re.search(r"\|\||;|\bif\b", command):
                yield f"{path}.{field}", command


def _waiting_field(workload: Workload, edge: Edge, services: Mapping[str, Service]) -> str:
    """Return the path of the field that makes a new pod wait for the edge's target, or an empty string."""
    if edge.at_start:  # a new pod is known to start only while the target is up
        return f"{workload.spec_path}.initContainers"
    service = services.get(edge.target)
    if service is None or _publishes_unready(service) or service in workload.services:
        return ""
    host = rf"(?:[\s=@]|//){re.escape(service.name)}(?![\w-])"
    return next((path for path, text in _conditions(workload) if re.search(host, text)), "")


def waiting_cycles(workloads: Sequence[Workload], edges: Sequence[Edge]) -> Iterator[tuple[Workload, str, str]]:
    """Yield each workload that waits for a Service that in turn waits for it, with that Service and the field path.

    The `edges` are the dependencies between workloads and Services. The cycle may lead through further workloads. Each
    workload is yielded at most once, with the path of the field that makes its new pods wait.
    """
    sources = {workload.reference: workload for workload in workloads if may_wait(workload)}
    services = {service.reference: service for workload in sources.values() for service in workload.services}
    # For each workload, this maps the Services that it waits for to the field that makes it wait.
    awaited: dict[str, dict[str, str]] = defaultdict(dict)
    for edge in edges:
        if edge.source in sources and (path := _waiting_field(sources[edge.source], edge, services)):
            awaited[edge.source][edge.target] = path
    waiting = [workload for workload in workloads if workload.reference in awaited] if len(awaited) > 1 else []
    behind: dict[str, list[Workload]] = defaultdict(list)
    for workload in workloads if waiting else ():
        for service in workload.services:
            behind[service.reference].append(workload)
    # A Service with several workloads works as soon as one of them has started.
    sole_workload = {
        service: service_workloads[0].reference
        for service, service_workloads in behind.items()
        if len(service_workloads) == 1
    }
    needs = {
        source: [sole_workload[target] for target in targets if target in sole_workload]
        for source, targets in awaited.items()
    }
    for workload in waiting:
        for target, path in awaited[workload.reference].items():
            if target in sole_workload and _reaches(needs, sole_workload[target], workload.reference):
                yield workload, target, path
                break


def _reaches(needs: Mapping[str, Sequence[str]], start: str, goal: str) -> bool:
    seen, pending = {start}, [start]
    while pending and goal not in seen:
        new = set(needs.get(pending.pop(), ())) - seen
        seen |= new
        pending += new
    return goal in seen
