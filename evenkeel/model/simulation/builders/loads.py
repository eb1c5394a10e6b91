"""Compares the CPU usage of each service with what its pods may use.

A demand is the number of pods, not rounded, that a CPU usage needs. A backend is the set of pods behind the same
Services, and an owner is the top-level object that manages some pods.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from functools import cache, partial
from math import ceil

from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import WHOLE_POD, Usage, UsageSource
from evenkeel.kube.snapshot.views.usage import cpu_limit, cpu_request, cpu_usage, current_usage
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.builders.scaling import read_scaling
from evenkeel.model.simulation.load import Load, Scaling, share_of_peak
from evenkeel.model.simulation.model import Backend, Owner, pods_on

UsageByWorkload = Mapping[str, dict[UsageSource, Usage]]
NEGLIGIBLE_DEMAND = 0.01
"""The fraction of a pod by which a demand may exceed the pods. Usage is not measured more exactly."""


def attach_loads(snapshot: Snapshot, backends: Sequence[Backend]) -> None:
    """Set the `load` of each owner whose usage is known, and the `pods_for_load` of its backends."""
    usage = snapshot.derive(cpu_usage)
    if not usage:
        return
    scalers = {
        f"{scaler.target.kind} {scaler.namespace}/{scaler.target.name}": scaler
        for scaler in list_if_readable(snapshot, HorizontalPodAutoscaler)
    }
    idle = cache(partial(_idle_millicores, usage))
    for backend in filter(shares_load, backends):
        for owner in dict.fromkeys(pod.owner for pod in backend.pods):
            if owner.load is None and owner.reference in usage and any(pod.ready for pod in owner.pods):
                nodes = Counter(pod.node for pod in owner.pods if pod.ready and pod.node is not None)
                spare = {node.name: idle(node) / count for node, count in nodes.items() if not node.synthetic}
                owner.load = _load(owner, usage[owner.reference], scalers.get(owner.reference), spare)
        backend.pods_for_load = max(1, ceil(backend.demand - NEGLIGIBLE_DEMAND))


def shares_load(backend: Backend) -> bool:
    """Return whether the requests of a lost pod are spread over the remaining pods. A leader's are not."""
    if not backend.services or backend.election or backend.follows_leader or backend.needs_pod_per_node:
        return False
    members = set(backend.pods)
    owners = {pod.owner for pod in members}
    return all(owner.kind != "DaemonSet" and members.issuperset(owner.pods) for owner in owners)


def _load(
    owner: Owner, sources: dict[UsageSource, Usage], scaler: HorizontalPodAutoscaler | None, spare: Mapping[str, float]
) -> Load | None:
    """Return the owner's load, or None if nothing shows how much CPU its pods can get.

    The demand is the usage divided by what one pod can get. That is its CPU limit if it has one. Otherwise it depends
    on the node: the pod's present usage plus the `spare` millicores by which it could grow there, and at least its
    request. `share` is the part of the usage that falls on today's pods before an autoscaler adds more.
    """
    pods = [pod for pod in owner.pods if pod.ready]
    spec = pods[0].replacement_info.spec  # with the defaults of a LimitRange
    scaling = read_scaling(scaler, spec) if scaler is not None else None
    usage, share = _best_usage(sources, scaling, len(pods))
    amounts = {**usage.millicores, WHOLE_POD: usage.total}
    limits = {name: cpu_limit(spec, name) for name in amounts}
    limited_demand = max((share * amounts[name] / limit for name, limit in limits.items() if limit), default=0.0)
    possible_demand = min(len(pods), share * _demand_of_main_container(usage, spec))
    if limits[WHOLE_POD]:
        return Load(usage, share, limited_demand, scaling=scaling, possible_demand=possible_demand)
    if not (spare or limited_demand or possible_demand):
        return None
    request = pods[0].info.requests.get("cpu", 0)
    current = current_usage(sources)
    used = request if current is None else current.total / len(pods)
    demand_by_node = {
        node: share * usage.total / max(1, request, used + millicores) for node, millicores in spare.items()
    }
    return Load(usage, share, limited_demand, demand_by_node, scaling, possible_demand=possible_demand)


def _demand_of_main_container(usage: Usage, spec: PodSpec) -> float:
    """Return how many pods the load needs, assuming that the main container causes all of the pods' CPU usage.

    The main container is the one with the largest CPU request. Only its limit counts, because a container can't use the
    limit of another. The result is 0 if the usage of each container is known, or if there is only one container.
    """
    if WHOLE_POD not in usage.millicores or len(spec.running_containers) < 2:
        return 0
    limit = cpu_limit(
        spec, max((container.name for container in spec.running_containers), key=partial(cpu_request, spec))
    )
    return usage.total / limit if limit else 0


def _best_usage(sources: dict[UsageSource, Usage], scaling: Scaling | None, replicas: int) -> tuple[Usage, float]:
    """Return the usage to evaluate, and the share of it that today's pods get before an autoscaler adds more.

    The peak from Prometheus is used if today's share of it exceeds the current usage. Otherwise the current usage is
    used in full, if it is known.
    """
    now = current_usage(sources)
    peak = sources.get(UsageSource.PROMETHEUS) or next(iter(sources.values()))
    share = share_of_peak(peak, scaling, replicas)
    if scaling is not None and not (scaling.targets or scaling.obstacle):
        # The autoscaler follows metrics other than CPU, so the peak is assumed to be spread over its maximum of pods.
        share = min(1.0, replicas / max(1, scaling.maximum))
    is_peak = peak.source is UsageSource.PROMETHEUS
    return (peak, share) if now is None or (is_peak and share * peak.total > now.total) else (now, 1.0)


def _idle_millicores(usage: UsageByWorkload, node: NodeInfo) -> float:
    """Return the CPU of a node that no pod uses now. A pod whose usage is not known uses what it requests."""
    used = 0.0
    for pod in pods_on(node):
        now = current_usage(usage.get(pod.owner.reference, {}))
        used += pod.info.requests.get("cpu", 0) if now is None else now.total / len(pod.owner.pods)
    return max(0.0, node.allocatable.get("cpu", 0) - used)
