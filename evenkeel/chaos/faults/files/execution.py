"""Runs a Chaos Toolkit file in two halves: up to the end of its method, and from there to the end of its rollbacks.

It runs in a child process. Chaos Toolkit needs the main thread, its own signal handlers and a changed environment,
and the user's code must not be able to end or block the watchdog. A run is known by the path of its pending rollbacks.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Pipe
from pathlib import Path

import msgspec

from evenkeel.chaos.faults.files import child
from evenkeel.chaos.faults.files.activities import Document, dereference
from evenkeel.chaos.faults.files.child import ABORT, MARKER_VARIABLE, RESUME, Failure, Pending, Report, ToolkitJob
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.process import kill_marked, terminate_group
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.chaos.safety.state import refuse_foreign, state_directory
from evenkeel.kube.access import ClusterAccess, ClusterError

ROLLBACKS_TIMEOUT_S = 300.0
POLL_S = 0.2

Checkpoint = Callable[[], None]


class _Child:
    def __init__(self, job: ToolkitJob) -> None:
        self._connection, theirs = Pipe()
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-c", f"from {child.__name__} import main; main({theirs.fileno()})"],
                cwd=Path(__file__).resolve().parents[4],
                env={**os.environ, MARKER_VARIABLE: str(job.pending_path)},
                pass_fds=[theirs.fileno()],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,  # the user's code may print secrets
                start_new_session=True,
            )
        self.send(job)

    def send(self, message: ToolkitJob | str) -> None:
        with suppress(OSError):  # it has ended, which its report shows
            self._connection.send(message)

    def next_report(self, checkpoint: Checkpoint = lambda: None) -> Report:
        """Wait for the child's next report. If the child exits without sending one, return a report of that."""
        while self._process.poll() is None and not self._connection.poll(POLL_S):
            checkpoint()
        with suppress(EOFError, OSError):
            if self._connection.poll():
                report: Report = self._connection.recv()
                return report
        return Report([Failure(f"the process of Chaos Toolkit ended early, with exit code {self._process.wait()}")])

    def close(self) -> Report:
        """Wait for the rollbacks and the end of the process, and return its next report."""
        try:
            self._process.wait(ROLLBACKS_TIMEOUT_S)
            return self.next_report()
        except subprocess.TimeoutExpired:
            return Report([Failure(f"the file's rollbacks did not end within {ROLLBACKS_TIMEOUT_S:.0f} s")])
        finally:
            if self._process.poll() is None:
                terminate_group(self._process.pid)
                self._process.wait()
            self._connection.close()


_children: dict[Path, _Child] = {}  # a rollback action gets only plain data, and must find its child


def pending_path_of(tag: str) -> Path:
    return state_directory() / f"{tag}.rollbacks"


def start(
    document: Document,
    source: Path,
    cluster: ClusterAccess,
    pending_path: Path,
    checkpoint: Checkpoint = lambda: None,
    workloads: list[str] | None = None,
) -> list[str]:
    """Run the first hypothesis and the method of the experiment that was read from `source`. Return what has failed.

    The rollbacks are due once the method, or anything else that can change something, has started. Call
    `finish_rollbacks` in any case. If `workloads` are given, the library's actions hit only the pods of these.

    Raises:
        ClusterError: The experiment is invalid, or has ended before the end of its method.
    """
    pending = Pending(
        rollbacks=[dereference(document, step) for step in document.get("rollbacks", [])],
        configuration=dict(document.get("configuration", {})),
        secrets_file=str(source) if document.get("secrets") else "",
        directory=str(Path.cwd()),
        program_path=os.environ.get("PATH", os.defpath),
        module_path=list(map(str, sys.path)),
        workloads=workloads,
    )
    _children[pending_path] = _Child(ToolkitJob(cluster.kubeconfig, cluster.context, pending, pending_path, document))
    try:
        report = _children[pending_path].next_report(checkpoint)
        if report.ended:
            raise ClusterError(f"the method of {source.name} was not run to its end: {'; '.join(report.shown())}")
    except BaseException:
        _abort(pending_path)
        raise
    return report.shown()


def finish(pending_path: Path, checkpoint: Checkpoint = lambda: None) -> Check:
    """Run the second hypothesis and the rollbacks, and check that the hypothesis held and no activity has failed."""
    _children[pending_path].send(RESUME)
    failures = _children[pending_path].next_report(checkpoint).shown()
    _children.pop(pending_path).close()
    return checked("chaos-toolkit", not failures, "; ".join(failures) or "ended as completed")


def finish_rollbacks(cluster: ClusterAccess, pending_path: Path) -> None:
    """End a run and its programs, and run its pending rollbacks. Raises `RollbackError` unless all succeed."""
    _abort(pending_path)
    programs_ended = kill_marked(MARKER_VARIABLE, str(pending_path))
    if pending_path.exists():  # the child process deletes this file once every rollback has succeeded
        refuse_foreign(pending_path, pending_path.lstat())
        pending = msgspec.json.decode(pending_path.read_bytes(), type=Pending)
        report = _Child(ToolkitJob(cluster.kubeconfig, cluster.context, pending, pending_path)).close()
        if pending_path.exists():
            raise RollbackError("; ".join(report.shown()))
    if not programs_ended:
        raise RollbackError(f"programs of the file still run; end those with {MARKER_VARIABLE}={pending_path}")


def _abort(pending_path: Path) -> None:
    """Interrupt a run that this process started, and wait while its child process runs the rollbacks.

    That child is the best place for the rollbacks, because it still has the file's controls and its modules' state.
    """
    if running := _children.pop(pending_path, None):
        running.send(ABORT)
        running.close()
