"""Compares the failure matrix with the requests of a recording, cell by cell. It needs no cluster."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from enum import IntEnum
from itertools import pairwise

from benchmarks.oracle.comparison import WIDTH
from benchmarks.oracle.data_plane.recording import NOW, Requests, Run, Stage
from benchmarks.oracle.objects import key, of_kind
from evenkeel.base import profile as profiles
from evenkeel.base.result.matrix import Cell, Effect, Row, TargetImpact
from evenkeel.model.impact.matrix import estimate_matrix

TOLERATED_S = 1.0
"""`ok` tolerates the connections that are open to a pod as it ends, and a gap of this length."""
EPISODE_GAP_S = 5.0
"""As in `prove`, an episode of failures ends after this long without one."""
MIN_REQUESTS_PER_S = 0.5
"""A client that waits for each timeout sends twice as many. One that sends fewer was not running."""


class Claim(IntEnum):
    """What a cell says about requests, ordered by how much it warns."""

    OK = 0
    BLOCKED = 1  # the drain or rollout never ends, but the service keeps serving
    UNKNOWN = 2
    MAY = 3
    PART = 4
    OUT = 5  # also: down now


class Seen(IntEnum):
    """What happened to a client's requests."""

    NONE_FAILED = 0
    TOLERATED = 1
    FAILED = 2


@dataclass(frozen=True)
class CellComparison:
    """The estimate for one Service in one run, and its client's requests."""

    service: str
    scenario: str
    claim: Claim
    estimate: str
    requests: Requests

    @property
    def seen(self) -> Seen:
        """Nothing is tolerated while nothing is disrupted."""
        if not self.requests.failed_at:
            return Seen.NONE_FAILED
        is_brief = longest_episode_s(self.requests.failed_at) <= TOLERATED_S
        return Seen.TOLERATED if is_brief and self.scenario != NOW else Seen.FAILED

    @property
    def is_false_ok(self) -> bool:
        return self.claim is Claim.OK and self.seen is Seen.FAILED

    @property
    def is_false_outage(self) -> bool:
        return self.claim is Claim.OUT and self.seen is Seen.NONE_FAILED

    @property
    def is_wrong(self) -> bool:
        return self.is_false_ok or self.is_false_outage


def longest_episode_s(failed_at: Sequence[float]) -> float:
    """Return the longest time from the first to the last failed request of an episode."""
    longest = current = 0.0
    for earlier, later in pairwise(failed_at):
        current = current + later - earlier if later - earlier < EPISODE_GAP_S else 0.0
        longest = max(longest, current)
    return round(longest, 2)


def is_valid(run: Run) -> bool:
    """Return whether all clients ran, and no request to a control failed."""
    clients = [*run.requests.values(), *run.controls.values()]
    all_ran = all(client.sent >= MIN_REQUESTS_PER_S * run.seconds for client in clients)
    return all_ran and not any(control.failed_at for control in run.controls.values())


def compare(stage: Stage) -> list[CellComparison]:
    """Return the cells of the stage's valid runs.

    What befalls only one caller may be in that caller's row, so the worse of both rows counts. That does not hold for
    a pod failure or a rollout, where the caller's cell is about its own pod.
    """
    matrix = estimate_matrix(stage.cluster.snapshot(), profiles.load(profiles.DEFAULT_PROFILE))
    rows = {row.name: row for row in matrix.rows}
    routed = _routed_services(stage)
    cells = []
    for run in filter(is_valid, stage.runs):
        for service, requests in run.requests.items():
            claims = [claim_of(rows.get(routed.get(service, service)), run)]
            if (caller := rows.get(stage.callers.get(service, ""))) and (run.node or run.scenario == NOW):
                claims.append(claim_of(caller, run))
            cells.append(CellComparison(service, run.scenario, *max(claims), requests))
    return cells


def _routed_services(stage: Stage) -> dict[str, str]:
    """Return the Service that each route names, which may be the wrong one, by the service that it is meant for."""
    routed = {}
    for route in of_kind(stage.cluster.objects, "Ingress", "HTTPRoute"):
        [rule] = route["spec"]["rules"]
        backend = rule["http"]["paths"][0]["backend"]["service"] if "http" in rule else rule["backendRefs"][0]
        routed[key(route)] = f"{route['metadata']['namespace']}/{backend['name']}"
    return routed


def claim_of(row: Row | None, run: Run) -> tuple[Claim, str]:
    """Return what the row says about the run's scenario and node, and the same in words."""
    if row is None:
        return Claim.UNKNOWN, "no row"
    if row.down_reason:
        return Claim.OUT, f"down: {row.down_reason}"
    if run.scenario == NOW and row.impaired:
        return Claim.PART, row.impaired
    if run.scenario == NOW:
        is_unknown = all(cell.effect is Effect.UNKNOWN for cell in row.cells)
        return (Claim.UNKNOWN, "?") if is_unknown else (Claim.OK, "not down")
    cell = next((cell for cell in row.cells if cell.scenario == run.scenario), None)
    if cell is None:
        return Claim.UNKNOWN, "no cell"
    impact: Cell | TargetImpact = cell
    if run.node and cell.by_target is not None:
        impact = cell.by_target.get(f"Node {run.node}", TargetImpact(effect=Effect.OK))
    if impact.effect is Effect.OK:
        return Claim.OK, "ok"
    if impact.effect is Effect.UNKNOWN:
        return Claim.UNKNOWN, f"?: {cell.reason}"
    is_worst_case = impact is cell or cell.worst_case_target == f"Node {run.node}"
    # For any other node, the matrix does not say whether `stuck` is a blocked drain or an outage.
    if impact.effect is Effect.STUCK and (cell.blocked or (not is_worst_case and row.name in run.not_evicted)):
        return Claim.BLOCKED, "blocked"
    duration = "" if impact.seconds is None else f" {impact.seconds:g} s"
    text = f"{impact.effect}{duration}"
    if is_worst_case and cell.causes:
        text += f"; {cell.causes[0].object} {cell.causes[0].what}"
    if impact.possible:
        return Claim.MAY, f"may be {text}"
    return Claim.PART if impact.effect is Effect.PART else Claim.OUT, text


def describe(cell: CellComparison) -> str:
    """Return the estimate and the observation of a cell."""
    requests = cell.requests
    observed = f"{len(requests.failed_at)} of {requests.sent} failed"
    if requests.failed_at:
        errors = ", ".join(f"{count} × {error}" for error, count in requests.errors.items())
        observed += f" from {requests.failed_at[0]:g} s on, for {longest_episode_s(requests.failed_at):g} s: {errors}"
    verdict = "false ok: " if cell.is_false_ok else "false outage: " if cell.is_false_outage else ""
    details = (f"matrix: {cell.estimate}", f"requests: {observed}")
    lines = [textwrap.fill(detail, WIDTH, initial_indent="  ", subsequent_indent="    ") for detail in details]
    return "\n".join([f"{verdict}{cell.service} {cell.scenario}", *lines])


def summarize(cells: Sequence[CellComparison], runs: Sequence[Run]) -> str:
    """Return a table of claims against observations, the number of wrong cells, and what was discarded."""
    counts = Counter((cell.claim, cell.seen) for cell in cells)
    lines = [f"{'':10}{'none failed':>13}{'up to 1 s':>13}{'longer':>13}"]
    lines += [f"{claim.name.lower():10}" + "".join(f"{counts[claim, seen]:>13}" for seen in Seen) for claim in Claim]
    false_oks, false_outages = sum(cell.is_false_ok for cell in cells), sum(cell.is_false_outage for cell in cells)
    discarded = [run for run in runs if not is_valid(run)]
    lines.append(f"{len(cells)} cells: {false_oks} false ok, {false_outages} false outages.")
    lines.append(
        f"Discarded: {len(discarded)} of {len(runs)} runs, {sum(len(run.requests) for run in discarded)} cells."
    )
    return "\n".join(lines)
