"""The failure matrix in words: cells, a sentence about all of them, and what to fix first."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field

from evenkeel.report import wording
from evenkeel.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.result.model import Control, Verdict
from evenkeel.wording import few

TITLES = {
    Scenario.POD: "pod dies",
    Scenario.NODE: "node dies",
    Scenario.ZONE: "zone dies",
    Scenario.MASTER: "master dies",
    Scenario.BALANCER: "balancer dies",
    Scenario.DRAIN: "node drained",
    Scenario.ROLLOUT: "new version",
    Scenario.UPGRADE: "cluster upgraded",
}
_IF = {
    Scenario.POD: "a pod dies",
    Scenario.NODE: "a node dies",
    Scenario.ZONE: "a zone dies",
    Scenario.MASTER: "a control-plane node dies",
    Scenario.BALANCER: "a load balancer dies",
    Scenario.DRAIN: "a node is drained",
    Scenario.ROLLOUT: "a new version is rolled out",
    Scenario.UPGRADE: "the cluster is upgraded, node by node",
}
_TELLING = (
    Scenario.NODE,
    Scenario.POD,
    Scenario.DRAIN,
    Scenario.ROLLOUT,
    Scenario.ZONE,
    Scenario.MASTER,
    Scenario.UPGRADE,
)
"""Losses in the order in which they make the headline."""
_SAID = {
    Effect.OK: ("ok", "nobody notices {when}"),
    Effect.UNKNOWN: ("?", "not known what happens {when}"),
    Effect.PART: ("{share} fail{doubt}", "{share} of the requests fail for {lasts} {when}{allowed}"),
    Effect.OUT: ("OUT{doubt}", "{may} out for {lasts} {when}{allowed}"),
    Effect.STUCK: ("STUCK{doubt}", "{may} stuck {when}, until somebody mends it"),
}
"""Each effect in a cell, and in a sentence."""
SIGNS = {Effect.OK: "✓", Effect.UNKNOWN: "", Effect.PART: "◐", Effect.OUT: "●", Effect.STUCK: "■"}
_DOWN = (Effect.OUT, Effect.STUCK)
_PLANNED = (Scenario.DRAIN, Scenario.ROLLOUT, Scenario.UPGRADE)


def columns(rows: Iterable[Row]) -> list[Scenario]:
    """The losses that can happen to any of them."""
    found = {each.loss for row in rows for each in row.cells}
    return [loss for loss in Scenario if loss in found]


def cells(row: Row, losses: Iterable[Scenario]) -> list[Cell | None]:
    """One for each of these losses; None where it can't happen to this row."""
    known = {each.loss: each for each in row.cells}
    return [known.get(loss) for loss in losses]


def cell(found: Cell | None) -> str:
    """ok, ⅓ fail 50 s, OUT 6 min, OUT? 6 min, STUCK, ?, and a dash where there is none"""
    return f"{effect(found)} {lasts(found)}".strip() if found is not None else "–"


def footnote(rows: Iterable[Row]) -> str:
    """Return the explanation of `ok*`, or an empty string if no cell has it."""
    marked = any(each.dns_out for row in rows for each in row.cells)
    return "ok*: its pods serve, but cluster DNS may be down, so name lookups would fail." if marked else ""


def effect(found: Cell) -> str:
    if found.dns_out:
        return "ok*"
    doubt = "?" if found.possible else ""  # pods may be placed so, or the lost one may lead
    return _SAID[found.effect][0].format(share=fraction(found.share or 0), doubt=doubt)


def lasts(found: Cell) -> str:
    return about(found.seconds) if found.effect in (Effect.PART, Effect.OUT) else ""


def sentence(found: Cell) -> str:
    """What happens to the service, in a sentence without its subject."""
    if found.dns_out:
        return f"serves if {_IF[found.loss]}, but cluster DNS may be down then"
    return _SAID[found.effect][1].format(
        share=fraction(found.share or 0),
        may="may be" if found.possible else "is",
        lasts=about(found.seconds),
        when=f"if {_IF[found.loss]}",
        allowed="" if found.allowed_s is None else f" ({wording.duration(found.allowed_s)} allowed)",
    )


def about(seconds: float | None) -> str:
    """An estimate: whole seconds, then whole minutes."""
    if seconds is None:
        return "until mended"
    return f"{max(1, round(seconds))} s" if seconds < 90 else f"{round(seconds / 60)} min"


def fraction(share: float) -> str:
    """1/3 of something as people write it; per cent where that is no simple fraction."""
    simple = {1 / 2: "½", 1 / 3: "⅓", 1 / 4: "¼", 2 / 3: "⅔", 3 / 4: "¾", 1: "all"}
    return next((text for value, text in simple.items() if abs(share - value) < 0.005), f"{share:.0%}")


def namespace(rows: Iterable[Row]) -> str:
    """`shop/` when that is how the names of all services begin; else empty."""
    found = {row.name.rpartition("/")[0] for row in rows if not row.shared}
    return f"{found.pop()}/" if len(found) == 1 and "" not in found else ""


def worst_first(rows: Sequence[Row]) -> list[Row]:
    """Those that serve nobody now, then those with most cells over their limit; what all need comes last."""
    return sorted(rows, key=lambda row: (row.shared, not row.down, -sum(c.over for c in row.cells), row.name))


def headline(matrix: Matrix) -> str:
    """The answer to what a loss would cost, in a sentence or two."""
    rows = [row for row in matrix.rows if not row.shared]
    if not rows:
        return f"What a loss would cost is unknown: {matrix.reason}." if matrix.reason else ""
    down = sum(bool(row.down) for row in rows)
    now = f"{_of(down, len(rows))} {'is' if down == 1 else 'are'} down now. " if down else ""
    falls = Counter((c.loss, c.possible) for row in rows for c in row.cells if c.effect in _DOWN and c.over)
    for possible in (False, True):
        for loss in _TELLING:
            if count := falls[loss, possible]:
                verb = "may go down" if possible else "goes down" if count == 1 else "go down"
                dns = " Cluster DNS goes down too." if _takes_dns_down(matrix, loss) else ""
                return f"{now}If {_IF[loss]}, {_of(count, len(rows))} {verb}.{dns}"
    if exposed := sum(any(c.dns_out for c in row.cells) for row in rows):
        return f"{now}Cluster DNS can be down, and {_of(exposed, len(rows))} may depend on it."
    unknown = sum(any(c.effect is Effect.UNKNOWN for c in row.cells) for row in rows)
    if unknown:
        return f"{now}What some losses would cost {_of(unknown, len(rows))} is unknown."
    return now + ("No single loss takes a service down." if not down else "")


def _takes_dns_down(matrix: Matrix, loss: Scenario) -> bool:
    cells = [cell for row in matrix.rows if row.shared and row.probed_as == "dns" for cell in row.cells]
    return any(cell.loss is loss and cell.effect in _DOWN and cell.over for cell in cells)


def _of(count: int, total: int) -> str:
    if count == total:
        return "the only service" if total == 1 else f"all {total:,} services"
    return f"{count:,} of {total:,} services"


def changes(found: Matrix) -> list[str]:
    """What the supposed change would do, a line for each cell that it changes."""
    if found.supposed is None:
        return []
    if found.supposed.reason:
        return [f"{found.supposed.reason}"]
    before, lines = {row.name: row for row in found.rows}, []
    for after in found.supposed.rows:
        known = before.pop(after.name, None)
        if known is None or known.down != after.down:
            lines.append(f"{after.name}: {after.down or 'serves'}")
            continue
        for loss in columns([known, after]):
            old, new = cells(known, [loss])[0], cells(after, [loss])[0]
            if cell(old) != cell(new):
                lines.append(f"{after.name}, {TITLES[loss]}: {cell(old)} → {cell(new)}")
    return lines or ["no cell changes"]


@dataclass
class Fix:
    """One remedy, for everything that needs it."""

    remedy: str
    objects: list[str] = field(default_factory=list)
    controls: list[str] = field(default_factory=list)
    patched: list[str] = field(default_factory=list)  # objects whose change the report has as a patch
    clears: int = 0  # cells over their limit
    outages: int = 0  # those of them that are certainly total outages
    risks: int = 0  # and those that are possible outages, or maintenance that is stuck

    def __str__(self) -> str:
        return f"{self.remedy}: {brief(self.objects)}" + (f" ({', '.join(self.controls)})" if self.controls else "")


def fixes(rows: Iterable[Row], controls: Iterable[Control]) -> list[Fix]:
    """The remedies of all cells that are over their limit, those of total outages first, then by the number of cells.
    A cell's first cause is what must change; the others only make it last longer.
    Of `controls` those are named that failed.
    """
    failed = {control.id for control in controls if control.verdict is Verdict.FAIL}
    found: dict[str, Fix] = {}
    for row in rows:
        for each in row.cells:
            cause = each.causes[0] if each.over and each.causes else None
            if cause is not None and cause.remedy:
                _count(found.setdefault(cause.remedy, Fix(cause.remedy)), each, cause, failed)
    return sorted(found.values(), key=lambda fix: (-fix.outages, -fix.risks, -fix.clears, fix.remedy))


def _count(fix: Fix, cleared: Cell, cause: Cause, failed: Collection[str]) -> None:
    fix.clears += 1
    if cleared.effect in _DOWN:
        if cleared.possible or (cleared.effect is Effect.STUCK and cleared.loss in _PLANNED):
            fix.risks += 1
        else:
            fix.outages += 1
    if cause.object not in fix.objects:
        fix.objects.append(cause.object)
        fix.patched += [cause.object] if cause.patch else []
    fix.controls += [control for control in cause.controls if control in failed and control not in fix.controls]


def brief(names: Sequence[str]) -> str:
    """Some names, and how many more there are."""
    return wording.one_line(few(names))
