"""Records what has become of each test since the earlier runs, and what has changed around a new failure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from evenkeel.base.result.model import TESTS_LAYER, Run, RunDiff, Verdict
from evenkeel.base.result.regressions import HELM_REVISION, POD_TEMPLATE, UNREAD, Life, Regression, Status
from evenkeel.report import comparison, points, runs
from evenkeel.report.points import Kind
from evenkeel.report.trends import Trend, compute_trends


def diff_with_causes(previous: Run, run: Run, file: Path | None) -> RunDiff:
    """Compare `run` with the `previous` one that shares a test, and with the other runs beside its `file`.

    Only one of those is in memory at a time. An audit of manifests has its own comparison, and reads none.
    """
    history_file = file if run.coverage is None else None

    def earlier() -> Iterator[Run]:
        yield previous
        if history_file is not None:
            yield from (each for each in runs.earlier_runs(history_file, run) if each.id != previous.id)

    scope_before, scope = points.scopes([previous, run])
    series = sorted(
        ((each.started, each.id, points.extract(each, scope_before)) for each in earlier()), key=lambda each: each[:2]
    )
    series.append((run.started, run.id, points.extract(run, scope)))
    starts, ids, run_points = zip(*series, strict=True)
    before = ids.index(previous.id)
    trends = compute_trends(run_points)
    tests = [trend for trend in trends if trend.subject.kind in points.TEST_KINDS]
    kinds = {point.subject.kind for point in run_points[-1]}
    shared = [trend for trend in tests if trend.history[before] and trend.history[-1] and trend.has_applied]
    failed = {each.subject for each in run_points[before] if each.verdict is Verdict.FAIL}
    controls = {control.id for control in run.controls if control.layer != TESTS_LAYER}
    return RunDiff(
        run=previous.id,
        started=previous.started,
        matrix_changes=list(comparison.matrix_changes(previous, run)),
        failed=[trend.subject.name for trend in shared if trend.subject in failed and trend.subject.name in controls],
        shared=len(shared),
        tests=[
            Life(
                test=str(trend.subject),
                status=trend.status,
                failing_since=starts[failure.first] if (failure := trend.open_failure) and history_file else None,
            )
            for trend in tests
            if _is_news(trend, before, may_be_missed=trend.subject.kind in kinds)
        ],
        regressions=list(_regressions(trends, ids, earlier(), run)) if run.coverage is None else [],
    )


def _is_news(trend: Trend, before: int, *, may_be_missed: bool) -> bool:
    """Return whether a test fails, was fixed, or lacks a result that the run `before` had or an open failure needs."""
    if trend.status not in (Status.ABSENT, Status.UNKNOWN):
        return trend.status is not Status.GOOD
    point = trend.history[before]
    had_result = point is not None and point.verdict not in (Verdict.UNKNOWN, Verdict.NOT_APPLICABLE)
    return had_result or (may_be_missed and trend.open_failure is not None)


def _regressions(trends: Iterable[Trend], ids: Sequence[str], earlier: Iterator[Run], run: Run) -> Iterator[Regression]:
    """Yield each failure that has just begun, with what has changed since the run in which it last passed."""
    by_last_pass = defaultdict(list)
    for trend in trends:
        has_begun = trend.status in (Status.NEW, Status.RETURNED) and not trend.is_explained
        if has_begun and trend.subject.kind not in (Kind.SCENARIO, Kind.RECOVERY):
            results = zip(ids, trend.history, strict=True)
            if passes := [name for name, each in results if each and each.verdict in (Verdict.PASS, Verdict.ADVICE)]:
                by_last_pass[passes[-1]].append(trend)
    while by_last_pass and (passed := next(earlier, None)):
        for trend in by_last_pass.pop(passed.id, ()):
            yield Regression(
                test=str(trend.subject),
                has_returned=trend.status is Status.RETURNED,
                last_passed=passed.started,
                changes=_changes(passed, run, trend.last.workloads if trend.last else ()),
            )


def _changes(before: Run, run: Run, workloads: Iterable[str]) -> list[str] | None:
    """Return what differs in the workloads, their dependencies and the cluster; None unless both runs recorded that."""
    own = list(dict.fromkeys(name for reference in workloads for name in _workloads_behind(run, reference)))
    if not own or not before.inventory:
        return None
    found = []
    for name in (name for name in _with_dependencies(run, own) if name in run.inventory):
        old = before.inventory.get(name)
        found += [f"{name} is new"] if old is None else _of_workload(name, old, run.inventory[name])
    return [*found, *_differences(_of_cluster(before), _of_cluster(run))]


def _workloads_behind(run: Run, reference: str) -> list[str]:
    """Return the workload, or for an object such as its budget the one of that name, or else those of its namespace."""
    key = reference.partition(" ")[2]
    keys = {name: name.partition(" ")[2] for name in run.inventory}
    if reference in keys:
        return [reference]
    named = [name for name in keys if keys[name] == key]
    return named or [name for name in keys if "/" in key and keys[name].partition("/")[0] == key.partition("/")[0]]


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
