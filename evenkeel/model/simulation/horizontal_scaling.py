"""Simulates how a HorizontalPodAutoscaler reacts to overloaded pods.

The autoscaler averages CPU usage over all replicas, and counts a replica as idle if it is lost, Pending or has no
metrics. The surviving pods can't use more CPU than their limits. Losing pods therefore does not make the autoscaler add
any, unless the load is above its target.

Source: Kubernetes documentation, "Horizontal Pod Autoscaling", section "Algorithm details".
"""

from __future__ import annotations

from math import ceil, inf

from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.load import Load, Scaling
from evenkeel.model.simulation.model import Backend, Owner

METRICS_DELAY_S = 15.0
"""The assumed seconds until the metrics API shows a new load: the resolution in the manifests of metrics-server."""


def react_to_overloads(simulation: Simulation) -> Process:
    """Run the autoscaler of each workload from the moment at which one of its backends is short of pods."""
    overloaded = simulation.endpoints.overloaded
    seen: set[Backend] = set()
    scaled: set[Owner] = set()
    while (yield lambda: not seen.issuperset(overloaded)):
        for backend in [candidate for candidate in overloaded if candidate not in seen]:
            seen.add(backend)
            for owner in dict.fromkeys(pod.owner for pod in backend.pods if pod.owner not in scaled):
                scaled.add(owner)
                if owner.load is not None and (scaling := owner.load.scaling) and not scaling.obstacle:
                    simulation.start(_scale_up(simulation, owner, backend, owner.load, scaling))
                    simulation.notify()  # its first condition may hold already


def _scale_up(simulation: Simulation, owner: Owner, backend: Backend, load: Load, scaling: Scaling) -> Process:
    """Add pods to the owner whenever its autoscaler would, after the autoscaler's delays and within its policies.

    `wanted` is the number of pods at which the whole load meets the CPU target. Overloaded pods cannot use all the CPU
    that the load needs, so the autoscaler observes only the fraction that the serving pods carry.
    """
    template = next(pod for pod in owner.pods if pod.ready)
    if template.info.claims:
        return  # each further pod would need a volume of its own
    wanted = load.share * scaling.wanted(load.usage.millicores)
    period_s = simulation.cluster.timings.autoscaler_period_s
    replicas = owner.replicas
    history = [(-inf, replicas)]

    def recommendation() -> int:
        observed = wanted * min(1.0, simulation.endpoints.serving(backend) / backend.demand)
        exceeds = round(observed, 6) > round(replicas * (1 + scaling.tolerance), 6)
        return min(scaling.maximum, ceil(observed)) if exceeds else replicas

    def wants_more() -> bool:
        return recommendation() > replicas

    while (yield wants_more):
        yield simulation.sleep(METRICS_DELAY_S + period_s + scaling.stabilization_s)
        while wants_more():
            added = min(recommendation(), scaling.allowed(history, simulation.now)) - replicas
            if added > 0:
                replicas += added
                history.append((simulation.now, replicas))
                simulation.timeline.scaled[owner] = replicas
                for _ in range(added):
                    simulation.create(template)
            elif scaling.allowed(history, inf) <= replicas:
                return  # no policy ever allows another pod
            yield simulation.sleep(period_s)
