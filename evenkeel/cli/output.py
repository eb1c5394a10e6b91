"""Output helpers for commands: progress messages, JSON, one-line errors and exit codes."""

from __future__ import annotations

import shutil
import textwrap
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

import msgspec
import typer

from evenkeel.base.result.verdict import (
    EXIT_BAD_INPUT,
)
from evenkeel.base.wording import printable, without_ci_commands

ERASE_LINE = "\x1b[K"  # removes a status line; Typer leaves it out unless it writes to a terminal

PROGRESS_INTERVAL_S = 3.0


class DelayedProgress:
    """Prints at most one message every few seconds, and therefore none for work that ends sooner."""

    def __init__(self) -> None:
        self._last_shown = time.monotonic()

    def show(self, message: str) -> None:
        """Print `message` on standard error, unless the work began or the last one was printed only just now."""
        if time.monotonic() - self._last_shown >= PROGRESS_INTERVAL_S:
            self._last_shown = time.monotonic()
            print_stderr(f"{message} …")


def print_stderr(text: str) -> None:
    """Print a message on standard error, so that standard output stays parseable."""
    typer.echo(ERASE_LINE + without_ci_commands(printable(text)), err=True)


def wrap_to_terminal(text: str, hanging: int = 2) -> str:
    """Return `text` wrapped to the terminal. Continuation lines are indented by `hanging` more columns."""
    width = shutil.get_terminal_size().columns
    lines = []
    for line in printable(text).split("\n"):
        indent = " " * (len(line) - len(line.lstrip()) + hanging)
        lines.append(
            textwrap.fill(line, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)
        )
    return without_ci_commands("\n".join(lines))


def print_json(value: object) -> None:
    """Print `value` as indented JSON."""
    typer.echo(msgspec.json.format(msgspec.json.encode(value)).decode())


def print_result(value: object, text: str, *, json: bool) -> None:
    """Print `value` as JSON if `json` is set, and `text` otherwise."""
    if json:
        print_json(value)
    else:
        typer.echo(text)


def exit_with_error(reason: object, code: int = EXIT_BAD_INPUT) -> NoReturn:
    """Print a one-line error and end the command with the exit code `code`."""
    print_stderr(f"ERROR: {reason}")
    raise typer.Exit(code)


@contextmanager
def exit_on_error(
    *errors: type[Exception], code: int = EXIT_BAD_INPUT, about: str = "", hint: str = ""
) -> Iterator[None]:
    """End the command with a one-line error if the block raises one of `errors`.

    For an `OSError`, `about` replaces the file name in the message, and `hint` is appended as the next step.
    """
    try:
        yield
    except errors as error:
        if not isinstance(error, OSError):
            exit_with_error(error, code)
        subject = about or error.filename
        reason = f"{error.strerror or error}{hint}"
        exit_with_error(f"{subject}: {reason}" if subject else reason, code)  # a failed write has no file name
