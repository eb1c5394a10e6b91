"""Runs and times the commands under test."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from evenkeel.report import runs

PROGRAMS = Path(sys.executable).parent


class BenchmarkError(Exception):
    """A job has no figure. The message says why."""


class Finished(NamedTuple):
    seconds: float
    code: int
    output: str


def log(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')}  {text}", file=sys.stderr, flush=True)


def timed(
    command: Sequence[str | Path],
    directory: Path,
    *,
    codes: Collection[int] = (0,),
    variables: Mapping[str, str] = {},
    show: bool = False,
) -> Finished:
    """Run a program of this Python's environment in `directory`, and append its output to PROGRAM.log there.

    After Ctrl-C the program gets one SIGINT, and all the time that it needs to roll back.

    Raises:
        BenchmarkError: The exit code is not one of `codes`.
    """
    program, *arguments = command
    # An installed program has its bytecode, and the results of other runs would shorten a plan.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    environment |= {runs.RUNS_DIRECTORY_ENV_VAR: str(directory / "runs"), "PYTHONUNBUFFERED": "1", **variables}
    file = directory / f"{program}.log"
    started = time.monotonic()
    with (
        file.open("a", buffering=1) as kept,
        subprocess.Popen(
            [PROGRAMS / program, *arguments],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            process_group=0,
        ) as process,
    ):

        def lines() -> Iterator[str]:
            for line in process.stdout or ():
                kept.write(line)
                if show:
                    print(line, end="", file=sys.stderr, flush=True)
                yield line

        try:
            output = "".join(lines())
        except KeyboardInterrupt:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)
            list(lines())
            process.wait()
            raise
    if process.returncode not in codes:
        raise BenchmarkError(f"{program} exited with {process.returncode}; see {file}")
    return Finished(time.monotonic() - started, process.returncode, output)
