"""The estimated impact of one failure on the clients of a service."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf

from msgspec import Struct

from evenkeel.result.matrix import Cause, Effect

INDEFINITE_S = inf
NEGLIGIBLE_OUTAGE_S = 1.0
"""The longest outage, in seconds, that counts as `ok`. Connections to a pod that has just ended always break."""
_EFFECT_RANKS = {effect: rank for rank, effect in enumerate(Effect)}


class Estimate(Struct, frozen=True):
    """The predicted effect of one failure on a service.

    `duration_s` is `INDEFINITE_S` if manual intervention is needed. `failed_fraction` is the fraction of requests that
    fail, from 0 to 1. `failed_unit` names the pod, node or zone that fails.
    """

    effect: Effect = Effect.OK
    duration_s: float = 0.0
    failed_fraction: float = 0.0
    failed_unit: str = ""
    causes: Sequence[Cause] = ()
    worst_case_only: bool = False  # happens only with an unlucky pod placement, or if the leader is hit

    @property
    def sort_key(self) -> tuple[int, float, float]:
        """A key that orders estimates from the least to the most harmful."""
        return _EFFECT_RANKS[self.effect], self.duration_s, self.failed_fraction


NO_IMPACT = Estimate()


def worst_estimate(estimates: Iterable[Estimate]) -> Estimate:
    """Return the most harmful estimate, the first one in a tie, or `NO_IMPACT` if there are none."""
    worst = NO_IMPACT
    for estimate in estimates:
        if worst is NO_IMPACT or estimate.sort_key > worst.sort_key:
            worst = estimate
    return worst


def full_outage(seconds: float, failed_unit: str, *causes: Cause) -> Estimate:
    """Return an estimate in which all requests fail for `seconds`, or `NO_IMPACT` if that is negligible."""
    return Estimate(Effect.OUT, seconds, 1.0, failed_unit, causes) if seconds > NEGLIGIBLE_OUTAGE_S else NO_IMPACT


def partial_outage(seconds: float, share: float, failed_unit: str, *causes: Cause) -> Estimate:
    """Return an estimate in which a `share` (0 to 1) of requests fail for `seconds`, or `NO_IMPACT` if negligible."""
    return Estimate(Effect.PART, seconds, share, failed_unit, causes) if seconds > NEGLIGIBLE_OUTAGE_S else NO_IMPACT


def needs_intervention(failed_unit: str, *causes: Cause) -> Estimate:
    """Return an estimate for an outage or a blocked operation that lasts until someone intervenes."""
    return Estimate(Effect.STUCK, INDEFINITE_S, 1.0, failed_unit, causes)
