"""Formats the result of `evenkeel audit --base` as text and as Markdown.

The base is the commit from which the branch started. An environment gates if its failures fail the audit.
"""

from __future__ import annotations

import re
import textwrap
from collections import Counter
from collections.abc import Iterator

from evenkeel.base.result.base_comparison import BaseComparison, Difference, EnvironmentComparison, SourceLine
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.model import Verdict
from evenkeel.base.wording import join_truncated, one_line, strip_backticks, without_ci_commands
from evenkeel.report.escaping import escape_markdown
from evenkeel.report.matrix import format_cell
from evenkeel.report.wording import count

MAX_DIFFERENCES = 12
_LABELS = {Direction.WORSE: "worse", Direction.UNKNOWN: "?", Direction.BETTER: "better", Direction.NEUTRAL: "gone"}
_LABEL_WIDTH = 8
_NAMESPACE = re.compile(r"(?<![^ ])[a-z0-9-]{1,63}/")


def distinct_differences(comparison: BaseComparison) -> list[tuple[Difference, list[str]]]:
    """Return each difference once, with the environments that have it. Changed sources and failures come first."""
    grouped: dict[tuple[object, ...], tuple[Difference, list[str]]] = {}
    for environment in comparison.environments:
        occurrences: Counter[object] = Counter()
        for difference in environment.differences:
            message = _NAMESPACE.sub("", difference.message)  # environments often differ only in it
            key = (difference.direction, difference.fails, message, difference.source, transitions(difference))
            # Equal differences in one environment stay apart: the nth is merged with the nth of each other environment.
            occurrences[key] += 1
            grouped.setdefault((key, occurrences[key]), (difference, []))[1].append(
                environment.name or environment.base_name or ""
            )
    return sorted(
        grouped.values(),
        key=lambda pair: (pair[0].kind != "source", not pair[0].fails, list(Direction).index(pair[0].direction)),
    )


def transitions(difference: Difference) -> str:
    """Return the changed cells, such as `drain: ok → OUT 30 s`."""
    return "; ".join(
        f"{change.after.scenario.label}: "
        + (f"{format_cell(change.before)} → " if change.before else "")
        + format_cell(change.after)
        for change in difference.cells
    )


def headline(comparison: BaseComparison) -> str:
    """Return the verdict and its reason in one sentence."""
    differences = [difference for difference, _ in distinct_differences(comparison)]
    if comparison.verdict is Verdict.FAIL:
        return f"FAIL: this change adds {count(sum(difference.fails for difference in differences), 'problem')}."
    if not any(environment.gates for environment in comparison.environments):
        return "UNKNOWN: no environment gates; see `environments` in the base's policy."
    if not any(environment.is_known for environment in comparison.environments if environment.gates):
        return "UNKNOWN: no workload was evaluated."
    if comparison.verdict is Verdict.UNKNOWN:
        return "UNKNOWN: nothing new fails in what was evaluated, but not everything was."
    if moved := [difference.subject for difference in differences if difference.kind == "source"]:
        return f"PASS: this change adds no failure, but review the sources of {one_line(join_truncated(moved))}."
    if worse := [
        str(environment.name)
        for environment in comparison.environments
        if not environment.gates and _may_be_worse(environment)
    ]:
        return f"PASS: this change adds no failure where it counts, but see {one_line(join_truncated(worse))}."
    if any(difference.direction is Direction.WORSE for difference in differences):
        return "PASS: what this change makes worse is within its limits, or waived."
    return "PASS: this change adds no failure."


def _may_be_worse(environment: EnvironmentComparison) -> bool:
    return any(difference.direction in (Direction.WORSE, Direction.UNKNOWN) for difference in environment.differences)


def render(comparison: BaseComparison, width: int = 80, limit: int | None = MAX_DIFFERENCES) -> str:
    """Return the comparison as text: what was compared, a paragraph for each reason of a difference, and the verdict.

    There are at most `limit` paragraphs, and each names at most `limit` objects or services.
    """
    compared = [
        environment for environment in comparison.environments if environment.name is not None and environment.touched
    ]
    workloads = count(sum(environment.workloads for environment in compared), "workload")
    scope = f"{workloads} in {count(len(compared), 'environment')}" if len(compared) > 1 else workloads
    scope = scope if compared else "the files"
    lines = [_wrap(f"Compared {scope} with {comparison.base} (merge base {comparison.commit[:8]}).", width)]
    if known_gaps := sum(environment.known_gaps for environment in compared):
        note = f"Not evaluated, as in the base: {count(known_gaps, 'part')} of the input."
        lines.append(_wrap(f"{note} Audit without --base to see why.", width))
    lines += [_wrap(note, width) for note in _environment_notes(comparison.environments)]
    # The only environment needs no name if it is ".", the whole input.
    has_names = [environment.name for environment in compared] != ["."]
    groups = _group_by_reason(distinct_differences(comparison))
    for members, names in groups[:limit]:
        # A changed setting or source needs review, and belongs to no single environment.
        shown_names = names if has_names and not members[0].needs_review else []
        lines += ["", *_describe(members, shown_names, width, limit)]
    if limit is not None and (omitted := sum(len(members) for members, _ in groups[limit:])):
        lines += ["", f"… and {omitted:,} more; --output json lists them all."]
    lines.append("")
    if known_failures := sum(environment.known_failures for environment in compared):
        note = (
            f"Not counted: {count(known_failures, 'failure')} that the base has too. Audit without --base to see them."
        )
        lines.append(_wrap(note, width))
    return without_ci_commands("\n".join([*lines, _wrap(headline(comparison), width)]))


def markdown(comparison: BaseComparison) -> str:
    """Return the summary as an indented code block, in which names from the repository can't be markup."""
    heading = escape_markdown(headline(comparison))
    return f"## {heading}\n\n{textwrap.indent(render(comparison, 110, limit=200), '    ')}\n"


def _environment_notes(environments: list[EnvironmentComparison]) -> Iterator[str]:
    """Yield lines that list the environments that are report only, untouched, new, removed or renamed.

    A new environment has no `base_name`, and a removed one has no `name`. The name "." stands for the whole input.
    """
    pairs = [(environment.base_name, environment.name) for environment in environments]
    notes = {
        "Report only, by the policy": [
            environment.name for environment in environments if environment.name and not environment.gates
        ],
        "Not touched": [str(environment.name) for environment in environments if not environment.touched],
        "New environments": [str(new) for old, new in pairs if old is None and new != "."],
        "Removed environments": [str(old) for old, new in pairs if new is None],
        "Renamed environments, whose lines in the baseline need the new name": [
            f"{old} → {new}" for old, new in pairs if old and new and old != new
        ],
    }
    yield from (f"{title}: {join_truncated(names, 5)}" for title, names in notes.items() if names)


def _group_by_reason(differences: list[tuple[Difference, list[str]]]) -> list[tuple[list[Difference], list[str]]]:
    """Group the differences that say the same about different subjects, in the same environments."""
    groups: dict[object, tuple[list[Difference], list[str]]] = {}
    for number, (difference, names) in enumerate(differences):
        predicate = _predicate(difference) or number  # the unique number keeps any other message in a group of its own
        key = (
            difference.kind,
            difference.direction,
            difference.fails,
            difference.control,
            predicate,
            transitions(difference),
            difference.remedy,
            *names,
        )
        groups.setdefault(key, ([], names))[0].append(difference)
    return list(groups.values())


def _predicate(difference: Difference) -> str:
    """Return what the message says after its subject; empty if it does not begin with it."""
    rest = difference.message.removeprefix(difference.subject)
    return rest if rest != difference.message and rest.startswith((" ", ":")) else ""


def _describe(members: list[Difference], environments: list[str], width: int, limit: int | None) -> Iterator[str]:
    """Yield the lines of one paragraph about `members`, which are differences with the same reason.

    If there are several, the reason is stated once, followed by a line for each of at most `limit` subjects.
    """
    difference = members[0]
    label = "FAIL" if difference.fails else "review" if difference.needs_review else _LABELS[difference.direction]
    control = f" ({difference.control})" if difference.control and difference.objects else ""
    if len(members) == 1:
        message = difference.message
        places = [_place(difference.source), difference.edit]
    else:
        message = f"Each of these {len(members):,}{_predicate(difference)}"
        places = [
            ", ".join(filter(None, (member.subject, _place(member.source), member.edit))) for member in members[:limit]
        ]
        places += [f"and {len(members) - len(places):,} more"] if len(members) > len(places) else []
    yield _wrap(message + control, width, label.ljust(_LABEL_WIDTH))
    details = (
        *places,
        f"in {join_truncated(environments, 5)}" if environments else "",
        transitions(difference),
        f"Fix: {difference.remedy}" if difference.remedy else "",
    )
    yield from (_wrap(detail, width, " " * _LABEL_WIDTH) for detail in details if detail)


def _place(source: SourceLine | None) -> str:
    if source is None:
        return ""
    if source.edit == "file deleted":
        return f"{source.file} (deleted)"
    return f"{source.file}:{source.line}" + ("" if source.edit == "changed" else f" ({source.edit})")


def _wrap(text: str, width: int, prefix: str = "") -> str:
    return textwrap.fill(
        one_line(strip_backticks(text)),
        width,
        initial_indent=prefix,
        subsequent_indent=" " * len(prefix),
        break_long_words=False,
        break_on_hyphens=False,
    )
