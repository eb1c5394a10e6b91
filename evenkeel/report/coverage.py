"""Says how much of the input was evaluated, and why the rest was not."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from evenkeel.base.result.coverage import Coverage, CoverageGap
from evenkeel.base.result.model import Run
from evenkeel.base.wording import join_truncated, one_line
from evenkeel.report import wording

MAX_REASON_LENGTH = 400  # characters
_SINGLE_INPUTS = ("-", ".yaml", ".yml", ".json")


def distinct_gaps(runs: Iterable[Run]) -> list[CoverageGap]:
    """Return the gaps of all runs. One that several environments share is returned once."""
    return list(dict.fromkeys(gap for run in runs if run.coverage is not None for gap in run.coverage.gaps))


def describe_coverage(runs: Sequence[Run]) -> str:
    """Count the evaluated workloads and the gaps in a few sentences; empty for a cluster or a snapshot.

    The workloads of several runs are not added up, because they are often the same ones.
    """
    coverages = [(run.cluster.environment, run.coverage) for run in runs if run.coverage is not None]
    if not coverages:
        return ""
    seen = [(name, coverage) for name, coverage in coverages if coverage.workloads]
    if not seen:
        excluded = max(coverage.out_of_scope for _, coverage in coverages)
        scope = f"No workload is in scope: the policy's `scope` excludes the {wording.count(excluded, 'workload')}"
        sentence = f"{scope} seen." if excluded else "No workload was seen."
    elif len(coverages) == 1:
        sentence = _describe_workloads(seen[0][1])
    else:
        name, first = seen[0]
        sentence = f"Evaluated {_count_evaluated(first)} in {one_line(name)}; the table has the others."
    sentence = f"{sentence} {_describe_scaled_to_zero(runs)}".rstrip()
    gaps = distinct_gaps(runs)
    return f"{sentence} Not rendered or read: {wording.count_gaps(gaps)}." if gaps else sentence


def describe_declaration(runs: Sequence[Run]) -> str:
    """Say whether the environments were guessed instead of declared, and which files were not audited.

    The result is empty for a cluster.
    """
    cluster = runs[0].cluster
    outside = one_line(join_truncated(cluster.outside))
    if cluster.declared:
        return outside and f"In no environment, so not audited: {outside}."
    is_guess = cluster.provider == "manifests" and cluster.rendered_from and not cluster.name.endswith(_SINGLE_INPUTS)
    sentences = [
        "No environment is declared for this, so what runs together was guessed." if is_guess else "",
        outside and f"A dump is read only if it is named: {outside}.",
    ]
    return " ".join(filter(None, sentences))


def describe_left_out(run: Run) -> str:
    """Say how many services a narrowed run does not judge; empty if there are none."""
    if run.matrix is None or not run.matrix.outside_part:
        return ""
    unowned = f", of which {run.matrix.without_owner:,} without an owner" if run.matrix.without_owner else ""
    return f"Modelled, but not judged: {wording.count(run.matrix.outside_part, 'other service')}{unowned}."


def format_evaluated(coverage: Coverage | None) -> str:
    """Return the number of evaluated workloads, as in "12", or "10 of 12" if some are unknown."""
    if coverage is None:
        return "–"
    evaluated = coverage.workloads - coverage.unknown_workloads
    return f"{evaluated:,} of {coverage.workloads:,}" if coverage.unknown_workloads else f"{evaluated:,}"


def _count_evaluated(coverage: Coverage) -> str:
    return f"{format_evaluated(coverage)} workload{'' if coverage.workloads == 1 else 's'}"


def _describe_workloads(coverage: Coverage) -> str:
    sentence = f"Evaluated {_count_evaluated(coverage)}{'; the rest is unknown' if coverage.unknown_workloads else ''}."
    return f"{sentence} Charts have their default values." if coverage.chart_defaults else sentence


def _describe_scaled_to_zero(runs: Sequence[Run]) -> str:
    """Say how many workloads run no pod, and where. They have no row, so nothing else would show them."""
    counts = {run.cluster.environment: run.coverage.scaled_to_zero for run in runs if run.coverage is not None}
    total = sum(counts.values())
    if not total:
        return ""
    if len(runs) == 1:
        return f"{total:,} {'is' if total == 1 else 'are'} scaled to zero."
    places = [f"{count:,} in {name}" for name, count in sorted(counts.items(), key=lambda item: -item[1]) if count]
    return f"Scaled to zero: {one_line(join_truncated(places))}."


def gap_lines(runs: Iterable[Run], max_names: int = 2) -> list[str]:
    """Return one line for each reason for gaps, the most frequent first."""
    names_by_reason: dict[str, dict[str, None]] = {}
    for gap in distinct_gaps(runs):
        names_by_reason.setdefault(gap.reason, {})[gap.name] = None
    return [
        f"{join_truncated(list(names), max_names)}: {without_middle(reason, MAX_REASON_LENGTH)}"
        for reason, names in sorted(names_by_reason.items(), key=lambda item: -len(item[1]))
    ]


def without_middle(text: str, length: int) -> str:
    """Return `text` on one line of at most `length` characters. The end stays, because it says what to do next."""
    line = " ".join(text.split())
    if len(line) <= length:
        return line
    end = line[-(length * 2 // 5) :].partition(" ")[2]
    return f"{line[: length - len(end) - 3].rsplit(' ', 1)[0]} … {end}".rstrip()
