"""Estimates the requests that may fail because a deleted pod stops before its clients have stopped using it.

The kubelet stops a pod while its endpoint is still being removed. That race does not depend on what else happens, so it
is not simulated: most pods have it, and the simulation could otherwise never end early.

A backend is the set of pods behind a service, and an owner is the object that manages a group of pods.

Source: Kubernetes documentation, "Pod Lifecycle".
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress

from evenkeel.base.result.matrix import Cause, Effect
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.model.impact.causes import traffic
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S, Estimate
from evenkeel.model.impact.release_labels import selector_races
from evenkeel.model.simulation.builders.lifecycles import ENDPOINT_REMOVAL_S
from evenkeel.model.simulation.builders.load_balancers import DEREGISTRATION_S
from evenkeel.model.simulation.model import Backend, Owner, SimulatedPod, pods_on
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.scenarios.drain import Drain
from evenkeel.model.simulation.scenarios.rollout import Rollout
from evenkeel.model.simulation.scenarios.upgrade import Upgrade
from evenkeel.model.simulation.simulate import Disruption


class Races:
    """Finds termination races, in which a deleted pod stops while clients still send it requests.

    An instance serves one snapshot, and caches the cause for each owner.
    """

    def __init__(self) -> None:
        self._causes: dict[Owner, list[Cause]] = {}

    def of(self, disruption: Disruption, target: str) -> dict[str, Estimate]:
        """Return a `possible` partial outage for each backend, by its key, of which a pod may stop too early.

        The share of failed requests is that of the pods which are deleted together. For a rollout, the result also has
        a total outage for each Service whose selector changes with the release.
        """
        estimates: dict[str, Estimate] = {}
        for pods in _deleted_together(disruption):
            by_backend = defaultdict(list)
            for pod in pods:
                for backend in filter(_depends_on_endpoints, pod.backends):
                    by_backend[backend].append(pod)
            for backend, members in by_backend.items():
                pod = max(members, key=_race_s)
                # If no other pod served, the simulation would report an outage that outweighs the race. So assume that
                # at least one other pod serves, and keep the share below 1.
                serving = max(2, backend.serving)
                share = min(len(members), serving - 1) / serving
                if backend.key not in estimates or share > estimates[backend.key].failed_fraction:
                    causes = self._causes_of(pod)
                    estimates[backend.key] = Estimate(Effect.PART, _race_s(pod), share, target, causes, True)
        if isinstance(disruption, Rollout):
            return estimates | selector_races(disruption.owner, target)
        return estimates

    def _causes_of(self, pod: SimulatedPod) -> list[Cause]:
        """Return the cause of the pod's race as a list of one. It is cached for all pods of the same owner."""
        owner = pod.owner
        if owner not in self._causes:
            if needed_s := pod.lifecycle.cut_short_of_s:  # the grace period ends before this shutdown delay does
                cause = traffic.grace_period_too_short(owner, needed_s)
            elif pod.lifecycle.deregistration_delay_s:
                cause = traffic.stops_before_deregistration(owner)
            elif _health_check_race_s(pod):
                cause = traffic.stops_before_health_check(owner)
            else:
                cause = traffic.no_shutdown_delay(owner)
            self._causes[owner] = [cause]
        return self._causes[owner]


def deaths_behind_proxies(backends: Iterable[Backend]) -> dict[str, Estimate]:
    """Return a `possible` partial outage for each backend, by its key, whose proxy notices a pod's death late.

    No preStop hook helps a pod that dies. Callers inside the cluster do not pass the proxy, and inherit nothing.
    """
    return {
        backend.key: Estimate(
            Effect.PART, reload.seconds, 1 / backend.serving, "", [traffic.slow_proxy_reload(reload)], possible=True
        )
        for backend in backends
        if (reload := backend.proxy_reload) and reload.seconds > NEGLIGIBLE_OUTAGE_S and backend.serving > 1
    }


def _depends_on_endpoints(backend: Backend) -> bool:
    """Return whether the backend's clients rely on a Service to stop sending requests to a deleted pod.

    The clients of a quorum that has only headless Services don't: they know all members, and turn to another one.
    """
    return any(not service.headless or backend.election is None for service in backend.services)


def _deleted_together(disruption: Disruption) -> Iterable[Sequence[SimulatedPod]]:
    """Yield the groups of pods with a race that the disruption deletes at the same time."""
    if isinstance(disruption, Rollout):
        owner = disruption.owner
        pods = list(filter(_has_race, owner.pods))
        if pods and owner.kind not in ("ReplicaSet", "ReplicationController", "Pod", "Node"):
            by_backends = defaultdict(list)
            for pod in pods:
                by_backends[pod.backends].append(pod)
            yield from (group[: _batch_size(owner)] for group in by_backends.values())
    elif isinstance(disruption, Drain):
        yield _evicted(pod for node in disruption.nodes for pod in pods_on(node))
    elif isinstance(disruption, Upgrade):
        yield from (_evicted(pods_on(node)) for node in disruption.nodes)


def _has_race(pod: SimulatedPod) -> bool:
    return pod.ready and _race_s(pod) > 0


def _race_s(pod: SimulatedPod) -> float:
    """Return the seconds for which requests to the pod may fail after its deletion, or 0 if it has no race.

    A proxy that applies endpoint changes only at intervals makes the race longer.
    """
    seconds = max(pod.lifecycle.race_s, _health_check_race_s(pod))
    for backend in pod.backends:
        if reload := backend.proxy_reload:
            seconds = max(seconds, ENDPOINT_REMOVAL_S + reload.seconds - pod.lifecycle.terminates_after_s)
    return seconds


def _health_check_race_s(pod: SimulatedPod) -> float:
    """Return the seconds for which a load balancer may still use the pod's node after the pod has stopped, or 0.

    With externalTrafficPolicy Local, a node that has lost its last pod drops requests until a health check fails. A pod
    that is itself a load balancer's target has no such race, because its `on_deletion` steps last until it is
    deregistered.
    """
    for backend in pod.backends:
        for service in backend.services:
            if service.spec.external_traffic_policy == "Local" and service.spec.type == "LoadBalancer":
                return max(0, DEREGISTRATION_S - pod.lifecycle.on_deletion[-1].after_s)
    return 0


def _batch_size(owner: Owner) -> int:
    """Return how many of the owner's pods a rollout replaces at once."""
    with suppress(InvalidValueError):
        if owner.workload is not None and (bounds := rollout_bounds(owner.workload, owner.replicas)):
            return max(1, bounds.unavailable, bounds.surge)
    return 1


def _evicted(pods: Iterable[SimulatedPod]) -> list[SimulatedPod]:
    """Return the pods with a termination race that a drain evicts at once, as far as their disruption budgets allow.

    One pod is included even if its budget allows no eviction now, because it may be evicted later.
    """
    evicted = []
    evicted_per_group: Counter[object] = Counter()
    for pod in filter(_has_race, pods):
        allowed = min((budget.healthy - budget.desired_healthy for budget in pod.budgets), default=None)
        group = pod.budgets, pod.backends
        if controller_for(pod.owner).evictable and (allowed is None or evicted_per_group[group] < max(1, allowed)):
            evicted_per_group[group] += 1
            evicted.append(pod)
    return evicted
