"""The estimated impact of one disruption on the clients of a service."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf

from msgspec import Struct

from evenkeel.base.result.matrix import Cause, Effect, Severity
from evenkeel.base.result.reasons import Reason

INDEFINITE_S = inf
NEGLIGIBLE_OUTAGE_S = 1.0
"""The longest outage, in seconds, that counts as `ok`. Connections to a pod that has just ended always break."""


class Estimate(Struct, frozen=True):
    """The predicted effect of one disruption on a service.

    `duration_s` is `INDEFINITE_S` if manual intervention is needed. `failed_fraction` is the fraction of requests that
    fail, from 0 to 1. `target` names the pod, node or zone that is disrupted. The other fields are those of a `Cell`.
    """

    effect: Effect = Effect.OK
    duration_s: float = 0.0
    failed_fraction: float = 0.0
    target: str = ""
    causes: Sequence[Cause] = ()
    possible: bool = False
    blocked: bool = False
    reason: Reason | None = None
    chain: Sequence[str] = ()
    system: str = ""  # the product with a leader, such as "postgresql", whose recovery objectives apply to the outage
    assumes_startup: bool = False  # an update leaves no pod until a new one has started, in a time that is assumed

    @property
    def severity(self) -> Severity:
        """The severity by which estimates are compared. It is ordered like `Cell.severity`, but ignores limits."""
        return Severity.of(
            self.effect,
            blocked=self.blocked,
            possible=self.possible,
            seconds=self.duration_s,
            share=self.failed_fraction,
        )

    def sort_key(self, limit_s: float | None = None) -> tuple[int, bool, bool, bool, bool, Severity]:
        """Return a sort key. A cell shows the estimate with the greatest key.

        The effect counts most. Among equal effects, the key prefers the most useful explanation, in this order: an
        outage longer than `limit_s`, a total outage that certainly never ends, the service's own outage rather than an
        inherited one, and a certain outage. Severity breaks the remaining ties.
        """
        severity = self.severity
        too_long = limit_s is not None and self.duration_s > limit_s
        endless = self.effect is Effect.OUT and self.duration_s == INDEFINITE_S and not self.possible
        return severity.rank, too_long, endless, not self.chain, severity.certain, severity


NO_IMPACT = Estimate()


def worst_estimate(estimates: Iterable[Estimate], limit_s: float | None = None) -> Estimate:
    """Return the most important estimate, the first one in a tie, or `NO_IMPACT` if there are none."""
    return max(estimates, key=lambda estimate: estimate.sort_key(limit_s), default=NO_IMPACT)


def full_outage(seconds: float, target: str, *causes: Cause) -> Estimate:
    """Return an estimate in which all requests fail for `seconds`, or `NO_IMPACT` if that is negligible."""
    return Estimate(Effect.OUT, seconds, 1.0, target, causes) if seconds > NEGLIGIBLE_OUTAGE_S else NO_IMPACT


def needs_intervention(target: str, *causes: Cause) -> Estimate:
    """Return an estimate for an outage that lasts until someone intervenes."""
    return Estimate(Effect.STUCK, INDEFINITE_S, 1.0, target, causes)
