"""Chooses where a command writes its reports, and tells the user."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import typer

from evenkeel.base.wording import printable
from evenkeel.cli.output import exit_on_error

RUN_DIRECTORY_HINT = "; name another place for the report with --run-dir"


def run_directory(requested: Path | None) -> Path:
    """Return the directory of `--run-dir`, or else create a new one among the runs, or exit with an error."""
    from evenkeel.report import runs

    with exit_on_error(OSError, hint=f"; reports are kept in --run-dir, or below ${runs.RUNS_DIRECTORY_ENV_VAR}"):
        return requested or runs.new_run_directory()


def print_report_paths(pages: Sequence[Path], output: str) -> None:
    """Print where the reports are, one per environment: bare paths for `-o html`, and one line after a summary."""
    if output == "html":
        for page in pages:
            typer.echo(printable(str(page)))
    elif output in ("text", "matrix") and len(pages) == 1:
        typer.echo(printable(f"Report: {pages[0]}"))
    elif output in ("text", "matrix") and pages:
        typer.echo(printable(f"Reports of {len(pages)} environments: {pages[0].parents[1] / '*' / pages[0].name}"))
