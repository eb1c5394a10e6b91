"""Formats the results of `evenkeel audit --rehearse` for the terminal."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from evenkeel.audit.rehearsal.matrix import Comparison, Difference
from evenkeel.audit.rehearsal.outcome import RehearsedImpact, Result
from evenkeel.audit.rehearsal.runner import Rehearsal
from evenkeel.base.result.matrix import Basis, Effect
from evenkeel.report.matrix import format_effect
from evenkeel.report.wording import count

MAX_ITEMS = 8  # of each list; run.json has all cells


def render(rehearsal: Rehearsal, comparison: Comparison) -> str:
    """Return what each disruption did, how that compares with the estimate, and what was not rehearsed."""
    if not rehearsal.results:
        reasons = rehearsal.notes or ["the cluster has no target for the selected scenarios"]
        return f"Nothing was rehearsed: {'; '.join(reasons)}.\n"
    sections = [list(_result_lines(result, rehearsal)) for result in rehearsal.results]
    sections += [
        _differences("Worse than estimated; the matrix shows the rehearsal:", comparison.worse),
        _differences("Milder than estimated; the matrix keeps the estimate, which covers more:", comparison.milder),
        _limited(
            "Not copied:",
            [f"{kind} {'/'.join(filter(None, key))}: {reason}" for (kind, *key), reason in rehearsal.refusals.items()],
        ),
        _limited("Not rehearsed:", [*rehearsal.notes, *_exclusion_lines(rehearsal)]),
        [_summary(rehearsal, comparison)],
    ]
    return "\n\n".join("\n".join(lines) for lines in sections if lines) + "\n"


def _result_lines(result: Result, rehearsal: Rehearsal) -> Iterator[str]:
    """Yield the title of one rehearsed disruption, and then the services that it harms.

    The worst of the stuck services get a line each, with the reason. The others are grouped by what happens to them.
    """
    outcomes = _outcomes(result, rehearsal)
    title = result.disruption.title
    stuck = sorted(
        (name for name in outcomes if outcomes[name].effect is Effect.STUCK),
        key=lambda name: outcomes[name].severity,
        reverse=True,
    )
    names_by_label = {
        label: [name for name, outcome in outcomes.items() if outcome.effect is effect]
        for effect, label in ((Effect.OUT, "down until replaced"), (Effect.PART, "lose some pods"))
    }
    names_by_label["unknown, because not rehearsed"] = rehearsal.unobserved_workloads(result.disruption)
    names_by_label["nodes that were not replaced"] = list(result.nodes_left)
    harmless = not stuck and not any(names_by_label.values())
    yield f"{title[0].upper()}{title[1:]}:{' no rehearsed service is interrupted or stuck' if harmless else ''}"
    for name in stuck[:MAX_ITEMS]:
        outcome = outcomes[name]
        state = "blocks it" if outcome.blocked else "stays down"
        yield f"  {name} {state}: {outcome.reason or 'nothing replaces its pods'}"
    if len(stuck) > MAX_ITEMS:
        yield f"  also stuck: {_names(stuck[MAX_ITEMS:])}"
    yield from (f"  {label}: {_names(names)}" for label, names in names_by_label.items() if names)


def _outcomes(result: Result, rehearsal: Rehearsal) -> Mapping[str, RehearsedImpact]:
    """Return the outcomes of the Services, and of the workloads that no row of a Service covers.

    What was excluded from the rehearsal is left out, and so is such a workload if it only loses some pods.
    """
    served = {
        reference for row in rehearsal.estimate.rows if row.name in result.services for reference in row.workloads
    }
    excluded = rehearsal.exclusions
    services = {name: outcome for name, outcome in result.services.items() if f"Service {name}" not in excluded}
    workloads = {
        reference: outcome
        for reference, outcome in result.workloads.items()
        if reference not in served and reference not in excluded and outcome.effect is not Effect.PART
    }
    return services | workloads


def _differences(heading: str, differences: Sequence[Difference]) -> list[str]:
    lines = [
        f"{difference.row}, {difference.disruption.title}: {difference.outcome.effect}, "
        f"estimated {format_effect(difference.estimate)}"
        for difference in differences
    ]
    return _limited(heading, lines)


def _exclusion_lines(rehearsal: Rehearsal) -> Iterator[str]:
    by_reason = defaultdict(list)
    for reference, reason in rehearsal.exclusions.items():
        by_reason[reason].append(reference)
    for reason, references in by_reason.items():
        yield f"{reason}: {_names(references, 3)}"


def _summary(rehearsal: Rehearsal, comparison: Comparison) -> str:
    cells = [cell for row in comparison.matrix.rows for cell in row.cells]
    rehearsed = sum(cell.basis is Basis.REHEARSED for cell in cells)
    more = f" --limit 0 rehearses {rehearsal.omitted:,} more." if rehearsal.omitted else ""
    return (
        f"{count(len(rehearsal.results), 'disruption')} on Kubernetes {rehearsal.version}: {rehearsed:,} of "
        f"{count(len(cells), 'cell')} rehearsed. Durations remain estimates.{more}"
    )


def _limited(heading: str, items: Sequence[str]) -> list[str]:
    more = [f"and {len(items) - MAX_ITEMS:,} more"] if len(items) > MAX_ITEMS else []
    return [heading, *(f"  {line}" for line in (*items[:MAX_ITEMS], *more))] if items else []


def _names(names: Sequence[str], limit: int = MAX_ITEMS) -> str:
    more = f" and {len(names) - limit:,} more" if len(names) > limit else ""
    return ", ".join(names[:limit]) + more
