"""Derive each service's outage from the probes of a scenario, and compare it with the failure matrix."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import msgspec

from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario, Strength, TargetImpact
from evenkeel.chaos.clients.outages import (
    SUCCESS_THRESHOLD,
    Interval,
    Window,
    compute_outage,
    find_stalls,
    inconclusive_reason,
)
from evenkeel.chaos.history.probe import REFERENCE
from evenkeel.chaos.history.sample import Sample, read
from evenkeel.chaos.safety.temporary_namespace import LOAD_PREFIX
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S

MAX_GAP_S = 3.0  # closer failures are one outage: in a partial outage, some requests in between succeed
TOLERANCE_FACTOR = 2.0  # an estimated duration within this factor is right
MAX_UNOBSERVED_FRACTION = 0.25  # an outage is not measured if the gaps in the probes exceed this fraction of it


class MeasuredImpact(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The measured impact of a scenario on a service. If `trouble` is set, it says why nothing was measured."""

    effect: Effect = Effect.UNKNOWN
    seconds: float = 0.0
    error_bar_s: float = 0.0
    share: float = 0.0  # of the requests in these seconds that failed
    trouble: str = ""


class ScenarioRun(msgspec.Struct, frozen=True, kw_only=True):
    """One run of a scenario.

    `what` names the victim as a matrix cell does, such as `Node worker-1`. If `trouble` is set, it says why the
    measurement is invalid.
    """

    loss: Scenario
    what: str
    rows: Mapping[str, str]  # of the matrix, by the prober's target
    samples: str = ""  # file
    since: float = 0.0  # readings of the monotonic clock: the injection, and the end of the observation
    until: float = 0.0
    held: list[str] = []  # rows whose service blocked the drain or the rollout
    trouble: str = ""


class CellResult(msgspec.Struct, frozen=True, kw_only=True):
    """The estimate for the victim that was hit, together with the impact that was measured.

    `must_be_exact` is set for a service whose dependencies did what was estimated. Its own estimate is then `possible`
    only because a dependency is inferred, which is no matter of chance.
    """

    service: str
    cell: Cell
    seen: MeasuredImpact
    what: str
    must_be_exact: bool = False

    @property
    def measured(self) -> bool:
        return self.seen.effect is not Effect.UNKNOWN

    @property
    def exact(self) -> bool:
        """Whether clients saw the predicted effect. The callers of a stuck service are `out` without a duration."""
        endless = self.cell.effect is Effect.OUT and self.cell.seconds is None
        return self.measured and self.seen.effect is (Effect.STUCK if endless else self.cell.effect)

    @property
    def right(self) -> bool:
        """Whether clients saw the predicted effect, or a milder one where the estimate depends on chance."""
        by_chance = self.cell.possible and not self.must_be_exact
        milder = list(Effect).index(self.seen.effect) < list(Effect).index(self.cell.effect)
        return self.exact or (self.measured and by_chance and milder)

    @property
    def false_ok(self) -> bool:
        """Whether the estimate is `ok` although clients noticed the scenario."""
        return self.measured and self.cell.effect is Effect.OK and not self.exact

    @property
    def timed(self) -> bool:
        """Whether the effect is the predicted one and the cell estimates a duration."""
        return self.exact and self.cell.seconds is not None

    @property
    def wrong(self) -> bool:
        """Whether the effect or the duration is not right."""
        return not self.right or (self.timed and not self.near)

    @property
    def near(self) -> bool:
        """Whether the estimated seconds are within a factor of two of those measured."""
        if self.cell.seconds is None:
            return False
        least = self.seen.seconds - self.seen.error_bar_s
        most = self.seen.seconds + self.seen.error_bar_s
        return least / TOLERANCE_FACTOR <= self.cell.seconds <= most * TOLERANCE_FACTOR


def measure_impact(
    samples: Sequence[Sample],
    interval_s: float,
    *,
    since: float,
    until: float,
    prober_stalls: Sequence[Interval] = (),
    reference: Sequence[Interval] = (),
    held: bool = False,
) -> MeasuredImpact:
    """Return the impact on one service between `since` and `until`, which are readings of the monotonic clock.

    `held` means that the service blocked a drain or a rollout.
    """
    after = [sample for sample in samples if sample.scheduled > since]
    outage = compute_outage(
        after, interval_s, prober_stalls=prober_stalls, reference=reference, since=since, until=until
    )
    if not outage.requests:
        return MeasuredImpact(trouble="no probe was conclusive")
    windows = max(_group_windows(outage.windows), key=lambda group: sum(w.failed for w in group), default=[])
    start, end = (windows[0].start, windows[-1].end) if windows else (since, since)
    seconds = end - start
    unobserved_s = sum(hole.length for hole in outage.holes)
    if unobserved_s > max(NEGLIGIBLE_OUTAGE_S, MAX_UNOBSERVED_FRACTION * seconds):
        return MeasuredImpact(trouble=f"nothing is known of {unobserved_s:.1f} s: {outage.holes[0].reason}")
    conclusive = [
        s for s in after if start <= s.scheduled < end and not inconclusive_reason(s, prober_stalls, reference)
    ]
    share = sum(not s.ok for s in conclusive) / len(conclusive) if conclusive else 0.0
    error_bar_s = unobserved_s + interval_s / share if share else 0.0
    total_outage = _longest_total_outage(conclusive, interval_s)
    effect = Effect.OK
    if held:
        effect = Effect.STUCK
    elif seconds > NEGLIGIBLE_OUTAGE_S + interval_s:
        effect = Effect.PART
        if total_outage.length > max(NEGLIGIBLE_OUTAGE_S, seconds / 2):
            effect = Effect.OUT
            seconds = total_outage.length
            share = 1.0
            if total_outage.end > until - SUCCESS_THRESHOLD * interval_s:
                effect = Effect.STUCK  # still out when the observation ended
    return MeasuredImpact(
        effect=effect, seconds=round(seconds, 2), error_bar_s=round(error_bar_s, 2), share=round(share, 3)
    )


def _longest_total_outage(samples: Sequence[Sample], interval_s: float) -> Interval:
    """Return the longest interval in which every request failed."""
    longest = Interval(0.0, 0.0)
    failing_since = None
    for sample in samples:
        failing_since = None if sample.ok else sample.scheduled if failing_since is None else failing_since
        if failing_since is not None and sample.scheduled + interval_s - failing_since > longest.length:
            longest = Interval(failing_since, sample.scheduled + interval_s)
    return longest


def _group_windows(windows: Iterable[Window]) -> list[list[Window]]:
    groups: list[list[Window]] = []
    for window in windows:
        if groups and window.start - groups[-1][-1].end < MAX_GAP_S:
            groups[-1].append(window)
        else:
            groups.append([window])
    return groups


def measure_impacts(scenario_run: ScenarioRun, folder: Path) -> dict[str, MeasuredImpact]:
    """Return the measured impact for each row of the matrix. The sample file is in `folder`."""
    if scenario_run.trouble:
        return {row: MeasuredImpact(trouble=scenario_run.trouble) for row in scenario_run.rows.values()}
    recording = read(folder / scenario_run.samples)
    probes = {probe.name: probe for probe in recording.probes}
    prober_stalls = find_stalls(recording.samples.values())
    reference = [
        Interval(window.start, window.end)
        for name, probe in probes.items()
        if probe.kind == REFERENCE
        for window in compute_outage(recording.samples[name], probe.interval_s, prober_stalls=prober_stalls).windows
    ]
    return {
        row: measure_impact(
            recording.samples[name],
            probes[name].interval_s,
            since=scenario_run.since,
            until=scenario_run.until,
            prober_stalls=prober_stalls,
            reference=reference,
            held=row in scenario_run.held,
        )
        for name, row in scenario_run.rows.items()
    }


def evaluate_cells(
    matrix: Matrix, scenario_run: ScenarioRun, impacts: Mapping[str, MeasuredImpact]
) -> list[CellResult]:
    """Return the cells that this run tested, each with the estimate for the run's victim."""
    rows = {row.name: row for row in matrix.rows if row.name in impacts}
    results = {
        (name, cell.scenario): CellResult(
            service=short_name(name), cell=estimate, seen=impacts[name], what=scenario_run.what
        )
        for name, row in rows.items()
        for cell in row.cells
        if _tests_cell(cell, scenario_run) and (estimate := cell_for_target(cell, scenario_run.what))
    }
    evaluated = []
    for (name, scenario), result in results.items():
        roots = [results.get((root, scenario)) for root in _root_dependencies(name, rows)]
        was_spared = any(root is not None and root.right and not root.exact for root in roots)
        evaluated.append(msgspec.structs.replace(result, must_be_exact=bool(roots) and not was_spared))
    return evaluated


def _root_dependencies(name: str, rows: Mapping[str, Row]) -> set[str]:
    """Return the services at the ends of the chains that a service needs. The benchmark's chains have no cycles."""
    dependencies = rows[name].depends_on if name in rows else []
    callees = [dependency.service for dependency in dependencies if dependency.strength is not Strength.SOFT]
    return {root for callee in callees for root in _root_dependencies(callee, rows) or {callee}}


def cell_for_target(cell: Cell, target: str) -> Cell | None:
    """Return the cell with the estimate for one victim, such as `Node a`, or None if the matrix has no such estimate.

    The pod and rollout scenarios always hit the worst case of each cell.
    """
    if cell.scenario in (Scenario.POD, Scenario.ROLLOUT) or cell.worst_case_target in ("", target):
        return cell
    if cell.by_target is None:
        return None
    impact = cell.by_target.get(target, TargetImpact(effect=Effect.OK))
    return Cell(scenario=cell.scenario, worst_case_target=target, **msgspec.structs.asdict(impact))


def short_name(row: str) -> str:
    """Return the row's name without the benchmark's generated namespace."""
    return row.rpartition("/")[2] if row.startswith(LOAD_PREFIX) else row


def _tests_cell(cell: Cell, scenario_run: ScenarioRun) -> bool:
    if scenario_run.loss is Scenario.CONTROL_PLANE and cell.scenario is Scenario.NODE:
        return cell.worst_case_target == scenario_run.what  # a node like any other for the pods on it
    return cell.scenario is scenario_run.loss


def one_result_per_cell(results: Iterable[CellResult]) -> dict[tuple[str, Scenario], CellResult]:
    """Keep one result per cell: a measured one if possible, then a wrong one, then one that predicts an impact."""
    by_cell: dict[tuple[str, Scenario], CellResult] = {}
    for result in results:
        key = (result.service, result.cell.scenario)
        by_cell[key] = max(by_cell.get(key, result), result, key=_precedence)
    return by_cell


def _precedence(result: CellResult) -> tuple[bool, ...]:
    return result.measured, result.false_ok, not result.right, result.wrong, result.cell.effect is not Effect.OK
