"""Combines the differences in services, findings and gaps into the result for an environment and a repository."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.audit.regressions import (
    deployment,
    doubts,
    findings,
    foreign_policies,
    gaps,
    removed_services,
    services,
    settings,
    variables,
)
from evenkeel.audit.regressions.attribution import attribute
from evenkeel.audit.regressions.base_tree import BaseTree
from evenkeel.audit.regressions.changed_lines import ChangedLine
from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.audit.regressions.pairing import Audited
from evenkeel.audit.regressions.unaudited import Change
from evenkeel.base.profile import Profile
from evenkeel.base.result.base_comparison import Difference, EnvironmentComparison
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.matrix import Cell
from evenkeel.base.result.model import Run, Verdict


def compare(
    old: Audited | None, new: Audited, change: Change, lines: Sequence[ChangedLine], profile: Profile
) -> EnvironmentComparison:
    """Return the differences in one environment, those that fail first. `old` is None if it is new."""
    tree = change.tree
    old_environment, old_run = (old.environment, old.run) if old else (None, None)
    current_gaps = gaps.all_gaps(new.environment, new.run, tree)
    old_gaps = gaps.all_gaps(old.environment, old.run, tree) if old else []
    edits = ObjectEdits(old_environment, new.environment)
    if change.is_declared and not new.run.strict:
        old_gaps += gaps.of_unknown_age(current_gaps, new.environment, tree)
    added_gaps, known_gaps = gaps.split_by_age(
        old_gaps, current_gaps, gaps.moved_sources(old_environment, new.environment)
    )
    new_gaps = [gaps.new_gap(gap, lines) for gap in added_gaps]
    edited_gaps = list(gaps.edited_gaps(known_gaps, lines, edits, tree, strict=new.run.strict))
    abandoned = services.abandoned_services(old, new) if old and not new_gaps else {}  # its pods may only be unread
    of_services = list(services.service_differences(old_run, new, abandoned))
    of_findings = _without_remaining_causes(findings.finding_differences(old_run, new.run), of_services, new.run)
    reasons = {gap.reason for gap in current_gaps}  # a manifest that can't be decoded is also a finding
    distinct = [each for each in of_findings if not any(reason in each.message for reason in reasons)]
    differences = _merge_causes(of_services, distinct)
    if new_gaps:  # What seems to be better or gone may only be unread.
        differences = [each for each in differences if each.direction is Direction.WORSE]
    elif edited_gaps:
        differences = [_as_possibly_moved(each) for each in differences]
    if not new_gaps:
        differences += doubts.new_doubts(old_run, new.run, edits)
    if old and not new_gaps:
        differences += removed_services.stranded_callers(old, new, edits, profile)
    if old:
        differences += doubts.restrictions_of_unknown_reach(edits, strict=new.run.strict)
    differences = [settings.named_as_in_checkout(each, tree) for each in _without_false_improvements(differences)]
    located = [attribute(each, edits, lines, tree) for each in differences]
    rows = services.rows_by_name(new.run).values()
    failures = sum(cell.fails for row in rows for cell in row.cells) + len(list(findings.counted_findings(new.run)))
    new_failures = sum(each.fails for each in of_findings) + sum(map(_failing_cells, of_services))
    coverage = new.run.coverage or Coverage()
    all_differences = [*new_gaps, *edited_gaps, *located]
    all_differences += foreign_policies.changed_policies(change, edits, strict=new.run.strict) if old else ()
    if not new.gates:
        all_differences = [replace(each, fails=False) for each in all_differences]
    if old and not new_gaps:
        lost = change.lost_from(old)
        explained = {each.subject for each in all_differences if each.fails}
        lost = [each for each in lost if each.subject not in explained]
        subjects = {each.subject for each in lost}
        all_differences = [*lost, *(each for each in all_differences if each.subject not in subjects)]
    if new.gates and not new.environment.snapshot.live:
        all_differences += change.skipped_workloads(new)
        all_differences += deployment.unsupported_assumptions(change, new.environment, edits)
        all_differences += variables.first_variables(
            [old.environment] if old else change.earlier.values(), new.environment
        )
    if new.run.profile.values.get("annotation_waivers"):
        all_differences += settings.changed_waiver_annotations(old_environment, new.environment)
    return EnvironmentComparison(
        name=new.environment.name,
        base_name=old_environment.name if old_environment else None,
        workloads=_evaluated_workloads(new.run),
        differences=sorted(all_differences, key=_worst_first),
        gates=new.gates,
        known_failures=max(0, failures - new_failures),
        known_gaps=len(known_gaps) + (0 if new_gaps else coverage.unknown_workloads),
    )


def untouched(audited: Audited, tree: BaseTree) -> EnvironmentComparison:
    """Return how much can be evaluated of a gating environment that reads no changed file."""
    name, run = audited.environment.name, audited.run
    unknown = len(gaps.all_gaps(audited.environment, run, tree)) + (run.coverage or Coverage()).unknown_workloads
    return EnvironmentComparison(
        name=name, base_name=name, workloads=_evaluated_workloads(run), known_gaps=unknown, touched=False
    )


def _evaluated_workloads(run: Run) -> int:
    coverage = run.coverage or Coverage()
    return coverage.workloads - coverage.unknown_workloads if run.matrix and run.matrix.has_evaluated_service else 0


def with_former_sources(
    comparisons: Sequence[EnvironmentComparison], old: Audited, former: EnvironmentComparison, *, only_services: bool
) -> list[EnvironmentComparison]:
    """Add what fails only if an environment is still deployed from the base's sources, as `former` shows."""
    failures = [each for each in former.differences if each.fails]
    if only_services:
        rows = services.rows_by_name(old.run)
        failures = [each for each in failures if each.direction is Direction.WORSE and each.subject in rows]
    remedy = "move the source as a whole, or add the new one in a pull request of its own"
    condition = f", if it is still deployed from {old.environment.rendered_from} alone"

    def extended(one: EnvironmentComparison) -> EnvironmentComparison:
        known = {each.subject for each in one.differences if each.fails}
        added = [
            replace(each, message=each.message + condition, remedy=remedy)
            for each in failures
            if each.subject not in known
        ]
        return replace(one, differences=[*added, *one.differences])

    own = next((each for each in comparisons if former.name == (each.base_name or each.name)), None)
    if own is None:  # it is no longer declared, and the base could not be rendered
        return [*comparisons, extended(EnvironmentComparison(name=None, base_name=former.name))]
    return [extended(each) if each is own else each for each in comparisons]


def with_shared(
    comparisons: Sequence[EnvironmentComparison], shared: Sequence[Difference]
) -> list[EnvironmentComparison]:
    """Add the differences that belong to no environment to each one, unless a failure names their file already."""
    named = {each.source.file for one in comparisons for each in one.differences if each.fails and each.source}
    added = [each for each in shared if each.needs_review or each.subject not in named]
    has_current = any(each.name for each in comparisons)
    return [
        replace(each, differences=sorted([*each.differences, *added], key=_worst_first))
        if each.name or not has_current
        else each
        for each in comparisons
    ]


def verdict(comparisons: Sequence[EnvironmentComparison]) -> Verdict:
    """Return `fail` if something new fails. Otherwise it is `pass` only if workloads were evaluated, with no gaps."""
    if any(difference.fails for comparison in comparisons for difference in comparison.differences):
        return Verdict.FAIL
    comparisons = [comparison for comparison in comparisons if comparison.gates]
    differences = [difference for comparison in comparisons for difference in comparison.differences]
    has_gaps = any(comparison.known_gaps for comparison in comparisons)
    is_unknown = has_gaps or any(difference.direction is Direction.UNKNOWN for difference in differences)
    return Verdict.UNKNOWN if is_unknown or not any(each.is_known for each in comparisons) else Verdict.PASS


def _without_remaining_causes(
    of_findings: Iterable[Difference], of_services: Sequence[Difference], run: Run
) -> list[Difference]:
    """Leave out new findings that only explain what is left of an outage: a second pod shows that none is spread."""
    improved = {each.subject for each in of_services if each.direction is Direction.BETTER}
    improved -= {each.subject for each in of_services if each.direction is not Direction.BETTER}
    cells = (cell for name, row in services.rows_by_name(run).items() if name in improved for cell in row.cells)
    causes = {(control, cause.object) for cell in cells for cause in cell.causes for control in cause.controls}
    return [each for each in of_findings if not each.fails or (each.control, each.subject) not in causes]


def _merge_causes(of_services: Sequence[Difference], of_findings: Sequence[Difference]) -> list[Difference]:
    """Return each problem once: a finding that is the cause of a service's difference becomes a part of it."""
    merged = []
    explained: list[Difference] = []
    for service in of_services:
        causes = {(id_, cause.object) for cell in _cells(service) for cause in cell.causes for id_ in cause.controls}
        causes |= {(service.control, name) for name in service.objects[:1]}  # for one that is down
        related = [
            finding
            for finding in of_findings
            if (finding.direction, finding.fails) == (service.direction, service.fails)
            and (finding.control, finding.subject) in causes
        ]
        explained += related
        fields = [field for finding in related for field in finding.fields]
        merged.append(replace(service, fields=fields, control=related[0].control if related else ""))
    return merged + [finding for finding in of_findings if finding not in explained]


def _cells(service: Difference) -> list[Cell]:
    """Return the cells that name the causes: the old ones for an improvement."""
    is_better = service.direction is Direction.BETTER
    return [change.before if is_better and change.before else change.after for change in service.cells]


def _failing_cells(service: Difference) -> int:
    return sum(change.after.fails for change in service.cells) if service.direction is Direction.WORSE else 0


def _as_possibly_moved(difference: Difference) -> Difference:
    if difference.direction is not Direction.NEUTRAL:
        return difference
    message = f"{difference.subject} is gone, and may have moved into what can't be evaluated"
    return replace(difference, direction=Direction.UNKNOWN, fails=True, message=message)


def _without_false_improvements(differences: Sequence[Difference]) -> list[Difference]:
    """Leave out the findings that are gone with their service, or while it got worse: one pod needs no spreading."""
    services_not_better = [
        each for each in differences if each.kind == "service" and each.direction != Direction.BETTER
    ]
    objects = {name for service in services_not_better for name in service.objects}
    return [each for each in differences if each.direction is not Direction.BETTER or each.subject not in objects]


def _worst_first(difference: Difference) -> tuple[bool, int]:
    return not difference.fails, list(Direction).index(difference.direction)
