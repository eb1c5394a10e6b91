"""What commands answer: progress, JSON, one line for a mistake, and the exit code."""

from __future__ import annotations

import shutil
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

import msgspec
import typer

from evenkeel.wording import printable

FAILED, INTERRUPTED, BAD_INPUT, NOTHING_JUDGED = 1, 2, 4, 5
"""Exit codes, as pytest has them."""


def say(text: str) -> None:
    """On standard error, so that it is in nobody's way."""
    typer.echo(printable(text), err=True)


def wrapped(text: str, hanging: int = 2) -> str:
    """Return `text` wrapped to the terminal. Continuation lines are indented by `hanging` more columns."""
    width = shutil.get_terminal_size().columns
    lines = []
    for line in printable(text).split("\n"):
        indent = " " * (len(line) - len(line.lstrip()) + hanging)
        lines.append(
            textwrap.fill(line, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)
        )
    return "\n".join(lines)


def print_json(value: object) -> None:
    typer.echo(msgspec.json.format(msgspec.json.encode(value)).decode())


def answer(value: object, text: str, *, json: bool) -> None:
    """The same, for programs or for people."""
    if json:
        print_json(value)
    else:
        typer.echo(text)


def refuse(why: object, code: int = BAD_INPUT) -> NoReturn:
    """End the command with one line that says why."""
    say(f"ERROR: {why}")
    raise typer.Exit(code)


@contextmanager
def refusing(*errors: type[Exception], code: int = BAD_INPUT, about: str = "", hint: str = "") -> Iterator[None]:
    """End the command with one line when one of these errors comes. Of what can't be read or written: `about` is said
    instead of the file's name, and `hint` says what to do.
    """
    try:
        yield
    except errors as error:
        if not isinstance(error, OSError):
            refuse(error, code)
        where, why = about or error.filename, f"{error.strerror or error}{hint}"
        refuse(f"{where}: {why}" if where else why, code)  # a write to an open file, as on a full disk, names none
