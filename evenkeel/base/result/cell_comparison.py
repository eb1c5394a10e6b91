"""Decides whether a cell of the failure matrix became worse or better."""

from __future__ import annotations

from enum import StrEnum

from evenkeel.base.result.matrix import Cell, Effect

DEFAULT_TOLERANCE = 1.2
"""The factor by which the failed requests of a cell must change between two audits to count."""


class Direction(StrEnum):
    """How a difference counts. What can't be evaluated is `unknown`, and a removal or a new setting is `neutral`."""

    WORSE = "worse"
    UNKNOWN = "unknown"
    BETTER = "better"
    NEUTRAL = "neutral"


def compare(before: Cell, after: Cell, tolerance: float = DEFAULT_TOLERANCE) -> Direction | None:
    """Return how `after` differs from `before` in `Cell.severity`, or None if it doesn't. Waivers play no part.

    The result is `unknown` if the impact was known and no longer is. A trade of one harm for another is `worse`: a new
    outage even within its limit, a blocked drain instead of an outage, or a longer outage that is less certain. The
    duration times the share of failed requests must change by more than the factor `tolerance`: with 1 any change
    counts, and with `math.inf` none.
    """
    old, new = before.severity, after.severity
    if after.effect is Effect.UNKNOWN:
        return None if before.effect is Effect.UNKNOWN else Direction.UNKNOWN
    if new.over_limit and not old.over_limit:
        return Direction.WORSE
    if after.effect is Effect.OK:
        return None if before.effect is Effect.OK else Direction.BETTER
    if before.effect is Effect.UNKNOWN:
        return None if after.effect is Effect.PART else Direction.WORSE
    if after.is_outage and not before.is_outage:
        return Direction.WORSE
    if old.over_limit and not new.over_limit and after.allowed_s is not None:
        return Direction.BETTER
    if old.kind != new.kind:
        return Direction.WORSE if new.kind > old.kind else Direction.BETTER
    old_loss, new_loss = old.seconds * old.share, new.seconds * new.share
    less_certain = old.certain and not new.certain
    # A cell has a `chain` if a dependency causes its outage. If a certain outage gives way to a longer, possible one of
    # a dependency, that one may have existed all along, because a cell shows only its worst case. It does not count as
    # worse here: the dependency's own row shows whether it is new.
    was_hidden = less_certain and bool(after.chain)
    if (new.certain and not old.certain) or (new_loss > tolerance * old_loss and not was_hidden):
        return Direction.WORSE
    return Direction.BETTER if less_certain or old_loss > tolerance * new_loss else None
