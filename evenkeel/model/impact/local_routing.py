"""Corrects the share of failed requests for a Service that prefers endpoints near the caller, when those fail."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Effect, Scenario
from evenkeel.model.impact.estimate import INDEFINITE_S, Estimate
from evenkeel.model.reachability.locality import Place, failed_share, preference_of
from evenkeel.model.simulation.model import Backend, SimulatedPod, Traffic, Trigger
from evenkeel.model.simulation.timeline import EndpointChange


def as_seen_by_callers(
    estimate: Estimate, backend: Backend, changes: Sequence[EndpointChange], scenario: Scenario
) -> Estimate:
    """Return the estimate, with a higher share of failed requests if the known callers prefer the failed pods.

    This applies only to a partial outage after a node failure. The share is never lowered, because there may be other
    clients. A zone failure needs no correction, because the callers in the zone fail together with their endpoints.
    """
    if not backend.near_callers or estimate.effect is not Effect.PART or scenario is not Scenario.NODE:
        return estimate
    dead = [change for change in changes if change.new is Traffic.FAILING and change.trigger is Trigger.NODE_FAILED]
    dead_nodes = {change.node for change in dead}
    callers = [place for place in _places(backend.near_callers) if place.node not in dead_nodes]
    service, preference = next((service, found) for service in backend.services if (found := preference_of(service)))
    share = failed_share(preference, callers, _places(backend.pods), _places(change.pod for change in dead))
    if round(share, 3) <= round(estimate.failed_fraction, 3):
        return estimate
    cause = Cause(
        code=CauseCode.LOCAL_ROUTING,
        object=service.reference,
        what=f"sends its callers only to near pods ({preference.setting}), also while those are on a dead node",
        remedy="Spread its callers over the zones, run its pods on two nodes of each, or remove the setting",
    )
    effect = Effect.OUT if share == 1 and estimate.duration_s != INDEFINITE_S else Effect.PART
    possible = estimate.possible or not preference.certain
    return replace(estimate, effect=effect, failed_fraction=share, causes=[cause, *estimate.causes], possible=possible)


def _places(pods: Iterable[SimulatedPod]) -> list[Place]:
    return [Place(pod.node.name, pod.node.node.zone) for pod in pods if pod.ready and pod.node is not None]
