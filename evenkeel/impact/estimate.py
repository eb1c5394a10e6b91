"""One possible loss, and what clients would notice of it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf

from msgspec import Struct

from evenkeel.result.matrix import Cause, Effect

FOR_EVER = inf
MOMENT_S = 1.0
"""What is over by then is `ok`: connections to a pod that just ended are cut, whatever anybody does."""
_RANKS = {effect: rank for rank, effect in enumerate(Effect)}


class Estimate(Struct, frozen=True):
    """`seconds` may be `FOR_EVER`: until somebody mends it. `share`: of the requests that fail, while some do not."""

    effect: Effect = Effect.OK
    seconds: float = 0.0
    share: float = 0.0
    lost: str = ""
    causes: Sequence[Cause] = ()
    possible: bool = False  # only where the scheduler places pods so, or where their leader is lost

    @property
    def weight(self) -> tuple[int, float, float]:
        """Orders them by how much they hurt."""
        return _RANKS[self.effect], self.seconds, self.share


NOTHING = Estimate()


def worst(estimates: Iterable[Estimate]) -> Estimate:
    """The first of those that hurt most."""
    found = NOTHING
    for each in estimates:
        if found is NOTHING or each.weight > found.weight:
            found = each
    return found


def out(seconds: float, lost: str, *causes: Cause) -> Estimate:
    """Nobody is served for so long."""
    return Estimate(Effect.OUT, seconds, 1.0, lost, causes) if seconds > MOMENT_S else NOTHING


def part(seconds: float, share: float, lost: str, *causes: Cause) -> Estimate:
    """A share of the requests fails for so long."""
    return Estimate(Effect.PART, seconds, share, lost, causes) if seconds > MOMENT_S else NOTHING


def stuck(lost: str, *causes: Cause) -> Estimate:
    """Nothing goes on until somebody changes something."""
    return Estimate(Effect.STUCK, FOR_EVER, 1.0, lost, causes)
