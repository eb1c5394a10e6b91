"""The commands `evenkeel data check` and `judge`."""

from __future__ import annotations

import re
import time
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from evenkeel.base.wording import printable
from evenkeel.cli import options
from evenkeel.cli.disruption import exit_for_verdicts
from evenkeel.cli.output import exit_on_error, exit_with_error, print_result, print_stderr

app = typer.Typer(
    name="data",
    help="Check that a database or queue keeps its acknowledged writes.",
    no_args_is_help=True,
)
SECONDS_PER_UNIT = {"s": 1, "m": 60, "h": 3600}


@app.command()
def check(
    url: Annotated[
        str, typer.Argument(metavar="URL", envvar="EVENKEEL_DATA", help="postgres://…, redis://…; see the guide.")
    ],
    duration: Annotated[str, typer.Option("--for", metavar="TIME", help="How long to write: 30s, 5m, 1h.")] = "30s",
    rate: Annotated[float, typer.Option(min=0.1, help="Total writes per second.")] = 100.0,
    clients: Annotated[int, typer.Option(min=1, max=256, help="Number of concurrent writers.")] = 4,
    run_dir: options.SamplesDir = None,
    output: options.Output = "text",
) -> None:
    """Find acknowledged writes that are lost, duplicated or reordered.

    Writes for a while, reads everything back, and removes what it wrote.

    Disrupt the system meanwhile, or use `evenkeel chaos run … --data URL`.

    Exit codes: 1 a problem was found, 5 the result could not be evaluated.
    """
    from evenkeel.chaos.data import readback
    from evenkeel.chaos.data.history import HistoryError
    from evenkeel.chaos.data.system import DataError, display_url
    from evenkeel.chaos.data.writer import Writer
    from evenkeel.chaos.safety.state import state_directory

    if not (match := re.fullmatch(r"(\d+)([smh])", duration)):
        exit_with_error(f"--for {duration}: give a number with s, m or h, such as 30s")
    writer = Writer(url, run_dir or state_directory() / "samples", rate, clients)
    try:
        with exit_on_error(DataError, HistoryError, OSError):
            writer.start()
            print_stderr(f"writing to {display_url(url)} for {duration}; Ctrl-C ends it sooner")
            try:
                time.sleep(int(match[1]) * SECONDS_PER_UNIT[match[2]])
            except KeyboardInterrupt:
                print_stderr("reading everything back")
            writer.stop()
            readback.read_back(writer.path, url)
    finally:
        writer.abandon()
    evaluate(writer.path, output)


@app.command("judge")
def evaluate(
    file: Annotated[Path, typer.Argument(metavar="FILE", help="A write history recorded by `check` or `--data`.")],
    output: options.Output = "text",
) -> None:
    """Evaluate a recorded write history again.

    The exit codes are those of `evenkeel data check`.
    """
    from evenkeel.chaos.data import evaluation
    from evenkeel.chaos.data.history import HistoryError

    with exit_on_error(HistoryError, OSError):
        account = evaluation.evaluate(file)
    verdict = evaluation.verdict(account)
    result = {"verdict": verdict, "history": str(file), **msgspec.to_builtins(account)}
    lines = [f"{verdict.upper():8} {account.address}", *(f"  {line}" for line in evaluation.explain(account))]
    print_result(result, printable("\n".join([*lines, f"  history: {file}"])), json=output == "json")
    exit_for_verdicts({verdict})
