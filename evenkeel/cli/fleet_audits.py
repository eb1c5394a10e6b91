"""Audits many clusters, each in its own process, so that a problem with one cannot affect another.

Each cluster has its own directory of runs, and therefore its own history and `latest` link.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

import msgspec
import psutil

from evenkeel.base.confidentiality import redact
from evenkeel.base.cpus import usable_cpus
from evenkeel.base.inputs.limits import CLUSTER_AUDIT_TIMEOUT_S, MIB
from evenkeel.base.result.matrix import Matrix, Scenario
from evenkeel.base.result.model import State, Verdict
from evenkeel.base.wording import one_line
from evenkeel.chaos.safety import interrupt
from evenkeel.cli.options import to_arguments
from evenkeel.cli.output import print_stderr
from evenkeel.report import runs
from evenkeel.report.service_counts import ServiceCounts, count_by_scenario

FLEET_FOLDER = "fleet"
POLL_INTERVAL_S = 0.05
MEMORY_PER_AUDIT = 256 * MIB
"""The bytes reserved for one audit. A cluster of 1,000 pods needs 100 MiB, and one of 12,500 pods 380 MiB."""


@dataclass(frozen=True)
class Member:
    """A cluster of the fleet. `name` is the name of its context or of its kubeconfig file."""

    name: str
    kubeconfig: Path | None = None
    context: str | None = None

    def folder(self, base: Path) -> Path:
        """Return the directory of the cluster's runs."""
        return base / FLEET_FOLDER / runs.directory_name(self.name)


class ClusterResult(msgspec.Struct, kw_only=True):
    """The result for one cluster. `error` is the reason if there is none; `exit_code` is that of its audit."""

    cluster: str
    exit_code: int | None = None
    error: str = msgspec.field(default="", name="trouble")
    run: str = ""
    started: str = ""
    verdict: Verdict = Verdict.UNKNOWN
    evaluated: bool = True  # whether the failure matrix counts for the verdict
    services: int = 0
    services_down: int = msgspec.field(default=0, name="down_now")
    by_scenario: dict[Scenario, ServiceCounts] = msgspec.field(default_factory=dict, name="losses")


def latest_run_directories(base: Path) -> list[tuple[str, Path]]:
    """Return the name and the latest run directory of each cluster in the fleet."""
    fleet_directory = base / FLEET_FOLDER
    return (
        [(unquote(folder.name), folder / runs.LATEST_LINK_NAME) for folder in sorted(fleet_directory.iterdir())]
        if fleet_directory.is_dir()
        else []
    )


def read_result(cluster: str, directory: Path) -> ClusterResult:
    """Return the result of the run in `directory`."""
    result = ClusterResult(cluster=cluster, run=str(directory.resolve()))
    try:
        run = runs.read_header(directory / runs.RUN_FILE)
    except runs.NoRunError as error:
        result.error = f"its run can't be read: {error}"
        return result
    result.started = run.started
    result.verdict = run.summary.verdict
    result.exit_code = run.summary.exit_code
    if run.state is not State.FINISHED:
        result.error = "the audit was ended before it was complete"
    elif run.matrix is None or not run.matrix.rows:
        result.error = f"nothing is known of its services: {run.matrix.reason if run.matrix else 'none was read'}"
    else:
        _count_services(result, run.matrix)
    return result


def _count_services(result: ClusterResult, matrix: Matrix) -> None:
    result.services = len(matrix.rows)
    result.evaluated = matrix.evaluated
    result.services_down = sum(bool(row.down_reason) and not row.waived for row in matrix.rows)
    result.by_scenario = count_by_scenario(matrix.rows)


def default_parallelism() -> int:
    """Return the number of parallel audits: two per CPU, because audits wait half of the time, limited by memory."""
    free = psutil.virtual_memory().available
    with suppress(OSError, ValueError):  # a container's limit may be lower than the host's memory
        free = min(free, int(Path("/sys/fs/cgroup/memory.max").read_text()))
    return max(1, min(2 * usable_cpus(), free // MEMORY_PER_AUDIT))


def audit_all(members: Sequence[Member], options: Sequence[str], base: Path, parallelism: int) -> list[ClusterResult]:
    """Audit the clusters, `parallelism` at a time, and print a line as each one finishes.

    Ctrl-C or SIGTERM kills the running audits; the result then lacks the unfinished clusters.
    """
    results: list[ClusterResult] = []
    # A signal must not raise an exception here: within `submit`, it would lose an audit that has started.
    with interrupt.collected_signals() as signals, ThreadPoolExecutor(parallelism) as pool:
        pending = {pool.submit(_audit_member, member, options, base) for member in members}
        while pending:
            done, pending = wait(pending, POLL_INTERVAL_S, FIRST_COMPLETED)
            if signals:
                break
            for result in (audit.result() for audit in done):
                results.append(result)
                print_stderr(
                    f"{len(results)} of {len(members)}  {result.cluster}: {result.error or result.verdict.value}"
                )
        pool.shutdown(wait=False, cancel_futures=True)
        # Audits are still pending only after a signal. Kill repeatedly, because a thread may just be starting one.
        while not all(audit.done() for audit in pending):
            for process in psutil.Process().children():
                with suppress(psutil.Error):
                    process.kill()
            time.sleep(POLL_INTERVAL_S)
    return results


def _audit_member(member: Member, options: Sequence[str], base: Path) -> ClusterResult:
    """Run `evenkeel audit` on one cluster in a subprocess, and return its result or the reason why there is none."""
    cluster_args = to_arguments(kubeconfig=member.kubeconfig, context=member.context)
    try:
        directory = runs.new_run_directory(member.folder(base))
        runs.saved_directories.add(directory)
        command = [
            sys.executable,
            "-P",
            "-m",
            "evenkeel",
            "audit",
            *cluster_args,
            *options,
            f"--run-dir={directory}",
            "-ojson",
        ]
        try:
            process = subprocess.run(
                command,
                env=os.environ | {runs.STORE_ENV_VAR: ""},  # the fleet uploads all runs at its end
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                timeout=CLUSTER_AUDIT_TIMEOUT_S.value,
            )
        finally:
            with suppress(OSError):
                directory.rmdir()  # empty when the cluster could not be reached
    except OSError as error:
        return ClusterResult(cluster=member.name, error=f"{error.filename}: {error.strerror}")
    except subprocess.TimeoutExpired:
        return ClusterResult(
            cluster=member.name, error=str(CLUSTER_AUDIT_TIMEOUT_S.exceeded("its audit took longer than"))
        )
    code = process.returncode
    error_lines = process.stderr.decode(errors="replace").strip().splitlines()
    if code < 0:
        failure_reason = f"its audit was killed by {signal.Signals(-code).name}; if memory ran out, lower --at-once"
    elif not (directory / runs.RUN_FILE).exists():
        failure_reason = (
            redact.message(one_line(error_lines[-1]).removeprefix("ERROR: ")) if error_lines else f"exit code {code}"
        )
    else:
        result = read_result(member.name, directory)
        result.exit_code = code
        return result
    return ClusterResult(cluster=member.name, exit_code=code, error=failure_reason)
