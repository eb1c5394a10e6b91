"""The entry point of the command line, which combines the commands of the other modules in this package."""

from __future__ import annotations

import atexit
import gc
import os
import sys
from contextlib import AbstractContextManager, nullcontext
from importlib import import_module
from importlib.metadata import entry_points
from typing import Annotated, Any

import typer
from typer.core import TyperGroup

from evenkeel.base.confidentiality import free_text
from evenkeel.base.installation.version import own_version
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERNAL_ERROR
from evenkeel.cli import help_layout

COMMANDS = {
    **dict.fromkeys(("audit", "init", "fix", "explain"), "Find and fix weaknesses, without changing a cluster"),
    **dict.fromkeys(("run", "prove"), "Test with real faults and load"),
    **dict.fromkeys(("report", "cluster"), "Reports and clusters"),
}
"""The panel in `--help` of each command. The module of the same name in this package provides it."""
SUMMARIES = {
    "audit": "Show what each failure would do to each service of a repository or a cluster.",
    "init": "Write a first evenkeel.yaml, and a baseline of today's failures.",
    "fix": "Print a diff that fixes causes of outages in manifests, overlays and Helm values.",
    "explain": "Explain a control, a fault or a load test, or list them all.",
    "run": "Run a whole night on a cluster: controls and, if permitted, load, faults and your tests.",
    "prove": "Test a service or a namespace with real faults, and roll every change back.",
    "report": "Show, compare and export the results of runs.",
    "cluster": "Check a cluster, save a snapshot, print roles or add-ons, stop all runs, or roll back a killed one.",
    "lab": "Run the lab: a highly available Kubernetes cluster in Linux namespaces on this machine. Needs root.",
}
"""The first line of each command's help, so that `evenkeel --help` need not import it. A test keeps the two equal."""
ENTRY_POINT_GROUP = "evenkeel.commands"
"""Where a distribution registers a `typer.Typer` as a group of commands, as the lab does."""

HELP_OPTIONS = ["-h", "--help"]
EXIT_ABORTED = 130  # interrupted before or after the evaluation


class _Commands(TyperGroup):
    """The commands in the order and the panels of `COMMANDS`. Those of other distributions come last."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        help_layout.arrange(self, ctx)  # Typer has added its own options by now
        for name, command in self.commands.items():
            command.rich_help_panel = COMMANDS.get(name, COMMANDS["cluster"])  # type: ignore[attr-defined]
        return super().parse_args(ctx, args)


def build_app(arguments: list[str]) -> typer.Typer:
    """Build the Typer app. To start faster, it imports only the commands that `arguments` can reach."""
    app = typer.Typer(
        cls=_Commands,
        no_args_is_help=True,
        pretty_exceptions_enable=False,
        context_settings={"help_option_names": HELP_OPTIONS},
        epilog="Start with: evenkeel audit PATH",
    )
    command = arguments[0] if arguments else ""
    plugins = {} if command in COMMANDS else {entry.name: entry for entry in entry_points(group=ENTRY_POINT_GROUP)}
    names = [*COMMANDS, *sorted(plugins.keys() - COMMANDS.keys())]
    for name in [command] if command in names else names:
        if command in ("--version", *HELP_OPTIONS) and name in SUMMARIES:
            app.add_typer(typer.Typer(), name=name, help=SUMMARIES[name])
        elif name in COMMANDS:
            app.add_typer(import_module(f"evenkeel.cli.{name}").app)
        else:
            app.add_typer(plugins[name].load(), name=name)
    app.callback()(_options)  # a lone command stays a sub-command
    return app


def _words_being_completed() -> list[str]:
    """Return the arguments that the shell asks to complete in bash, zsh, fish or PowerShell."""
    line = os.environ.get("COMP_WORDS") or os.environ.get("_TYPER_COMPLETE_ARGS", "")
    return line.split()[1:] if "_EVENKEEL_COMPLETE" in os.environ else []


def _show_version(requested: bool) -> None:
    if requested:
        typer.echo(f"evenkeel {own_version() or '(not installed)'}")
        raise typer.Exit


def _install_renderers(requested: bool) -> None:
    if not requested:
        return
    from evenkeel.artifacts import renderers
    from evenkeel.cli.output import print_stderr

    failed = renderers.install(print_stderr)
    for program in renderers.PACKAGES:
        typer.echo(f"{program}: {renderers.find(program) or 'not installed'}")
    raise typer.Exit(EXIT_BAD_INPUT if failed else 0)


def _options(
    version: Annotated[
        bool, typer.Option("--version", help="Show the version and exit.", is_eager=True, callback=_show_version)
    ] = False,
    install_renderers: Annotated[
        bool,
        typer.Option(
            "--install-renderers",
            help="Download Helm and Kustomize, unless they are on PATH, and exit.",
            is_eager=True,
            callback=_install_renderers,
        ),
    ] = False,
) -> None:
    """Conformance and chaos tests for highly available architectures on Kubernetes."""


def main() -> None:
    """Run the command line. Invalid arguments give a one-line error and exit code 4, like all invalid input."""
    atexit.register(gc.freeze)  # or Python would search all modules for cycles, only to end the process
    try:
        with _ending_with_job(sys.argv[1:]):
            exit_code = build_app(sys.argv[1:] or _words_being_completed())(prog_name="evenkeel", standalone_mode=False)
    except typer.Abort:
        sys.stderr.write("interrupted\n")
        raise SystemExit(EXIT_ABORTED) from None
    except Exception as error:
        message = getattr(error, "format_message", None)  # what typer raises for arguments it doesn't understand
        if message is None:
            sys.excepthook(type(error), error, error.__traceback__)
            sys.stderr.write("ERROR: internal error in Evenkeel; report it with the traceback above\n")
            raise SystemExit(EXIT_INTERNAL_ERROR) from None
        if type(error).__name__ == "NoArgsIsHelpError":
            error.show()  # type: ignore[attr-defined]
        else:
            command_path = getattr(getattr(error, "ctx", None), "command_path", "evenkeel")
            sys.stderr.write(f"ERROR: {' '.join(message().split())} (see {command_path} --help)\n")
        raise SystemExit(EXIT_BAD_INPUT) from None
    finally:
        if note := free_text.note():
            sys.stderr.write(f"{note}\n")
    raise SystemExit(_upload_runs(int(exit_code or 0)))


def _ending_with_job(arguments: list[str]) -> AbstractContextManager[None]:
    """Return a context in which a command that may disrupt a cluster ends when its CI job is cancelled."""
    if arguments[:1] not in (["run"], ["prove"]):
        return nullcontext()
    from evenkeel.chaos.safety.cancellation import ending_with_callers

    return ending_with_callers()


def _upload_runs(code: int) -> int:
    """Upload the runs to `$EVENKEEL_STORE`, if it is set and this command is one that saves runs."""
    if not (store_url := os.environ.get("EVENKEEL_STORE", "")):
        return code
    from evenkeel.report import runs

    if not (runs.saved_directories or sys.argv[1:2] == ["run"] or "--fleet" in sys.argv):
        return code
    from evenkeel import upload

    return upload.upload_at_exit(store_url, code)


if __name__ == "__main__":
    main()
