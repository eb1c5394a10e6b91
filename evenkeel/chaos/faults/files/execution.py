"""Runs a user's Chaos Toolkit file, so that another process can finish its rollbacks.

While the experiment runs, a private file lists the rollbacks that have not succeeded yet, and the journal names that
file. With the arguments `FILE KUBECONFIG CONTEXT`, this module runs them in a process of their own, because
they need their working directory, and must not be able to end or block the watchdog.
"""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs import bounded_yaml
from evenkeel.chaos.faults.files.activities import Activity, Document, activities, dereference, is_probe, variable_names
from evenkeel.chaos.safety.interrupt import Interrupted
from evenkeel.chaos.safety.process import kill_marked, terminate_group
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.chaos.safety.state import refuse_foreign
from evenkeel.kube import official_client
from evenkeel.kube.access import ClusterAccess, ClusterError

ROLLBACKS_TIMEOUT_S = 300.0
MARKER_VARIABLE = "EVENKEEL_EXPERIMENT_ID"
"""The environment variable that marks the programs which an experiment starts before its rollbacks."""


class _Pending(msgspec.Struct, kw_only=True):
    """The rollbacks that have not succeeded yet, and what they need to run as they would have."""

    rollbacks: list[dict[str, Any]]
    configuration: dict[str, Any]
    secrets_file: str  # the experiment file if it has `secrets`, which are never copied
    directory: str
    program_path: str
    module_path: list[str]
    failures: list[str] = []


class _Access(NamedTuple):
    kubeconfig: Path
    context: str | None


def run(
    document: Document,
    source: Path,
    cluster: ClusterAccess,
    pending_path: Path,
    before_rollbacks: Callable[[], None] = lambda: None,
) -> list[str]:
    """Run the experiment that was read from `source`, and return what failed in it.

    The rollbacks run if the method, or anything else that can change something, has started. `pending_path` must be
    unique, and exists for as long as there are rollbacks for `finish_rollbacks`.

    Raises:
        ClusterError: The experiment is invalid, its method did not start, or its code raised outside an activity.
        Interrupted: A signal or a control ended it.
    """
    pending = _Pending(
        rollbacks=[dereference(document, step) for step in document.get("rollbacks", [])],
        configuration=deepcopy(document.get("configuration", {})),
        secrets_file=str(source) if document.get("secrets") else "",
        directory=str(Path.cwd()),
        program_path=os.environ.get("PATH", os.defpath),
        module_path=list(map(str, sys.path)),
    )
    changes = [activity for activity in activities(document) if not activity.read_only]
    tracker = _ExperimentTracker(pending, pending_path, changes, before_rollbacks)
    failures = _execute(document, cluster, tracker, validate=True)
    if not tracker.method_started:
        raise ClusterError(f"the method of {source.name} was not run: {'; '.join(failures)}")
    return failures


def finish_rollbacks(cluster: ClusterAccess, pending_path: Path) -> None:
    """End the programs that `run` has left, and run pending rollbacks. Raises `RollbackError` unless all succeed."""
    ended = kill_marked(MARKER_VARIABLE, str(pending_path))
    _run_pending(cluster, pending_path)
    if not ended:
        raise RollbackError(f"programs of the file still run; end those with {MARKER_VARIABLE}={pending_path}")


def _run_pending(cluster: ClusterAccess, pending_path: Path) -> None:
    if not pending_path.exists():
        return
    with subprocess.Popen(
        [sys.executable, "-m", __name__, pending_path, cluster.kubeconfig, cluster.context or ""],
        cwd=Path(__file__).resolve().parents[4],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,  # the user's code may print secrets
        start_new_session=True,
    ) as process:
        try:
            process.wait(ROLLBACKS_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            raise RollbackError(f"the file's rollbacks did not end within {ROLLBACKS_TIMEOUT_S:.0f} s") from None
        finally:
            if process.poll() is None:
                terminate_group(process.pid)
    if pending_path.exists():
        failures = "; ".join(_load(pending_path).failures)
        raise RollbackError(failures or f"the file's rollbacks ended early, with exit code {process.returncode}")


class _Tracker:
    """Keeps the file of pending rollbacks up to date. Chaos Toolkit calls it as a `RunEventHandler`.

    Chaos Toolkit ignores the exceptions of a handler, and so the events for which it has no method.
    """

    def __init__(self, pending: _Pending, path: Path) -> None:
        self.pending = pending
        self._path = path
        self._secrets: Document = {}
        self._lock = threading.RLock()  # background activities run in threads

    def begin(self) -> None:
        """Prepare for the first activity. Unlike an event, this may raise an exception."""
        self.save()

    def running(
        self, experiment: Document, journal: Document, configuration: Document, secrets: Document, *_: object
    ) -> None:
        """Keep the values from before the fault: later, a probe or the environment may name another victim."""
        self._secrets = secrets
        used = variable_names(self.pending.rollbacks)
        self.pending.configuration = {
            name: configuration[name] if name in used or is_probe(declared) else declared
            for name, declared in self.pending.configuration.items()
            if name in configuration
        }

    def start_activity(self, activity: Document) -> None:
        self.save()  # each time, because the watchdog removes the file if it rolls back a paused run

    def activity_completed(self, activity: Document, run: Document) -> None:
        with self._lock:
            if not _failure(run):
                self.pending.rollbacks = [each for each in self.pending.rollbacks if each is not activity]
            self.save()

    def save(self) -> None:
        with self._lock:
            if not self.pending.rollbacks:
                self._path.unlink(missing_ok=True)
                return
            content = msgspec.json.encode(self.pending, enc_hook=str)
            with tempfile.NamedTemporaryFile(dir=self._path.parent, delete=False) as file:
                file.write(content)
                file.flush()
                os.fsync(file.fileno())
            Path(file.name).replace(self._path)

    def redacted(self, message: str) -> str:
        for secret in _strings(self._secrets):
            message = message.replace(secret, redact.HIDDEN)
        return redact.message(message)


class _ExperimentTracker(_Tracker):
    """Also decides whether the rollbacks are due, and separates them from the method."""

    def __init__(
        self, pending: _Pending, path: Path, changes: Sequence[Activity], before_rollbacks: Callable[[], None]
    ) -> None:
        super().__init__(pending, path)
        self.method_started = False
        self._due = any(each.section in ("configuration", "controls") for each in changes)  # they run without an event
        self._changing_probes = {each.name for each in changes if each.section == "hypothesis"}
        self._before_rollbacks = before_rollbacks
        self._journal: dict[str, Any] = {}

    def begin(self) -> None:
        # Not earlier, because `use_cluster` may start a process of Evenkeel's own. It also restores the environment.
        os.environ[MARKER_VARIABLE] = str(self._path)
        super().begin()

    def started(self, experiment: Document, journal: dict[str, Any]) -> None:
        self._journal = journal

    def start_activity(self, activity: Document) -> None:
        self._due |= str(activity.get("name")) in self._changing_probes
        super().start_activity(activity)

    def start_method(self, experiment: Document) -> None:
        self._due = self.method_started = True

    def start_rollbacks(self, experiment: dict[str, Any]) -> None:
        os.environ.pop(MARKER_VARIABLE, None)  # what a rollback starts is meant to stay
        if not self._due:
            experiment["rollbacks"] = []
        interrupted = self._journal["status"] == "interrupted"
        try:
            # After a method that succeeded, a rollback may use or stop a program that the method has left for it.
            if interrupted or any(map(_failure, self._journal["run"])):
                kill_marked(MARKER_VARIABLE, str(self._path))
            if experiment["rollbacks"] and self.method_started and not interrupted:
                self._before_rollbacks()
        except (KeyboardInterrupt, SystemExit, Interrupted):  # Chaos Toolkit expects no signal in a handler
            self._journal["status"] = "interrupted"

    def save(self) -> None:
        if self._due:
            super().save()


def _execute(document: Document, cluster: ClusterAccess, tracker: _Tracker, *, validate: bool) -> list[str]:
    from chaoslib.experiment import ensure_experiment_is_valid, run_experiment

    logging.getLogger("chaostoolkit").setLevel(logging.CRITICAL + 1)  # its messages are also in its journal
    experiment = {**deepcopy(document), "rollbacks": tracker.pending.rollbacks}
    with official_client.use_cluster(cluster):
        try:
            if validate:
                ensure_experiment_is_valid(experiment)
            tracker.begin()
            settings = {"runtime": {"rollbacks": {"strategy": "always"}}}
            journal = run_experiment(experiment, settings=settings, event_handlers=[tracker])
        except (Exception, SystemExit) as error:  # of the user's code, so it is no defect in Evenkeel
            raise ClusterError(tracker.redacted(f"Chaos Toolkit ended with {type(error).__name__}: {error}")) from None
    if journal["status"] == "interrupted":
        raise Interrupted("a signal or by Chaos Toolkit")
    return [tracker.redacted(failure) for failure in _failures(journal)]


def _failures(journal: Document) -> Iterator[str]:
    for each in (*journal["run"], *journal["rollbacks"]):
        if failure := _failure(each):
            yield f"{each['activity']['name']}: {failure}"
    for when in ("before", "after"):
        if (state := journal["steady_states"][when]) and not state["steady_state_met"]:
            yield f"its steady-state hypothesis does not hold {when} the method"
    if journal["status"] != "completed":
        yield f"it ended as {journal['status']}"


def _failure(run: Document) -> str:
    """Return why an activity failed, if it did. For Chaos Toolkit, any exit code or HTTP status is a success."""
    if run.get("status") != "succeeded":
        return str((run.get("exception") or ["it did not finish"])[-1]).strip()
    kind = run["activity"]["provider"]["type"]
    if kind == "python":
        return ""
    status = run["output"]["status"]
    tolerance = run["activity"].get("tolerance")
    if any(
        type(each) is int and each == status for each in (tolerance if isinstance(tolerance, list) else [tolerance])
    ):
        return ""
    if kind == "process":
        return f"exit code {status}" if status else ""
    return f"HTTP status {status}" if status >= 400 else ""


def _strings(secrets: Document) -> Iterator[str]:
    for value in secrets.values():
        if isinstance(value, dict):
            yield from _strings(value)
        elif value:
            yield str(value)


def _load(path: Path) -> _Pending:
    refuse_foreign(path, path.lstat())
    return msgspec.json.decode(path.read_bytes(), type=_Pending)


def _main(path: str, kubeconfig: str, context: str) -> None:
    pending = _load(Path(path))
    tracker = _Tracker(pending, Path(path))
    os.environ["PATH"] = pending.program_path
    sys.path += pending.module_path
    with tempfile.TemporaryDirectory() as empty:  # in any other directory, a relative path could hit the wrong file
        os.chdir(pending.directory if Path(pending.directory).is_dir() else empty)
        try:
            secrets = bounded_yaml.load_file(Path(pending.secrets_file))["secrets"] if pending.secrets_file else {}
            document = {"title": "rollbacks", "configuration": pending.configuration, "secrets": secrets}
            # Without validation, one rollback whose program is gone does not keep the earlier ones from running.
            pending.failures = _execute(document, _Access(Path(kubeconfig), context or None), tracker, validate=False)
        except (ClusterError, OSError) as error:
            pending.failures = [str(error)]
    tracker.save()


if __name__ == "__main__":
    _main(*sys.argv[1:])
