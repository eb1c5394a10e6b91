"""The clusters of a fleet in one matrix: how many services each loss takes down."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.cli.fleet_audits import Audited, Services
from evenkeel.report import table
from evenkeel.result.matrix import Scenario
from evenkeel.wording import one_line


def render(found: Sequence[Audited]) -> str:
    """One row a cluster, those with most services at risk first; then those of which nothing is known, and why."""
    known = sorted((one for one in found if not one.trouble), key=_worst_first)
    unknown = sorted((one for one in found if one.trouble), key=lambda one: one.cluster)
    losses = [loss for loss in Scenario if any(loss in one.losses for one in known)]
    head = ["Loss of a", "services", "down now", *losses, "audited"]
    rows = [
        [
            one_line(one.cluster),
            f"{one.services:,}",
            f"{one.down_now:,}",
            *(cell(one.losses.get(x)) for x in losses),
            _when(one),
        ]
        for one in known
    ]
    lines = [headline(found), "", *(table.plain(head, rows, len(head)) if known else [])]
    lines += [""] if known and unknown else []
    lines += [f"{one_line(one.cluster)}: unknown: {one_line(one.trouble)}" for one in unknown]
    return "\n".join(lines)


def headline(found: Sequence[Audited]) -> str:
    """In how many clusters a loss takes services down, and of how many nothing is known."""
    known = [one for one in found if not one.trouble]
    if not known:
        return "Nothing is known of any cluster."
    falls = sum(any(services.certain for services in one.losses.values()) for one in known)
    said = f"In {falls:,} of {len(known):,} clusters a single loss takes services down for longer than allowed."
    missing = len(found) - len(known)
    return said + (f" Of {missing:,} more nothing is known." if missing else "")


def cell(services: Services | None) -> str:
    """12, 12 + 3?, 3?, ok, ?, and a dash where it can't happen."""
    if services is None:
        return "–"
    counts = [f"{services.certain:,}"] if services.certain else []
    counts += [f"{services.possible:,}?"] if services.possible else []
    return " + ".join(counts) or ("?" if services.unknown else "ok")


def _when(one: Audited) -> str:
    return one.started[:16].replace("T", " ")


def _worst_first(one: Audited) -> tuple[int, int, str]:
    return (-one.down_now, -sum(services.certain for services in one.losses.values()), one.cluster)
