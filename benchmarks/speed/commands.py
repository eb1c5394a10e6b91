"""Runs and times the commands under test."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from evenkeel.report import runs

PROGRAMS = Path(sys.executable).parent
SHOW_INTERVAL_S = 1.0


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

    After Ctrl-C the program gets one signal, and all the time that it needs to roll back.

    Raises:
        BenchmarkError: The exit code is not one of `codes`.
    """
    program, *arguments = command
    # An installed program has its bytecode, and the results of other runs would shorten a plan.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    environment |= {runs.RUNS_DIRECTORY_ENV_VAR: str(directory / "runs"), "PYTHONUNBUFFERED": "1", **variables}
    file = directory / f"{program}.log"
    output = ""
    # With a pipe, a helper process that outlives the program would prolong its time.
    with file.open("a") as written, file.open(errors="replace") as read:
        read.seek(0, os.SEEK_END)
        started = time.monotonic()
        process = subprocess.Popen(
            [PROGRAMS / program, *arguments],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=written,
            stderr=written,
            process_group=0,
        )
        try:
            while process.returncode is None:
                with suppress(subprocess.TimeoutExpired):
                    process.wait(SHOW_INTERVAL_S if show else None)
                output += (new := read.read())
                print(new * show, end="", file=sys.stderr, flush=True)
        except BaseException:
            is_background_job = signal.getsignal(signal.SIGINT) is signal.SIG_IGN  # which the program has inherited
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM if is_background_job else signal.SIGINT)
            process.wait()
            raise
    if process.returncode not in codes:
        raise BenchmarkError(f"{program} exited with {process.returncode}; see {file}")
    return Finished(time.monotonic() - started, process.returncode, output)
