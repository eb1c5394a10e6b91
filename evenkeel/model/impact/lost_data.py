"""Makes an outage last if the pods that come back have lost the data that their clients need."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Effect
from evenkeel.model.impact.causes import replacement
from evenkeel.model.impact.estimate import INDEFINITE_S, Estimate
from evenkeel.model.simulation.model import Backend
from evenkeel.model.simulation.timeline import Timeline


def with_lost_data(estimate: Estimate, backend: Backend, timeline: Timeline, target: str) -> Estimate:
    """Return a `possible` stuck estimate if the pods come back without their data, and otherwise `estimate`.

    The data is lost if new pods start empty and no pod survives from which they could copy it.
    """
    if not timeline.changes.get(backend) or estimate.effect is Effect.STUCK:
        return estimate
    owner = backend.pods[0].owner
    setback = next((setback for setback in owner.setbacks if setback.code is CauseCode.COMES_BACK_EMPTY), None)
    # All pods were gone at once if the outage is total, is not a mere leader election (`system`), and the backend has
    # all of the owner's pods.
    lost_all = estimate.effect is Effect.OUT and not estimate.system and len(backend.pods) == len(owner.pods)
    if setback is None or not (lost_all or len(owner.pods) == 1 == len(backend.pods)):
        return estimate
    causes = [*estimate.causes[:1], replacement.does_not_come_back(owner, setback)]
    return Estimate(Effect.STUCK, INDEFINITE_S, 1.0, target, causes, possible=True)
