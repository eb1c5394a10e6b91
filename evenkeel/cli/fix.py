"""The command `evenkeel fix`."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from evenkeel.audit.options import value_of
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
    scale: Annotated[
        list[str] | None,
        typer.Option(metavar="NAMESPACE/NAME", help="Allow a second pod for this workload or glob. May be repeated."),
    ] = None,
    kubernetes_version: Annotated[
        str, typer.Option(metavar="1.N", help="The cluster's version, if it is older than 1.30.", show_default=False)
    ] = "",
    suites: options.Suites = None,
    *,
    reader: environments.EnvironmentReader,
    evaluation_args: list[str],
) -> None:
    """Print a diff that fixes causes of outages in manifests, overlays and Helm values.

    The effect of each fix is estimated on a copy. Standard error says what improves, how to measure that, and what is
    left to change by hand. A second pod is held back unless something shows that the program tolerates it.

    Exit codes: 0 done, even if causes remain, 4 invalid input or nothing was written, 5 no workload was seen.
    """
    from evenkeel.audit.fixing import diff, writing
    from evenkeel.audit.fixing.model import FixError
    from evenkeel.audit.fixing.proposal import find_root, propose
    from evenkeel.base.inputs.limits import LimitError
    from evenkeel.base.profile import ProfileError
    from evenkeel.cli import fix_text
    from evenkeel.kube.snapshot.views.control_plane import parse_minor
    from evenkeel.sources.model import SourceError
    from evenkeel.sources.selection import SelectionError

    if kubernetes_version and parse_minor(kubernetes_version) is None:
        exit_with_error(f"--kubernetes-version {kubernetes_version} is no version such as 1.29", EXIT_BAD_INPUT)
    # `--manifests` is not read again. It says where the measured dependencies are looked for.
    arguments = [*evaluation_args, *options.to_arguments(manifests=list(paths))]
    audit = partial(run_audit, arguments=arguments, suites=suites or ())
    with exit_on_error(FixError, OSError, LimitError, SourceError, SelectionError, ProfileError):
        if killed := writing.find_killed_write(find_root(paths, reader.render_options()), clean_up=write):
            print_stderr(wrap_to_terminal(fix_text.describe_killed_write(killed, cleaned_up=write)))
        progress = DelayedProgress().show
        proposal = propose(
            paths,
            reader.render_options(),
            audit,
            reader.environment,
            progress,
            scale or (),
            kubernetes_version,
            value_of(arguments, "--policy"),
        )
        if write:
            writing.write_changes(proposal.root, proposal.changes)
    prefix = proposal.root.relative_to(diff.base_directory(proposal.root))
    typer.echo(diff.unified_diff(proposal.changes, prefix), nl=False)
    print_stderr(wrap_to_terminal(fix_text.explain(proposal, written=write, has_version=bool(kubernetes_version))))
    given = [*evaluation_args, *options.to_arguments(suites=suites, kubernetes_version=kubernetes_version, scale=scale)]
    question = fix_text.question(proposal, _command_line(paths, reader, given))
    for text in filter(None, (fix_text.yaml_to_paste(proposal), fix_text.prove_commands(proposal), question)):
        print_stderr(f"\n{text}")  # not wrapped, so that they can be copied
    if not any(audited.rows for audited in proposal.before.values()):
        raise typer.Exit(EXIT_NOTHING_EVALUATED)


def _command_line(paths: Sequence[Path], reader: environments.EnvironmentReader, arguments: Sequence[str]) -> str:
    """Return this command without `--write`. The values of `--set` are left out, because they may be secrets."""
    reading = options.to_arguments(**asdict(replace(reader, set_values=())))
    command = shlex.join(["evenkeel", "fix", *map(str, paths), *reading, *arguments])
    return command + (" --set=…" if reader.set_values else "")


def run_audit(environment: Environment, arguments: Sequence[str] = (), suites: Sequence[Path] = ()) -> Run:
    """Return the audit of an environment. End the command if it is incomplete, because it then shows nothing.

    The baseline is not applied (`has_debt`), so that the failures that it accepts are fixed too.
    """
    from evenkeel.base.result.model import State
    from evenkeel.cli import suite_runner

    result = suite_runner.audit_environment(
        replace(environment, tries_patches=False, has_debt=False), arguments, custom_suites=suites
    )
    if result.run is None:
        raise typer.Exit(result.exit_code or EXIT_BAD_INPUT)
    if result.run.state is not State.FINISHED:
        exit_with_error(f"the audit of {environment.name} did not finish; no file was changed", EXIT_INTERRUPTED)
    return result.run
