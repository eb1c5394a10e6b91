"""`evenkeel audit --base`: audits the work tree and the merge base, and prints the differences.

`approved` are the settings of the base: its policy, baseline and suites. An environment *gates* if its failures fail
the audit.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec
import typer

from evenkeel.audit.opening import manifest_problems
from evenkeel.audit.regressions import comparison, settings, sides, unchecked
from evenkeel.audit.regressions.base_tree import BaseTree, export_merge_base
from evenkeel.audit.regressions.changed_lines import ChangedLine, find_changed_lines
from evenkeel.audit.regressions.pairing import Audited
from evenkeel.audit.regressions.redirects import find_redirects
from evenkeel.audit.regressions.unaudited import Change
from evenkeel.base.inputs import work_tree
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
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT
from evenkeel.report import overwriting
from evenkeel.report.overwriting import CHANGES_JSON, CHANGES_MARKDOWN
from evenkeel.report.terminal import base_text
from evenkeel.sources.declared import rendering
from evenkeel.sources.model import Environment, SourceError
from evenkeel.sources.root import check_links
from evenkeel.sources.selection import SelectionError


def run(
    paths: Sequence[str],
    base: str,
    reader: EnvironmentReader,
    arguments: Sequence[str],
    run_dir: Path | None,
    suites: Sequence[Path],
    output: str,
) -> int:
    """Print the comparison with the base, and return the exit code.

    If `run_dir` is given, the comparison is also saved there as changes.json and changes.md.
    """
    if run_dir:
        with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
            overwriting.check(run_dir, [CHANGES_JSON, CHANGES_MARKDOWN])
    with exit_on_error(OSError, LimitError, SourceError, SelectionError, ProfileError):
        result = compare([Path(path) for path in paths], base, reader, arguments, run_dir, suites)
        if run_dir:
            work_tree.make_directory(run_dir, 0o700)  # no audit has made it if no environment was touched
            CHANGES_JSON.write(run_dir, msgspec.json.format(msgspec.json.encode(result)))
            CHANGES_MARKDOWN.write(run_dir, base_text.markdown(result).encode())
    _print(result, output)
    evaluated = any(environment.is_known for environment in result.environments if environment.gates)
    return exit_code_for([result.verdict], if_unknown=0, evaluated=evaluated)


def compare(
    paths: Sequence[Path],
    base: str,
    reader: EnvironmentReader,
    arguments: Sequence[str] = (),
    run_dir: Path | None = None,
    suites: Sequence[Path] = (),
) -> BaseComparison:
    """Audit the paths in the work tree and in the merge base with `base`, and return the differences by environment.

    Both audits use the base's policy, baseline and suites, so that a change can't relax its own check. Each current
    environment is compared with the one in the base that it continues. The result also covers the environments that
    were removed or not touched. Environments are either declared in the base's policy (`is_declared`) or discovered.

    Raises:
        SourceError: The paths are not in one checkout, or a declared source does not exist.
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
        lines = find_changed_lines(tree)  # before the base's controls run, and leave their bytecode in its copy
        both = sides.read(tree, proposed, options, reader.environment)
        selected = sides.selected(both.current, reader.environment)
        continued = {old.name: old for environment in selected if (old := both.pairs.get(environment.name))}
        removed = [
            environment
            for environment in sides.selected(both.earlier, reader.environment)
            if environment.name not in continued
        ]
        old_audits = _audit([*continued.values(), *([] if both.is_declared else removed)], approved, None)
        predecessors = {name: old_audits[old.name] for name, old in both.pairs.items() if old.name in continued}
        selected = [settings.under_review(environment, both.pairs.get(environment.name)) for environment in selected]
        new_audits = _audit(selected, approved, run_dir)
        change = Change(tree, both.current, both.pairs, new_audits, both.is_declared, both.inputs_of_others)
        profile = approved.profile()
        comparisons = [
            comparison.compare(predecessors.get(name), audited, change, lines, profile)
            for name, audited in new_audits.items()
        ]
        for old_environment in removed:
            lost = [] if both.is_declared else change.lost_from(old_audits[old_environment.name])
            comparisons.append(
                EnvironmentComparison(
                    name=None, base_name=old_environment.name, differences=lost, gates=old_environment.gates
                )
            )
        # If the change gives an environment other sources, its deployment may still use the old ones. Audit those too.
        for former in both.former:
            before = old_audits.get(former.before.name)
            if before is None or before.environment is not former.before:
                [before] = _audit([former.before], approved, None).values()
            comparisons = _with_former_sources(comparisons, before, former, approved, tree, lines)
        comparisons = _with_untouched(comparisons, both, approved, tree)
        unused = (
            change.undeclared_workloads()
            if both.is_declared
            else unchecked.unused_components(tree, paths, both.current)
        )
        # These differences belong to no single environment.
        shared = [
            *both.source_changes,
            *change.unread_files(paths, both.earlier),
            *proposed.changes(tree),
            *find_redirects(tree, both.current, both.earlier),
            *unused,
            *unchecked.unenforced_schemas(tree, both.current),
        ]
    comparisons = comparison.with_shared(comparisons, shared)
    verdict = comparison.verdict(comparisons)
    return BaseComparison(base=base, commit=tree.commit, verdict=verdict, environments=comparisons)


def _with_untouched(
    touched: Sequence[EnvironmentComparison], both: sides.Sides, approved: settings.Settings, tree: BaseTree
) -> list[EnvironmentComparison]:
    """Return the comparisons of the `touched` environments, followed by an entry for each untouched environment.

    Untouched environments are normally not audited. But the check must not pass without evaluating anything, so gating
    environments are audited one by one until one of them has been evaluated.
    """
    comparisons = list(touched)
    for name, gates in both.untouched.items():
        if both.declaration and gates and not any(compared.is_known for compared in comparisons if compared.gates):
            audited = _audit(rendering.render(both.declaration, [name]), approved, None)[name]
            comparisons.append(comparison.untouched(audited, tree))
        else:
            comparisons.append(EnvironmentComparison(name=name, base_name=name, gates=gates, touched=False))
    return comparisons


def _with_former_sources(
    comparisons: list[EnvironmentComparison],
    old: Audited,
    former: sides.FormerSources,
    approved: settings.Settings,
    tree: BaseTree,
    lines: Sequence[ChangedLine],
) -> list[EnvironmentComparison]:
    """Return `comparisons` with the failures that occur if an environment is still deployed from its old sources.

    `old` is the environment's audit in the base. It is compared with an audit of what the same sources render in the
    work tree (`former.after`).
    """
    before, after = former.before, settings.under_review(former.after, former.before)
    [new] = _audit([after], approved, None).values()
    # A workload that has left the old sources may be in the new ones. Treat every file as the input of another
    # environment, so that the workload is not reported as no longer audited.
    everything = frozenset({tree.work_tree})
    change = Change(
        tree, [after], {after.name: before}, {after.name: new}, is_declared=True, inputs_of_others=everything
    )
    result = comparison.compare(old, new, change, lines, approved.profile())
    return comparison.with_former_sources(comparisons, old, result, only_services=former.may_lack_additions)


def _audit(
    environments: Sequence[Environment], approved: settings.Settings, run_dir: Path | None
) -> dict[str, Audited]:
    """Return the audits by the name of their environment, or end the command if one is incomplete."""
    named = len(environments) > 1
    results = environment_audits.audit_all(environments, approved.arguments, run_dir, approved.suites, named=named)
    audits = {}
    for environment, result in zip(environments, results, strict=False):
        # An unreadable manifest also gives the exit code for bad input, but must not end the command. The comparison
        # reports it as a gap, which fails only if it is new.
        is_rejected = result.exit_code == EXIT_BAD_INPUT and not manifest_problems(environment.snapshot)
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
    """Yield an annotation for each difference that has a source line, and is worse, unknown or needs a review."""
    for difference, environments in base_text.distinct_differences(result):
        needs_review = difference.direction in (Direction.WORSE, Direction.UNKNOWN) or difference.needs_review
        if difference.source is None or not needs_review:
            continue
        scope = "" if environments == ["."] or difference.needs_review else f"In {', '.join(environments)}"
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
