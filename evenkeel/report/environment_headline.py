"""Writes the opening sentences of a repository's report: what was rendered, and how failures would affect it.

The sentences claim only what the repository shows. They therefore never count environments, nor add up the services of
several runs. Each sentence names the runs that it is about, and the sources that they were rendered from.

There is one run for each environment. A run gates if its failures fail the audit.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from enum import IntEnum

from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.model import Run, Verdict
from evenkeel.base.wording import one_line
from evenkeel.report import environments, matrix

MAX_CLAIMS = 3


class _Risk(IntEnum):
    """The worst that is known about a run, from the worst to the best."""

    OUTAGE = 1
    POSSIBLE_OUTAGE = 2
    BLOCKED = 3
    UNKNOWN = 4
    WAIVED = 5
    SCALED_TO_ZERO = 6
    WITHIN_LIMITS = 7
    NONE = 8


_PREDICATES = {
    _Risk.OUTAGE: ("has outages over the limit", "have outages over the limit"),
    _Risk.POSSIBLE_OUTAGE: ("may have outages over the limit", "may have outages over the limit"),
    _Risk.BLOCKED: ("can block maintenance", "can block maintenance"),
    _Risk.UNKNOWN: ("is not fully evaluated", "are not fully evaluated"),
    _Risk.WAIVED: ("has waived outages", "have waived outages"),
    _Risk.SCALED_TO_ZERO: ("has workloads that are scaled to zero", "have workloads that are scaled to zero"),
    _Risk.WITHIN_LIMITS: ("has no outage over the limit", "have no outage over the limit"),
}
"""What is said about one run with each risk, and about several."""


def headline(runs: Sequence[Run]) -> list[str]:
    """Return the paragraphs of the headline for the gating runs, in their order."""
    if len(runs) == 1:
        return list(filter(None, [matrix.run_headline(runs[0])]))
    gating = environments.gating(runs)
    claims = _claims(gating)
    paragraphs = [f"{environments.list_names(members)}{claim}" for claim, members in claims.items()]
    stated = {id(run) for members in claims.values() for run in members}
    others = [run for run in gating if id(run) not in stated]
    return list(filter(None, [*paragraphs, _remark("Also gating", others)]))


def has_claim(run: Run, runs: Sequence[Run]) -> bool:
    """Return whether the headline for `runs` already says what happens to this one."""
    return any(run is member for members in _claims(environments.gating(runs)).values() for member in members)


def _claims(gating: Sequence[Run]) -> dict[str, list[Run]]:
    """Return at most `MAX_CLAIMS` different sentences from `_claim`, each with the runs that it describes.

    Runs without an evaluated service are left out, except for the first run. Otherwise, readers would take a sentence
    about another run for one about the first.
    """
    claims: dict[str, list[Run]] = defaultdict(list)
    for run in (*gating[:1], *filter(environments.has_evaluated_services, gating[1:])):
        claims[_claim(run)].append(run)
    return dict(list(claims.items())[:MAX_CLAIMS])


def _claim(run: Run) -> str:
    """Return what follows the name of a run: its sources, and the headline of its matrix."""
    sources = run.cluster.rendered_from
    sentence = matrix.run_headline(run) or _describe_risks([run]) or "It has no service."
    return f" ({one_line(sources)}): {sentence}" if sources else f": {sentence}"


def report_only(runs: Sequence[Run]) -> str:
    """Name the runs that do not gate, and say how many of them have outages. Empty if all gate."""
    return _remark("Report only, by the policy", [run for run in runs if not run.cluster.gates])


def _remark(title: str, runs: Sequence[Run]) -> str:
    return f"{title}: {environments.list_names(runs)}. {_describe_risks(runs)}".rstrip() if runs else ""


def _describe_risks(runs: Sequence[Run]) -> str:
    """Return a sentence that counts the runs by their worst risk, as in "Of these, 2 can block maintenance"."""
    risks = Counter(map(_risk, runs))
    present = [risk for risk in _PREDICATES if risks[risk]]
    if not present:
        return ""
    if len(runs) == 1:
        return f"It {_predicate(present[0], 1)}."
    return f"Of these, {', '.join(f'{risks[risk]:,} {_predicate(risk, risks[risk])}' for risk in present)}."


def _predicate(risk: _Risk, count: int) -> str:
    singular, plural = _PREDICATES[risk]
    return singular if count == 1 else plural


def _risk(run: Run) -> _Risk:
    """Return the worst thing that the run's failure matrix shows.

    From worst to best, that is an outage over its limit or a service that is down now, a possible outage, a blocked
    drain or rollout, an unknown result, a waived failure, and a workload that is scaled to zero. A run with none of
    these is within its limits, unless it has no services or some requests fail already, which gives `_Risk.NONE`.
    """
    rows = environments.rows_of(run)
    has_stopped = run.coverage is not None and run.coverage.scaled_to_zero > 0
    if has_stopped and not rows:
        return _Risk.SCALED_TO_ZERO
    if run.matrix is None or not run.matrix.evaluated:
        return _Risk.UNKNOWN
    failing = [cell for row in rows for cell in row.cells if cell.fails]
    outages = [cell for cell in failing if not cell.blocked]
    if any(not cell.possible for cell in outages) or any(row.down_reason and not row.waived for row in rows):
        return _Risk.OUTAGE
    if failing:
        return _Risk.POSSIBLE_OUTAGE if outages else _Risk.BLOCKED
    has_unknown_cell = any(cell.effect is Effect.UNKNOWN for row in rows for cell in row.cells)
    if has_unknown_cell or not (rows or _is_fully_evaluated(run)):
        return _Risk.UNKNOWN
    if any(row.waived or any(cell.waived for cell in row.cells) for row in rows):
        return _Risk.WAIVED
    if has_stopped:
        return _Risk.SCALED_TO_ZERO
    return _Risk.WITHIN_LIMITS if rows and not any(row.impaired for row in rows) else _Risk.NONE


def _is_fully_evaluated(run: Run) -> bool:
    """Return whether nothing is missing from a run. One with only a CronJob has no rows, and may still be complete."""
    return run.coverage is not None and run.coverage.complete and run.summary.verdict is not Verdict.UNKNOWN
