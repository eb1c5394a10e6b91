"""`evenkeel audit --base`: audits the work tree and the merge base, and prints the differences."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import msgspec
import typer

from evenkeel.audit.regressions import comparison, settings, unchecked
from evenkeel.audit.regressions.base_tree import export_merge_base
from evenkeel.audit.regressions.changed_lines import find_changed_lines
from evenkeel.audit.regressions.pairing import Audited, pair_environments
from evenkeel.audit.regressions.redirects import find_redirects
from evenkeel.audit.regressions.unaudited import Change
from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.profile import ProfileError
from evenkeel.base.result.base_comparison import BaseComparison, EnvironmentComparison
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.verdict import (
    EXIT_BAD_INPUT,
    EXIT_INTERNAL_ERROR,
    EXIT_INTERRUPTED,
    exit_code_for,
)
from evenkeel.base.wording import one_line, strip_backticks
from evenkeel.cli import environment_audits
from evenkeel.cli.annotations import Annotation, code_quality_report, workflow_commands
from evenkeel.cli.audit_output import MAX_WIDTH
from evenkeel.cli.environments import EnvironmentReader
from evenkeel.cli.output import exit_on_error, print_json, print_stderr
from evenkeel.report import runs
from evenkeel.report.terminal import base_text
from evenkeel.sources.environments import read_environments
from evenkeel.sources.model import Environment, SourceError
from evenkeel.sources.root import check_links
from evenkeel.sources.selection import SelectionError, select_environments


def run(
    paths: Sequence[str],
    base: str,
    reader: EnvironmentReader,
    arguments: Sequence[str],
    run_dir: Path | None,
    suites: Sequence[Path],
    output: str,
) -> int:
    """Print the comparison, and return the exit code. `run_dir` gets it too, beside the audit of the work tree."""
    with exit_on_error(OSError, LimitError, SourceError, SelectionError, ProfileError):
        result = compare([Path(path) for path in paths], base, reader, arguments, run_dir, suites)
        if run_dir:
            runs.write_atomically(run_dir / "changes.json", msgspec.json.format(msgspec.json.encode(result)))
            runs.write_atomically(run_dir / "changes.md", base_text.markdown(result).encode())
    _print(result, output)
    evaluated = any(each.workloads for each in result.environments if each.gates)
    return exit_code_for([result.verdict], if_unknown=0, evaluated=evaluated)


def compare(
    paths: Sequence[Path],
    base: str,
    reader: EnvironmentReader,
    arguments: Sequence[str] = (),
    run_dir: Path | None = None,
    suites: Sequence[Path] = (),
) -> BaseComparison:
    """Audit the paths as they are and as they were. Both audits use the base's policy, baseline and suites.

    Raises:
        SourceError: The paths are not in one checkout.
        ProfileError: The change makes the policy invalid.
        SelectionError: `--environment` matches nothing.
        OSError: A path can't be read, or the merge base is not available.
        LimitError: The input exceeds a limit.
    """
    options = reader.render_options()
    check_links(paths, options)
    with export_merge_base(paths, base) as tree:
        proposed = settings.Settings(arguments, suites, paths)
        proposed.check(tree)
        approved = proposed.of_base(tree)
        current = read_environments(paths, options)
        earlier = tree.read(paths, options)
        pairs = pair_environments(current, earlier)
        selected = select_environments(current, reader.environment)
        continued = {
            old.name: replace(old, always_gates=old.always_gates or each.always_gates)
            for each in selected
            if (old := pairs.get(each.name))
        }
        removed = [each for each in _selected_in_base(earlier, reader.environment) if each.name not in continued]
        old_audits = _audit([*continued.values(), *removed], approved, None)
        predecessors = {name: old_audits[old.name] for name, old in pairs.items() if old.name in continued}
        selected = [settings.under_review(each, predecessors.get(each.name)) for each in selected]
        new_audits = _audit(selected, approved, run_dir)
        change = Change(tree, current, pairs, new_audits)
        lines = find_changed_lines(tree)
        comparisons = [
            comparison.compare(predecessors.get(name), audited, change, lines) for name, audited in new_audits.items()
        ]
        comparisons += [
            EnvironmentComparison(name=None, base_name=name, differences=change.lost_from(old), gates=old.gates)
            for name, old in old_audits.items()
            if name not in continued
        ]
        shared = [
            *change.unread_files(paths, earlier),
            *proposed.changes(tree),
            *find_redirects(tree, current, earlier),
            *unchecked.unused_components(tree, paths, current),
            *unchecked.unenforced_schemas(tree, current),
        ]
    comparisons = comparison.with_shared(comparisons, shared)
    verdict = comparison.verdict(comparisons)
    return BaseComparison(base=base, commit=tree.commit, verdict=verdict, environments=comparisons)


def _selected_in_base(environments: Sequence[Environment], patterns: Sequence[str]) -> list[Environment]:
    """Return what `--environment` selects in the base, where a pattern may match nothing."""
    selected: dict[str, Environment] = {}
    for pattern in patterns:
        with suppress(SelectionError):
            selected |= {each.name: each for each in select_environments(environments, [pattern])}
    return list(selected.values() if patterns else environments)


def _audit(
    environments: Sequence[Environment], approved: settings.Settings, run_dir: Path | None
) -> dict[str, Audited]:
    """Return the audits by the name of their environment, or end the command if one is incomplete."""
    named = len(environments) > 1
    results = environment_audits.audit_all(environments, approved.arguments, run_dir, approved.suites, named=named)
    audits = {}
    for environment, result in zip(environments, results, strict=False):
        # A manifest that can't be read is a gap here, which fails only if it is new.
        is_rejected = result.exit_code == EXIT_BAD_INPUT and not environment.snapshot.problems
        if result.run is None or is_rejected or result.exit_code in (EXIT_INTERRUPTED, EXIT_INTERNAL_ERROR):
            for error in result.reasons_for_stopping:
                print_stderr(f"ERROR: {error}")
            raise typer.Exit(result.exit_code or EXIT_INTERNAL_ERROR)
        audits[environment.name] = Audited(environment, result.run)
    return audits


def _print(result: BaseComparison, output: str) -> None:
    if output == "json":
        print_json(result)
    elif output == "gitlab":
        print_json(code_quality_report(_annotations(result)))
    else:
        text = base_text.render(result, min(shutil.get_terminal_size().columns, MAX_WIDTH))
        typer.echo(workflow_commands(_annotations(result), text) if output == "github" else text)


def _annotations(result: BaseComparison) -> Iterator[Annotation]:
    for difference, environments in base_text.distinct_differences(result):
        needs_review = difference.direction in (Direction.WORSE, Direction.UNKNOWN) or difference.kind == "setting"
        if difference.source is None or not needs_review:
            continue
        scope = "" if environments == ["."] else f"In {', '.join(environments)}"
        parts = (difference.message, difference.edit, scope, difference.remedy and f"Fix: {difference.remedy}")
        yield Annotation(
            check=difference.control or "evenkeel",
            title=f"This change affects {difference.subject}",
            message=one_line(strip_backticks(". ".join(part.rstrip(".") for part in parts if part))),
            severity="high" if difference.fails else "medium",
            file=difference.source.file,
            line=difference.source.line,
            identity=f"{environments} {difference.control} {difference.message}",
        )
