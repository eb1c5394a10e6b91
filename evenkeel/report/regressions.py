"""Finds the tests of a run that passed when they last ran and fail now, and what has changed in between."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import takewhile
from pathlib import Path

from msgspec.structs import replace

from evenkeel.base.result.model import TESTS_LAYER, Run, RunDiff, Verdict
from evenkeel.base.result.regressions import HELM_REVISION, POD_TEMPLATE, UNREAD, Regression
from evenkeel.report import changes, points, runs
from evenkeel.report.points import Kind, TrackedSubject
from evenkeel.report.trends import Status, Trend, compute_trends


def diff_with_causes(previous: Run, run: Run, file: Path | None) -> RunDiff:
    """Compare `run` with the `previous` one. If something has begun to fail, also read the runs beside its `file`."""
    diff = changes.diff_runs(previous, run)
    failing = _failing(run) if run.coverage is None else set()  # an audit of manifests has its own comparison
    if not failing:
        return diff
    older = iter([previous]) if file is None else runs.earlier_runs(file, run)
    # A run since the previous one may have closed a weakness, although it shares no test with this one.
    series = [run, *takewhile(lambda each: each.id != previous.id, older), previous]
    if not _begun(series[::-1], failing):
        return diff
    series = [*series, *older][::-1]
    return replace(diff, regressions=list(_regressions(series, _begun(series, failing))))


def _failing(run: Run) -> set[TrackedSubject]:
    """Return what fails, each failure once: a finding stands for its control, and a pytest test for itself."""
    failed = [point for point in points.extract(run) if point.verdict is Verdict.FAIL and not point.is_explained]
    own_tests = {control.id for control in run.controls if control.layer == TESTS_LAYER}
    with_findings = {point.subject.name for point in failed if point.subject.kind is Kind.FINDING} - own_tests
    hidden = {Kind.CONTROL: with_findings, Kind.FINDING: own_tests}
    subjects = (point.subject for point in failed if point.subject.kind is not Kind.SCENARIO)
    return {subject for subject in subjects if subject.name not in hidden.get(subject.kind, ())}


def _begun(series: Sequence[Run], failing: Collection[TrackedSubject]) -> list[Trend]:
    """Return the trends of those among `failing` that are new or have returned in the last run of `series`."""
    trends = compute_trends([points.extract(each) for each in series])
    return [trend for trend in trends if trend.subject in failing and trend.status in (Status.NEW, Status.RETURNED)]


def _regressions(series: Sequence[Run], trends: Iterable[Trend]) -> Iterator[Regression]:
    for trend in trends:
        results = zip(series, trend.history, strict=True)
        passes = [each for each, result in results if result and result.verdict in (Verdict.PASS, Verdict.ADVICE)]
        if passes and trend.last:
            yield Regression(
                test=f"{trend.subject.name} {trend.subject.part}".strip(),
                has_returned=trend.status is Status.RETURNED,
                last_passed=passes[-1].started,
                changes=_changes(passes[-1], series[-1], trend.last.workloads),
            )


def _changes(before: Run, run: Run, workloads: Iterable[str]) -> list[str] | None:
    """Return what differs in the workloads, their dependencies and the cluster; None unless both runs recorded that."""
    own = [name for name in workloads if name in run.inventory]
    if not own or not before.inventory:
        return None
    found = []
    for name in (name for name in _with_dependencies(run, own) if name in run.inventory):
        old = before.inventory.get(name)
        found += [f"{name} is new"] if old is None else _of_workload(name, old, run.inventory[name])
    return [*found, *_differences(_of_cluster(before), _of_cluster(run))]


def _with_dependencies(run: Run, workloads: Sequence[str]) -> list[str]:
    rows = {row.name: row for row in (run.matrix.rows if run.matrix else ())}
    found = list(workloads)
    for workload in found:  # it grows meanwhile
        for row in (row for row in rows.values() if workload in row.workloads):
            needed = (rows[each.service] for each in row.depends_on if each.service in rows)
            found += [name for name in dict.fromkeys(n for each in needed for n in each.workloads) if name not in found]
    return found


def _of_workload(name: str, old: Mapping[str, str], new: Mapping[str, str]) -> list[str]:
    def details(settings: Mapping[str, str]) -> dict[str, str]:
        return {key: value for key, value in settings.items() if key not in (HELM_REVISION, POD_TEMPLATE)}

    found = list(_differences(details(old), details(new)))
    if not found and _has_changed(old, new, POD_TEMPLATE):
        found = [f"{POD_TEMPLATE} changed in a field that is not recorded, such as a variable or a command"]
    if not _has_changed(old, new, HELM_REVISION) or not old.keys() & new.keys() >= {HELM_REVISION}:
        return [f"{name}: {', and '.join(found)}"] if found else []
    revisions = f"from Helm revision {old[HELM_REVISION]} to {new[HELM_REVISION]}"
    return [f"{name}, {revisions}: {', and '.join(found) or 'no recorded setting changed'}"]


def _of_cluster(run: Run) -> dict[str, str]:
    return {
        "the version of Kubernetes": run.cluster.version or UNREAD,
        "the version of the nodes": ", ".join(sorted({node.version for node in run.cluster.nodes})) or UNREAD,
        "the commit": run.origin.commit[:12] or UNREAD,
    }


def _has_changed(old: Mapping[str, str], new: Mapping[str, str], name: str) -> bool:
    return old.get(name) != new.get(name) and UNREAD not in (old.get(name), new.get(name))


def _differences(old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[str]:
    for name in (name for name in {**old, **new} if _has_changed(old, new, name)):
        if name not in new:
            yield f"{name} was removed"
        elif name not in old:
            yield f"{name} was added ({new[name]})"
        else:
            yield f"{name} changed from {old[name]} to {new[name]}"
