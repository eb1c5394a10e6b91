"""The command line: puts the commands of the other modules of this package together."""

from __future__ import annotations

import os
import sys
from importlib import import_module
from typing import Annotated

import typer

from evenkeel.cli.answers import BAD_INPUT, INTERRUPTED
from evenkeel.installation.version import own_version

MODULES = (
    *("run", "prove", "doctor", "history", "fleet", "metrics", "audit"),
    *("chaos", "load", "lab", "report", "evidence", "data"),
)
"""Of this package, each with the command of its name, or with a group of commands."""
OF_AUDIT = ("explain", "catalogue", "snapshot")
"""Commands that are in the module of `audit`."""

ABORTED = 130  # before or after anything was judged


def app_of(arguments: list[str]) -> typer.Typer:
    """The app with only the command that the arguments name, to save the others' import time; else with all."""
    app = typer.Typer(
        no_args_is_help=True,
        add_completion=False,
        pretty_exceptions_enable=False,
    )
    named = arguments[0] if arguments else ""
    module = "audit" if named in OF_AUDIT else named
    for name in (module,) if module in MODULES else MODULES:
        app.add_typer(import_module(f"evenkeel.cli.{name}").app)
    app.callback()(_options)  # a lone command stays a sub-command
    return app


def _show_version(asked: bool) -> None:
    if asked:
        typer.echo(f"evenkeel {own_version() or '(not installed)'}")
        raise typer.Exit


def _options(
    version: Annotated[
        bool, typer.Option("--version", help="Show the version and exit.", is_eager=True, callback=_show_version)
    ] = False,
) -> None:
    """Conformance and chaos tests for highly available architectures on Kubernetes."""


def main() -> None:
    """Entry point of the console script. A mistake in the arguments is one line and exit code 4, like all bad input."""
    try:
        ended = app_of(sys.argv[1:])(prog_name="evenkeel", standalone_mode=False)
    except typer.Abort:
        sys.stderr.write("interrupted\n")
        raise SystemExit(ABORTED) from None
    except Exception as error:
        message = getattr(error, "format_message", None)  # what typer raises for arguments it doesn't understand
        if message is None:
            raise
        if type(error).__name__ == "NoArgsIsHelpError":
            error.show()  # type: ignore[attr-defined]
        else:
            where = getattr(getattr(error, "ctx", None), "command_path", "evenkeel")
            sys.stderr.write(f"ERROR: {' '.join(message().split())} (see {where} --help)\n")
        raise SystemExit(BAD_INPUT) from None
    raise SystemExit(_stored(int(ended or 0)))


def _stored(code: int) -> int:
    """Copies the runs to the store that `$EVENKEEL_STORE` names, if it does. Returns the exit code."""
    place = os.environ.get("EVENKEEL_STORE", "")
    if not place or sys.argv[1:2] not in (["run"], ["fleet"]):
        return code
    from evenkeel.chaos import interrupt
    from evenkeel.cli import storing
    from evenkeel.history.stores import StoreError
    from evenkeel.report.runs import base_directory

    base = base_directory()
    try:
        with interrupt.ending_in_order():
            storing.store(place, base)
    except (StoreError, interrupt.Interrupted) as error:
        sys.stderr.write(
            f"ERROR: not every run was copied: {interrupt.why(error)}; they stay in {base} until the next night\n"
        )
        return code or (BAD_INPUT if isinstance(error, StoreError) else INTERRUPTED)
    return code


if __name__ == "__main__":
    main()
