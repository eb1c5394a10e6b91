"""Audits of many clusters, each in a process of its own: what happens to one can't happen to another.

Each cluster has a folder for its runs, so that its history, and its `latest`, are apart from those of the others.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote, unquote

import msgspec
import psutil

from evenkeel.chaos import interrupt
from evenkeel.cli.answers import say
from evenkeel.cli.options import given
from evenkeel.confidentiality import redact
from evenkeel.inputs.limits import AUDIT_S, MIB
from evenkeel.report import runs
from evenkeel.result.matrix import Effect, Matrix, Scenario
from evenkeel.result.model import State, Verdict
from evenkeel.wording import one_line

FOLDER = "fleet"
LOOK_S = 0.05
MEMORY = 256 * MIB
"""That one audit may want: 100 MiB hold a cluster of 1,000 pods, 380 one of 12,500."""


@dataclass(frozen=True)
class Member:
    """One cluster of the fleet. `name` is the context's, or that of its kubeconfig's file."""

    name: str
    kubeconfig: Path | None = None
    context: str | None = None

    def folder(self, base: Path) -> Path:
        """Of its runs. Any name is one that a folder can have, and can be read from it."""
        written = quote(self.name, safe=":@ ")
        return base / FOLDER / (f"%2E{written[1:]}" if written.startswith(".") else written)


class Services(msgspec.Struct):
    """How many services one loss takes down for longer than the profile allows: for certain, if pods lie badly, and how
    many it does nobody knows what to.
    """

    certain: int = 0
    possible: int = 0
    unknown: int = 0


class Audited(msgspec.Struct, kw_only=True):
    """What came of one cluster. `trouble` says why there is no result; the exit code is that of its audit."""

    cluster: str
    exit_code: int | None = None
    trouble: str = ""
    run: str = ""
    started: str = ""
    verdict: Verdict = Verdict.UNKNOWN
    services: int = 0
    down_now: int = 0
    losses: dict[Scenario, Services] = {}


def folders(base: Path) -> list[tuple[str, Path]]:
    """The clusters of a fleet, and where the latest run of each is."""
    found = base / FOLDER
    return [(unquote(each.name), each / runs.LATEST) for each in sorted(found.iterdir())] if found.is_dir() else []


def read(cluster: str, directory: Path) -> Audited:
    """What a run says of its cluster."""
    found = Audited(cluster=cluster, run=str(directory.resolve()))
    try:
        run = runs.read_head(directory / runs.RUN_FILE)
    except runs.NoRunError as error:
        found.trouble = f"its run can't be read: {error}"
        return found
    found.started, found.verdict, found.exit_code = run.started, run.summary.verdict, run.summary.exit_code
    if run.state is not State.FINISHED:
        found.trouble = "the audit was ended before it was complete"
    elif run.matrix is None or not run.matrix.rows:
        found.trouble = f"nothing is known of its services: {run.matrix.reason if run.matrix else 'none was read'}"
    else:
        _count(found, run.matrix)
    return found


def _count(found: Audited, matrix: Matrix) -> None:
    found.services = len(matrix.rows)
    found.down_now = sum(bool(row.down) for row in matrix.rows)
    for cell in (cell for row in matrix.rows for cell in row.cells):
        services = found.losses.setdefault(cell.loss, Services())
        if cell.effect is Effect.UNKNOWN:
            services.unknown += 1
        elif cell.effect in (Effect.OUT, Effect.STUCK) and cell.over:
            services.possible += cell.possible
            services.certain += not cell.possible


def at_once() -> int:
    """How many audits may run side by side: two for each processor, since they wait for answers half of the time, as
    long as there is memory for them.
    """
    free = psutil.virtual_memory().available
    with suppress(OSError, ValueError):  # a container has less than its machine
        free = min(free, int(Path("/sys/fs/cgroup/memory.max").read_text()))
    return max(1, min(2 * len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else 2, free // MEMORY))


def audits(members: Sequence[Member], options: Sequence[str], base: Path, most: int) -> list[Audited]:
    """Audit them, `most` at a time, with a line about each as soon as it has ended. Ctrl-C and SIGTERM end it early,
    with those that are running: then some are missing.
    """
    found: list[Audited] = []
    with interrupt.ending_in_order(), ThreadPoolExecutor(most) as pool:
        running = [pool.submit(_audit, member, options, base) for member in members]
        try:
            for done in as_completed(running):
                one = done.result()
                found.append(one)
                say(f"{len(found)} of {len(members)}  {one.cluster}: {one.trouble or one.verdict.value}")
        except interrupt.Interrupted:
            pool.shutdown(wait=False, cancel_futures=True)
            while not all(audit.done() for audit in running):  # one may just be starting
                for process in psutil.Process().children():
                    with suppress(psutil.Error):
                        process.kill()
                time.sleep(LOOK_S)
    return found


def _audit(member: Member, options: Sequence[str], base: Path) -> Audited:
    which = given(kubeconfig=member.kubeconfig, context=member.context)
    try:
        directory = runs.new_run_directory(member.folder(base))
        command = [sys.executable, "-m", "evenkeel", "audit", *which, *options, f"--run-dir={directory}", "-ojson"]
        try:
            done = subprocess.run(
                command,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                timeout=AUDIT_S.value,
            )
        finally:
            with suppress(OSError):
                directory.rmdir()  # empty when the cluster could not be reached
    except OSError as error:
        return Audited(cluster=member.name, trouble=f"{error.filename}: {error.strerror}")
    except subprocess.TimeoutExpired:
        return Audited(cluster=member.name, trouble=str(AUDIT_S.passed("its audit took longer than")))
    code, complaints = done.returncode, done.stderr.decode(errors="replace").strip().splitlines()
    if code < 0:
        trouble = f"its audit was killed by {signal.Signals(-code).name}; too little memory for so many at once?"
    elif not (directory / runs.RUN_FILE).exists():
        trouble = (
            redact.message(one_line(complaints[-1]).removeprefix("ERROR: ")) if complaints else f"exit code {code}"
        )
    else:
        found = read(member.name, directory)
        found.exit_code = code
        return found
    return Audited(cluster=member.name, exit_code=code, trouble=trouble)
