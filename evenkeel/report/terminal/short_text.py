"""Renders a summary of runs for the terminal that fits on about one screen. `text.py` renders the full form."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import product

from rich.text import Text

from evenkeel.base.result.matrix import MATRIX_CONTROL, Effect, Row
from evenkeel.base.result.model import TESTS_LAYER, Run, State, Verdict
from evenkeel.base.wording import join_truncated, one_line
from evenkeel.report import (
    conclusion,
    coverage,
    environment_headline,
    environments,
    matrix,
    matrix_notes,
    next_step,
    service_counts,
    services,
    table,
    teams,
    weaknesses,
    wording,
)
from evenkeel.report.environments import rows_of
from evenkeel.report.fixes import fixable_rows, fixes_title, merge_fixes, rank_fixes
from evenkeel.report.terminal import conformance, measurements, text
from evenkeel.report.terminal.console import STYLES, BufferedConsole, cut, print_list

MAX_LINES = 42
MAX_ENTRY_LENGTH = 300  # characters
MAX_MATRICES = 3
MIN_NAME_WIDTH = 4


@dataclass
class _Section:
    """A part of the summary. `write` prints the first `shown` of its `total` entries, and counts the others.

    In the nth round of sharing the screen, it gets up to `wanted[n]` entries. What is left is shared evenly.
    """

    write: Callable[[BufferedConsole, int], None]
    total: int = 0
    shown: int = 0
    wanted: tuple[int, int] = (0, 0)
    title: str = ""


def render(
    runs: Sequence[Run],
    *,
    width: int = 100,
    color: bool = False,
    brief: bool = False,
    advice: bool = False,
    all_untested: bool = False,
    all_command: str = "--all",
) -> str:
    """Return the summary of one run per environment, in at most `MAX_LINES` lines if `width` is 80 or more.

    Each section starts with its fewest entries, and grows by one entry at a time for as long as the summary fits.

    `brief` omits the controls and faults. `advice` adds all advisory findings beyond that limit, and `all_untested` all
    that was not tested. `all_command` is how the user gets the long form.
    """
    if len(runs) == 1 and (report := runs[0].conformance):
        return conformance.render(report, width=width, color=color)

    def lines(section: _Section, count: int) -> list[str]:
        console = BufferedConsole(width, color=color)
        section.write(console, count)
        return console.output.split("\n") if console.output else []

    summary = _Summary(list(map(matrix.only_tested, runs)), brief=brief, advice=advice, all_command=all_command)
    sections = summary.sections()
    section_lines = [lines(section, section.shown) for section in sections]

    def grow(index: int) -> bool:
        """Show one more entry of a section if it has one and that fits. Return whether it did."""
        section = sections[index]
        if section.shown >= section.total:
            return False
        longer = lines(section, section.shown + 1)
        if sum(map(len, section_lines)) - len(section_lines[index]) + len(longer) > MAX_LINES:
            return False
        section_lines[index] = longer
        section.shown += 1
        return True

    # In two rounds, each section grows to the size that it wants. Then the sections take turns to fill the rest.
    for turn, (index, section) in product(range(2), enumerate(sections)):
        while section.shown < section.wanted[turn] and grow(index):
            pass
    growing = list(range(len(sections)))
    while growing:
        growing = [index for index in growing if grow(index)]
    if all_untested:
        section_lines = [
            lines(section, section.total) if section.title == weaknesses.UNTESTED_TITLE else own_lines
            for section, own_lines in zip(sections, section_lines, strict=True)
        ]
    if policy := services.policy_advice(runs[0].services, runs[0].plan):  # in full, or it could not be pasted
        section_lines.insert(-1, ["", policy])
    if advice:
        section_lines.insert(-1, lines(_Section(summary.print_advice), 0))
    return "\n".join(line for own_lines in section_lines for line in own_lines)


class _Summary:
    """The content of all sections, which is computed once and then printed with different numbers of entries."""

    def __init__(self, runs: Sequence[Run], *, brief: bool, advice: bool, all_command: str) -> None:
        self.all_runs = list(runs)
        self.runs = environments.gating(self.all_runs)
        self.several = len(self.runs) > 1
        self.brief = brief
        self.advice = advice
        self.all_command = all_command
        self.groups = environments.group_by_matrix(run for run in self.runs if rows_of(run))
        self.failures = [] if brief else environments.failures(self.runs)
        # Failed pytest tests come first, because no other section of the summary shows why they failed.
        self.failures.sort(key=lambda failure: failure.control.layer != TESTS_LAYER)
        self.unknown = [] if brief else _unknown_controls(self.runs)
        self.fixes = merge_fixes(
            {run.cluster.environment: rank_fixes(fixable_rows(run, rows_of(run)), run.controls) for run in self.runs}
        )
        matrices = [run.matrix for run in self.runs if run.matrix and matrix.services_of(run.matrix.rows)]
        self.assumptions = list(dict.fromkeys(line for run_matrix in matrices for line in run_matrix.assumed_defaults))

    def sections(self) -> list[_Section]:
        """Return the sections in the order in which they are printed, each with the fewest entries it can have."""
        first = self.runs[0]
        rows = [row for group in self.groups for row in rows_of(group[0])]
        prefix = matrix.common_namespace(rows)
        gaps = [coverage.without_middle(line, MAX_ENTRY_LENGTH) for line in coverage.gap_lines(self.runs)]
        unknown = matrix_notes.unknown_reasons(rows, prefix, limit=None)
        chains = matrix_notes.chains(rows_of(first), prefix, limit=None)
        what_if = self._what_if_lines()
        measured = [] if self.brief else measurements.results(first)
        # Leave out the assumed defaults of the control plane's flags, which are the same for nearly every input.
        assumed = [line for line in self.assumptions if not line.startswith("--")]
        found = weaknesses.of_run(first)
        return [
            _Section(self._print_headline),
            _notes("Fix first", "-", list(map(weaknesses.with_remedy, found.to_fix)), shown=1, wanted=(3, 8)),
            _Section(self._print_environments, len(self.all_runs), shown=2, wanted=(4, 8)),
            _Section(self._print_matrices, len(rows), shown=1, wanted=(3, 5)),
            _notes("Preview of --if (it does not change the verdict)", "-", what_if, shown=1, wanted=(8, 8)),
            _notes("Not evaluated", "?", [*gaps, *unknown], shown=1, wanted=(1, 2)),
            _Section(partial(measurements.print_results, first, measured), len(measured), shown=1, wanted=(5, 8)),
            _Section(self._print_fixes, min(len(self.fixes), 5), shown=1, wanted=(2, 3)),
            *(_notes(title, "-", lines, wanted=(1, 2)) for title, lines in found.remarks.items()),
            # Each failed control has up to three entries: its title, its first finding and its remedy.
            _Section(self._print_controls, 3 * len(self.failures), wanted=(2, 4)),
            _Section(self._print_unknown_controls, len(self.unknown)),
            _notes("Through dependencies", "-", chains),
            _notes("Assumed", "-", assumed),
            _Section(self._print_end),
        ]

    def _print_headline(self, console: BufferedConsole, _: int) -> None:
        console.print(text.header(self.runs[0], with_environment=not self.several))
        if sentences := coverage.describe_coverage(self.runs):
            console.print(sentences)
        if declaration := coverage.describe_declaration(self.runs):
            console.print(declaration)
        if left_out := coverage.describe_left_out(self.runs[0]):
            console.print(left_out)
        if paragraphs := environment_headline.headline(self.all_runs):
            console.print("", *paragraphs, sep="\n", style="bold")
        if report_only := environment_headline.report_only(self.all_runs):
            console.print(report_only)
        if tested := services.summary(self.runs[0].services):
            console.print(_entry(tested))

    def _print_environments(self, console: BufferedConsole, count: int) -> None:
        """Print a table of the first `count` environments, unless there is only one.

        Each row has the verdict, the numbers of workloads and gaps, and for each scenario the number of services that
        exceed their limit.
        """
        if len(self.all_runs) == 1:
            return
        shown = self.all_runs[:count]
        all_rows = [row for run in shown for row in rows_of(run)]
        # A scenario without a limit gets no column, because no service could be over the limit.
        limited = {cell.scenario for row in all_rows for cell in row.cells if cell.allowed_s is not None}
        scenarios = [scenario for scenario in matrix.columns(all_rows) if scenario in limited]
        header = ["verdict", "workloads", "gaps", *(scenario.label for scenario in scenarios)]
        rows = []
        for run in shown:
            counts = service_counts.count_by_scenario(rows_of(run))
            gaps = str(len(coverage.distinct_gaps([run])) or "·")
            # Not "ok", which in a matrix means no outage at all.
            cells = [service_counts.format_counts(counts.get(scenario), zero="0") for scenario in scenarios]
            workloads = coverage.format_evaluated(run.coverage)
            rows.append([_verdict_in_table(run), workloads, gaps, *cells])
        lines = table.plain(header, rows, 1)
        names = ["Name", *(one_line(run.cluster.environment) for run in shown)]
        name_width = min(max(map(len, names)), max(console.width - len(lines[0]) - 2, MIN_NAME_WIDTH))
        console.print()
        for name, line in zip(names, lines, strict=True):
            if len(name) > name_width:
                console.print(name)  # in full, because it is the argument of --environment
            console.print(f"{name if len(name) <= name_width else '':<{name_width}}  {line}")
        if omitted := Counter(map(_verdict_in_table, self.all_runs[len(shown) :])):
            verdicts = ", ".join(f"{number:,} {verdict}" for verdict, number in omitted.items())
            console.print(f"and {omitted.total():,} more: {verdicts}", style="dim")
        if scenarios:
            console.print('Services over their limit; "2 + 3?" means that 3 more may be.', style="dim")
        if not all(run.cluster.gates for run in shown):
            console.print("A verdict in parentheses is only reported.", style="dim")

    def _print_matrices(self, console: BufferedConsole, count: int) -> None:
        """Print up to `count` rows in all, with one table for each group of environments that have the same matrix.

        With several environments, each table gets its headline, unless the top of the summary has already stated it.
        """
        shown = []
        for group in self.groups[:MAX_MATRICES]:
            if count <= 0:
                break
            if self.several:
                console.print("", f"Matrix of {environments.list_names(group)}", sep="\n", style="bold")
                if not environment_headline.has_claim(group[0], self.all_runs):
                    console.print(matrix.run_headline(group[0]))
            else:
                console.print()
            text.print_rows(console, rows_of(group[0]), count, namespace=len(group) == 1)
            count -= len(rows_of(group[0]))
            shown.append(rows_of(group[0]))
        rows = [row for matrix_rows in shown for row in matrix_rows]
        omitted = len(self.groups) - len(shown)
        others = f"{omitted:,} more {'matrix is' if omitted == 1 else 'matrices are'} not shown." if omitted else ""
        if notes := " ".join(filter(None, [matrix_notes.legend(rows), matrix.footnote(rows), others])):
            console.print(notes, style="dim")

    def _what_if_lines(self) -> list[str]:
        return [
            f"{run.cluster.environment}: {line}" if self.several else line
            for run in self.runs
            if run.matrix is not None
            for line in matrix.what_if_changes(run.matrix)
        ]

    def _print_fixes(self, console: BufferedConsole, count: int) -> None:
        entries = [(f"{number}.", _entry(str(fix))) for number, fix in enumerate(self.fixes[:count], 1)]
        print_list(console, _title(fixes_title(self.runs[0]), count, len(self.fixes)), entries)

    def _print_controls(self, console: BufferedConsole, count: int) -> None:
        """Print about `count` entries on the failed controls, and then the ids of those that were left out.

        Each control takes two entries: its title and its first finding. Once all controls have both, each further entry
        adds the remedy of one control, unless one of `self.fixes` already covers that control.
        """
        entries = []
        shown = self.failures[: (count + 1) // 2]
        finding_count = count // 2
        remedy_count = count - 2 * len(self.failures)
        with_fix = {control for fix in self.fixes for control in fix.controls}
        for number, failure in enumerate(shown):
            control = failure.control
            scope = f" in {environments.list_names(failure.runs, 1)}" if self.several else ""
            extent = f"{wording.count(len(failure.findings), 'finding')}{scope}" if failure.findings else scope.lstrip()
            entries.append(
                (wording.short_id(control), _entry(f"{control.title} ({extent})" if extent else control.title))
            )
            [first] = wording.finding_lines(failure.findings[:1], 1) or [control.reason]
            if first and (number < finding_count or control.layer == TESTS_LAYER):  # a test's title does not name it
                entries.append(("", _entry(first)))
            if control.remedy and control.id not in with_fix and number < remedy_count:
                entries.append(("", _entry(f"→ {control.remedy}")))
        print_list(console, "Failed controls", entries)
        if omitted := [failure.control.id for failure in self.failures[len(shown) :]]:
            if not shown:
                console.print()
            console.print(f"{'Also failed' if shown else 'Failed controls'}: {join_truncated(omitted, 6)}")

    def _print_unknown_controls(self, console: BufferedConsole, count: int) -> None:
        entries = [("?", _entry(f"{join_truncated(ids)}: {reason}")) for reason, ids in self.unknown[:count]]
        print_list(console, "Unknown controls", entries)
        if omitted := sorted({control for _, ids in self.unknown[count:] for control in ids}):
            if not count and not self.failures:
                console.print()
            console.print(f"{'Also unknown' if count else 'Unknown controls'}: {join_truncated(omitted, 6)}")

    def print_advice(self, console: BufferedConsole, _: int) -> None:
        """Print the advisory findings of every run."""
        for run in self.runs:
            text.print_advice(console, run)

    def _print_end(self, console: BufferedConsole, _: int) -> None:
        """Print the closing notes, how to see what the summary leaves out, the next command, and the verdict."""
        first = self.runs[0]
        console.print()
        if by_team := teams.describe(self.runs):
            console.print(_entry(by_team))
        if not self.several and first.diff_from_earlier is not None:
            console.print(*wording.diff_lines(first.diff_from_earlier), sep="\n")
        if debt := wording.describe_debt(self.runs):
            console.print(debt, style=STYLES[Verdict.WAIVED])
        if first.cluster.namespace and not first.cluster.night:
            console.print(text.namespace_scope_note(first))
        advisory = sum(finding.advice for run in self.runs for control in run.controls for finding in control.findings)
        rest = wording.counts({"advisory finding": 0 if self.advice else advisory, "assumption": len(self.assumptions)})
        hint = f"{self.all_command} shows everything{f', with {rest}' if rest else ''}."
        console.print(f"{hint} --environment NAME selects one." if len(self.all_runs) > 1 else hint, style="dim")
        if step := next_step.describe(self.runs):
            console.print(f"Next: {step}")
        console.print(verdict_line(self.all_runs))


def _unknown_controls(runs: Sequence[Run]) -> list[tuple[str, list[str]]]:
    """Return each reason for which controls are unknown, with their ids. The most frequent comes first."""
    by_reason: dict[str, dict[str, None]] = {}
    for run in runs:
        for control in filter(text.is_listed, run.controls):
            if control.verdict is Verdict.UNKNOWN:
                # The control for the failure matrix would only repeat the reasons of the unknown cells.
                is_repeated = control.id == MATRIX_CONTROL and any(map(_has_unknown_cell, rows_of(run)))
                reason = "see the cells that were not evaluated" if is_repeated else control.reason
                by_reason.setdefault(reason, {})[control.id] = None
    return sorted(((reason, sorted(ids)) for reason, ids in by_reason.items()), key=lambda pair: -len(pair[1]))


def _has_unknown_cell(row: Row) -> bool:
    return any(cell.effect is Effect.UNKNOWN for cell in row.cells)


def _verdict_in_table(run: Run) -> str:
    label = wording.verdict_label(run.summary.verdict)
    return label if run.cluster.gates else f"({label})"


def _entry(line: str) -> str:
    return cut(wording.strip_backticks(line), MAX_ENTRY_LENGTH)


def _title(title: str, shown: int, total: int) -> str:
    return f"{title} ({shown:,} of {total:,})" if shown < total else title


def _notes(
    title: str, bullet: str, lines: Sequence[str], *, shown: int = 0, wanted: tuple[int, int] = (0, 0)
) -> _Section:
    def write(console: BufferedConsole, count: int) -> None:
        print_list(console, _title(title, count, len(lines)), [(bullet, _entry(line)) for line in lines[:count]])

    return _Section(write, len(lines), shown, wanted, title)


def verdict_line(runs: Sequence[Run]) -> Text:
    """Return the last line of the summary: the overall verdict, and a sentence that explains it.

    Only the environments that gate decide the verdict. If there are several, the sentence names those that have this
    verdict. Unless the verdict is a failure, the line also names the report-only environments that have failed.
    """
    gating = [run for run in runs if run.cluster.gates]
    worst = environments.overall_verdict(runs)
    unfinished = next((run for run in runs if run.state is not State.FINISHED), None)
    if unfinished is not None and worst is not Verdict.FAIL:
        sentence = conclusion.headline(unfinished)
    elif len(gating) > 1:
        names = environments.list_names(run for run in gating if run.summary.verdict is worst)
        sentence = wording.with_part(gating[0], f"In {names}.")
    else:
        sentence = conclusion.headline(gating[0]) if gating else "No environment gates."
    failed_report_only = [run for run in runs if not run.cluster.gates and run.summary.verdict is Verdict.FAIL]
    if gating and failed_report_only and worst is not Verdict.FAIL:
        sentence += f" Failed, but only reported: {environments.list_names(failed_report_only)}."
    return Text(f"{wording.verdict_label(worst).upper()}  {one_line(sentence)}", STYLES[worst])
