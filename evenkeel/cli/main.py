"""The entry point of the command line, which combines the commands of the other modules in this package."""

from __future__ import annotations

import os
import sys
from importlib import import_module
from importlib.metadata import entry_points
from typing import Annotated

import typer

from evenkeel.base.installation.version import own_version
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERRUPTED

COMMAND_MODULES = (
    *("run", "prove", "doctor", "history", "fleet", "metrics", "audit", "init", "fix", "simulate", "rehearse"),
    *("chaos", "load", "report", "evidence", "data"),
)
"""The modules of this package that provide the command, or group of commands, of the same name."""
AUDIT_COMMANDS = ("explain", "catalogue", "snapshot")
"""Additional commands that the module `audit` provides."""
ENTRY_POINT_GROUP = "evenkeel.commands"
"""Where a distribution registers a `typer.Typer` as a group of commands, as the lab does."""

EXIT_ABORTED = 130  # interrupted before or after the evaluation


def build_app(arguments: list[str]) -> typer.Typer:
    """Build the Typer app. If `arguments` name a command, only its module is imported, to start faster."""
    app = typer.Typer(
        no_args_is_help=True,
        add_completion=False,
        pretty_exceptions_enable=False,
    )
    command = arguments[0] if arguments else ""
    module = "audit" if command in AUDIT_COMMANDS else command
    if module in COMMAND_MODULES:
        app.add_typer(import_module(f"evenkeel.cli.{module}").app)
    else:
        plugins = {
            entry.name: entry for entry in entry_points(group=ENTRY_POINT_GROUP) if entry.name not in COMMAND_MODULES
        }
        for name in () if module in plugins else COMMAND_MODULES:
            app.add_typer(import_module(f"evenkeel.cli.{name}").app)
        for name in (module,) if module in plugins else sorted(plugins):
            app.add_typer(plugins[name].load(), name=name)
    app.callback()(_options)  # a lone command stays a sub-command
    return app


def _show_version(requested: bool) -> None:
    if requested:
        typer.echo(f"evenkeel {own_version() or '(not installed)'}")
        raise typer.Exit


def _options(
    version: Annotated[
        bool, typer.Option("--version", help="Show the version and exit.", is_eager=True, callback=_show_version)
    ] = False,
) -> None:
    """Conformance and chaos tests for highly available architectures on Kubernetes."""


def main() -> None:
    """Run the command line. Invalid arguments give a one-line error and exit code 4, like all invalid input."""
    try:
        exit_code = build_app(sys.argv[1:])(prog_name="evenkeel", standalone_mode=False)
    except typer.Abort:
        sys.stderr.write("interrupted\n")
        raise SystemExit(EXIT_ABORTED) from None
    except Exception as error:
        message = getattr(error, "format_message", None)  # what typer raises for arguments it doesn't understand
        if message is None:
            raise
        if type(error).__name__ == "NoArgsIsHelpError":
            error.show()  # type: ignore[attr-defined]
        else:
            command_path = getattr(getattr(error, "ctx", None), "command_path", "evenkeel")
            sys.stderr.write(f"ERROR: {' '.join(message().split())} (see {command_path} --help)\n")
        raise SystemExit(EXIT_BAD_INPUT) from None
    raise SystemExit(_upload_runs(int(exit_code or 0)))


def _upload_runs(code: int) -> int:
    """Upload the runs to `$EVENKEEL_STORE`, if it is set, and return the resulting exit code."""
    store_url = os.environ.get("EVENKEEL_STORE", "")
    if not store_url or sys.argv[1:2] not in (["run"], ["fleet"]):
        return code
    from evenkeel.chaos import interrupt
    from evenkeel.cli import upload
    from evenkeel.report.history.stores import StoreError
    from evenkeel.report.runs import base_directory

    base = base_directory()
    try:
        with interrupt.graceful_shutdown():
            upload.upload_runs(store_url, base)
    except (StoreError, interrupt.Interrupted) as error:
        sys.stderr.write(
            f"ERROR: not every run was copied to $EVENKEEL_STORE: {interrupt.describe(error)}; "
            f"the rest stay in {base}, and the next `evenkeel run` tries again\n"
        )
        return code or (EXIT_BAD_INPUT if isinstance(error, StoreError) else EXIT_INTERRUPTED)
    return code


if __name__ == "__main__":
    main()
