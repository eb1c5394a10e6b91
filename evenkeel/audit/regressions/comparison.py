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
    """Return how the audit of one environment differs from its audit in the base, with the failures first.

    The base is the Git revision with which the change is compared, and `old` is None if it lacks the environment. The
    differences in services and findings are merged, so that each problem appears once, and each is traced to one of the
    changed `lines`. Further checks add what the two audits can't show, such as a service that is no longer audited.

    A gap is input that could not be evaluated. If the change adds one, whatever seems to be better or gone may only be
    unread, so it is not reported. An environment that does not gate is only reported: its differences do not fail.
    """
    tree = change.tree
    old_environment, old_run = (old.environment, old.run) if old else (None, None)
    current_gaps = gaps.all_gaps(new.environment, new.run, tree)
    old_gaps = gaps.all_gaps(old.environment, old.run, tree) if old else []
    edits = ObjectEdits(old_environment, new.environment)
    if change.is_declared and not new.run.strict:
        # No commit shows whether the gaps in generated files are new, so they are taken to be old.
        old_gaps += gaps.of_unknown_age(current_gaps, new.environment, tree)
    added_gaps, known_gaps = gaps.split_by_age(
        old_gaps, current_gaps, gaps.moved_sources(old_environment, new.environment, tree)
    )
    new_gaps = [gaps.new_gap(gap, lines) for gap in added_gaps]
    edited_gaps = list(gaps.edited_gaps(known_gaps, lines, edits, tree, strict=new.run.strict))

    # With a new gap, a Service that seems to have lost its pods may have them in the unread input.
    abandoned = services.abandoned_services(old, new) if old and not new_gaps else {}
    of_services = list(services.service_differences(old_run, new, abandoned))
    of_findings = _without_remaining_causes(findings.finding_differences(old_run, new.run), of_services, new.run)
    # A manifest that can't be decoded is both a gap and a finding. Keep only the gap.
    reasons = {gap.reason for gap in current_gaps}
    distinct = [difference for difference in of_findings if not any(reason in difference.message for reason in reasons)]
    differences = _merge_causes(of_services, distinct)
    if new_gaps:  # What seems to be better or gone may only be unread.
        differences = [difference for difference in differences if difference.direction is Direction.WORSE]
    elif edited_gaps:
        differences = [_as_possibly_moved(difference) for difference in differences]
    if not new_gaps:
        differences += doubts.new_doubts(old_run, new.run, edits)
    if old and not new_gaps:
        differences += removed_services.stranded_callers(old, new, edits, profile)
    if old:
        differences += doubts.restrictions_of_unknown_reach(edits, strict=new.run.strict)
    differences = [
        settings.named_as_in_checkout(difference, tree) for difference in _without_false_improvements(differences)
    ]
    located = [attribute(difference, edits, lines, tree) for difference in differences]

    rows = services.rows_by_name(new.run).values()
    failures = sum(cell.fails for row in rows for cell in row.cells) + len(list(findings.counted_findings(new.run)))
    new_failures = sum(difference.fails for difference in of_findings) + sum(map(_failing_cells, of_services))
    coverage = new.run.coverage or Coverage()

    all_differences = [*new_gaps, *edited_gaps, *located]
    all_differences += foreign_policies.changed_policies(change, edits, strict=new.run.strict) if old else ()
    if not new.gates:
        all_differences = [replace(difference, fails=False) for difference in all_differences]
    if old and not new_gaps:
        all_differences = _with_no_longer_audited(all_differences, change.lost_from(old))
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


def _with_no_longer_audited(differences: Sequence[Difference], lost: Sequence[Difference]) -> list[Difference]:
    """Return `differences` with those in `lost`, which are about what is still defined but no longer audited.

    A subject that already has a failure keeps its differences. For any other, the one in `lost` replaces them.
    """
    failing = {difference.subject for difference in differences if difference.fails}
    added = [difference for difference in lost if difference.subject not in failing]
    replaced = {difference.subject for difference in added}
    return [*added, *(difference for difference in differences if difference.subject not in replaced)]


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
    """Return `comparisons` with the failures that occur only if an environment is still deployed as in the base.

    A change may declare other sources for an environment, while the deployment job keeps using the old ones. `former`
    is the comparison for that case, and `old` is the environment's audit in the base. With `only_services`, only the
    failures of the base's services that got worse are added.
    """
    failures = [difference for difference in former.differences if difference.fails]
    if only_services:
        rows = services.rows_by_name(old.run)
        failures = [
            difference
            for difference in failures
            if difference.direction is Direction.WORSE and difference.subject in rows
        ]
    remedy = "move the source as a whole, or add the new one in a pull request of its own"
    condition = f", if it is still deployed from {old.environment.rendered_from} alone"

    def extended(original: EnvironmentComparison) -> EnvironmentComparison:
        known = {difference.subject for difference in original.differences if difference.fails}
        added = [
            replace(failure, message=failure.message + condition, remedy=remedy)
            for failure in failures
            if failure.subject not in known
        ]
        return replace(original, differences=[*added, *original.differences])

    own = next(
        (comparison for comparison in comparisons if former.name == (comparison.base_name or comparison.name)), None
    )
    if own is None:  # it is no longer declared, and the base could not be rendered
        return [*comparisons, extended(EnvironmentComparison(name=None, base_name=former.name))]
    return [extended(comparison) if comparison is own else comparison for comparison in comparisons]


def with_shared(
    comparisons: Sequence[EnvironmentComparison], shared: Sequence[Difference]
) -> list[EnvironmentComparison]:
    """Return `comparisons` with the `shared` differences, which belong to no environment, added to each.

    A shared difference is left out if a failure already points to its file, unless it needs a review. Removed
    environments get the shared differences only if no other environment is left.
    """
    named = {
        difference.source.file
        for comparison in comparisons
        for difference in comparison.differences
        if difference.fails and difference.source
    }
    added = [difference for difference in shared if difference.needs_review or difference.subject not in named]
    has_current = any(comparison.name for comparison in comparisons)
    return [
        replace(comparison, differences=sorted([*comparison.differences, *added], key=_worst_first))
        if comparison.name or not has_current
        else comparison
        for comparison in comparisons
    ]


def verdict(comparisons: Sequence[EnvironmentComparison]) -> Verdict:
    """Return `fail` if a difference fails, and otherwise `pass` or `unknown`.

    A pass requires that the gating environments have evaluated workloads, no gaps, and no difference that is unknown.
    """
    if any(difference.fails for comparison in comparisons for difference in comparison.differences):
        return Verdict.FAIL
    comparisons = [comparison for comparison in comparisons if comparison.gates]
    differences = [difference for comparison in comparisons for difference in comparison.differences]
    has_gaps = any(comparison.known_gaps for comparison in comparisons)
    is_unknown = has_gaps or any(difference.direction is Direction.UNKNOWN for difference in differences)
    return Verdict.UNKNOWN if is_unknown or not any(comparison.is_known for comparison in comparisons) else Verdict.PASS


def _without_remaining_causes(
    of_findings: Iterable[Difference], of_services: Sequence[Difference], run: Run
) -> list[Difference]:
    """Return `of_findings` without the new failures that only explain the remaining outage of an improved service.

    For example, adding a second pod improves a service, but also produces the finding that its pods are not spread.
    """
    improved = {difference.subject for difference in of_services if difference.direction is Direction.BETTER}
    improved -= {difference.subject for difference in of_services if difference.direction is not Direction.BETTER}
    cells = (cell for name, row in services.rows_by_name(run).items() if name in improved for cell in row.cells)
    causes = {(control, cause.object) for cell in cells for cause in cell.causes for control in cause.controls}
    return [
        difference
        for difference in of_findings
        if not difference.fails or (difference.control, difference.subject) not in causes
    ]


def _merge_causes(of_services: Sequence[Difference], of_findings: Sequence[Difference]) -> list[Difference]:
    """Return each problem once: a finding that is the cause of a service's difference becomes a part of it.

    A finding is such a cause if the service's changed cells name its control and its object, and if both differences
    agree in their direction and in whether they fail. The service's difference then takes over the finding's fields and
    control. The other findings follow unchanged.
    """
    merged = []
    explained: list[Difference] = []
    for service in of_services:
        causes = {(id_, cause.object) for cell in _cells(service) for cause in cell.causes for id_ in cause.controls}
        # A service that is down has no cells. Its cause is its own control with its first object.
        causes |= {(service.control, name) for name in service.objects[:1]}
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
    """Turn the removal of a service (a neutral difference) into a failure, because it may have moved into a gap."""
    if difference.direction is not Direction.NEUTRAL:
        return difference
    message = f"{difference.subject} is gone, and may have moved into what can't be evaluated"
    return replace(difference, direction=Direction.UNKNOWN, fails=True, message=message)


def _without_false_improvements(differences: Sequence[Difference]) -> list[Difference]:
    """Return `differences` without the findings that were resolved only because their service is gone or got worse.

    For example, scaling a service down to one pod removes the finding that its pods are not spread.
    """
    services_not_better = [
        difference
        for difference in differences
        if difference.kind == "service" and difference.direction != Direction.BETTER
    ]
    objects = {name for service in services_not_better for name in service.objects}
    return [
        difference
        for difference in differences
        if difference.direction is not Direction.BETTER or difference.subject not in objects
    ]


def _worst_first(difference: Difference) -> tuple[bool, int]:
    return not difference.fails, list(Direction).index(difference.direction)
