"""The command `evenkeel fix`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERRUPTED, EXIT_NOTHING_EVALUATED
from evenkeel.cli import environments, options
from evenkeel.cli.output import DelayedProgress, exit_on_error, exit_with_error, print_stderr, wrap_to_terminal

if TYPE_CHECKING:
    from evenkeel.base.result.model import Run
    from evenkeel.sources.model import Environment

app = typer.Typer()


@app.command()
@options.with_options(options.suite_options("policy", "profile", "dependencies"), "evaluation_args")
@options.with_options(environments.OPTIONS, "reader", environments.EnvironmentReader)
def fix(
    paths: Annotated[list[Path], typer.Argument(metavar="PATH...", help="A repository, chart, overlay or manifest.")],
    write: Annotated[bool, typer.Option("--write", help="Apply the diff to the files.")] = False,
    suites: options.Suites = None,
    *,
    reader: environments.EnvironmentReader,
    evaluation_args: list[str],
) -> None:
    """Print a diff that fixes causes of outages in manifests, overlays and Helm values.

    Each fix is verified on a copy. What it improves, and what is left to change by hand, is on standard error.

    Exit codes: 0 done, even if causes remain, 4 invalid input or nothing was written, 5 no workload was seen.
    """
    from evenkeel.audit.fixing import diff, writing
    from evenkeel.audit.fixing.model import FixError
    from evenkeel.audit.fixing.proposal import find_root, propose
    from evenkeel.base.inputs.limits import LimitError
    from evenkeel.cli import fix_text
    from evenkeel.sources.model import SourceError
    from evenkeel.sources.selection import SelectionError

    # `--manifests` is not read again. It says where the measured dependencies are looked for.
    arguments = [*evaluation_args, *options.to_arguments(manifests=list(paths))]
    audit = partial(run_audit, arguments=arguments, suites=suites or ())
    with exit_on_error(FixError, OSError, LimitError, SourceError, SelectionError):
        if killed := writing.find_killed_write(find_root(paths, reader.render_options()), clean_up=write):
            print_stderr(wrap_to_terminal(fix_text.describe_killed_write(killed, cleaned_up=write)))
        proposal = propose(paths, reader.render_options(), audit, reader.environment, DelayedProgress().show)
        if write:
            writing.write_changes(proposal.root, proposal.changes)
    prefix = proposal.root.relative_to(diff.base_directory(proposal.root))
    typer.echo(diff.unified_diff(proposal.changes, prefix), nl=False)
    print_stderr(wrap_to_terminal(fix_text.explain(proposal, written=write)))
    if not any(audited.rows for audited in proposal.before.values()):
        raise typer.Exit(EXIT_NOTHING_EVALUATED)


def run_audit(environment: Environment, arguments: Sequence[str] = (), suites: Sequence[Path] = ()) -> Run:
    """Return the audit of an environment. End the command if it is incomplete, because it then verifies nothing."""
    from evenkeel.base.result.model import State
    from evenkeel.cli import suite_runner

    result = suite_runner.audit_environment(
        replace(environment, ignores_baseline=True), arguments, custom_suites=suites
    )
    if result.run is None:
        raise typer.Exit(result.exit_code or EXIT_BAD_INPUT)
    if result.run.state is not State.FINISHED:
        exit_with_error(f"the audit of {environment.name} did not finish; no file was changed", EXIT_INTERRUPTED)
    return result.run
