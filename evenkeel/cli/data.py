"""`evenkeel report writes`: whether a data store keeps its acknowledged writes."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import msgspec
import typer

from evenkeel.base.wording import printable
from evenkeel.cli import options
from evenkeel.cli.disruption import exit_for_verdicts
from evenkeel.cli.output import exit_on_error, print_result


def evaluate(
    file: Annotated[Path, typer.Argument(metavar="FILE", help="A write history recorded with `--data`.")],
    output: options.Output = "text",
) -> None:
    """Evaluate a recorded write history again.

    Exit codes: 1 a write was lost, duplicated or reordered, 5 the history could not be evaluated.
    """
    from evenkeel.chaos.checks import data_writes
    from evenkeel.chaos.clients.data.history import HistoryError, load

    with exit_on_error(HistoryError, OSError):
        account = data_writes.evaluate(load(file))
    verdict = data_writes.verdict(account)
    result = {"verdict": verdict, "history": str(file), **msgspec.to_builtins(account)}
    lines = [f"{verdict.upper():8} {account.address}", *(f"  {line}" for line in data_writes.explain(account))]
    print_result(result, printable("\n".join([*lines, f"  history: {file}"])), json=output == "json")
    exit_for_verdicts({verdict})
