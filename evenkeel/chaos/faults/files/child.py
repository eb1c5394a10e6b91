"""The process in which Chaos Toolkit's runner executes a file. `execution` starts it and talks to it.

While the experiment runs, a private file lists the rollbacks that have not succeeded yet, and the journal names that
file, so that another process can finish them.
"""

from __future__ import annotations

import logging
import os
import re
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from copy import deepcopy
from functools import wraps
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from evenkeel.base.confidentiality import free_text, redact
from evenkeel.base.inputs import bounded_yaml
from evenkeel.chaos.faults.files import checked_pods
from evenkeel.chaos.faults.files.activities import (
    Activity,
    Document,
    activities,
    hypothesis_strategy,
    is_probe,
    variable_names,
)
from evenkeel.chaos.safety.process import kill_marked
from evenkeel.kube import official_client
from evenkeel.kube.access import ClusterAccess, ClusterError

RESUME, ABORT = "resume", "abort"
ABORT_TIMEOUT_S = 3.0  # for the rollbacks to begin; Chaos Toolkit first waits for background activities
MARKER_VARIABLE = "EVENKEEL_EXPERIMENT_ID"
"""The environment variable that marks this process, and the programs which it starts before its rollbacks."""


class Pending(msgspec.Struct, kw_only=True):
    """The rollbacks that have not succeeded yet, with the settings that another process needs in order to run them."""

    rollbacks: list[dict[str, Any]]
    configuration: dict[str, Any]
    secrets_file: str  # the experiment file if it has `secrets`, which are never copied
    directory: str
    program_path: str
    module_path: list[str]
    workloads: list[str] | None = None  # from `checked_pods.workloads`


class ToolkitJob(NamedTuple):
    """What the process runs, and on which cluster. Without a `document`, it runs only the pending rollbacks."""

    kubeconfig: Path
    context: str | None
    pending: Pending
    pending_path: Path
    document: Document | None = None


class Failure(NamedTuple):
    """What has failed, and the message of its exception, which is free text."""

    what: str
    text: str = ""


class Report(NamedTuple):
    """The failures so far, which the child process sends to its parent.

    If `ended` is False, the experiment has finished its method, and waits for `RESUME` or `ABORT`.
    """

    failures: list[Failure]
    ended: bool = True

    def shown(self) -> list[str]:
        """Return what may be shown of each failure. Call this in the parent, which knows the policy."""
        return [": ".join(filter(None, (what, free_text.quote(text, what)))) for what, text in self.failures]


class _Tracker:
    """Keeps the file of pending rollbacks up to date. Chaos Toolkit calls it as a `RunEventHandler`.

    This class needs no method for the events that it does not use, because Chaos Toolkit ignores every exception of a
    handler, including the one for a missing method.
    """

    def __init__(self, pending: Pending, path: Path) -> None:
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
        """Store the configuration values that the rollbacks need, as they are before the fault.

        If a probe or an environment variable were evaluated again later, it might name another victim.
        """
        self._secrets = secrets
        used = variable_names(self.pending.rollbacks)
        # Store the evaluated value of each probe, and of each variable that a rollback uses. Others stay as declared.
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
                self.pending.rollbacks = [rollback for rollback in self.pending.rollbacks if rollback is not activity]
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

    def redacted(self, failure: Failure) -> Failure:
        what, text = failure
        for secret in _strings(self._secrets):
            what, text = what.replace(secret, redact.HIDDEN), text.replace(secret, redact.HIDDEN)
        return Failure(redact.message(what), text)


class _ExperimentTracker(_Tracker):
    """The tracker for a whole experiment. It also pauses after the method until the parent lets it continue.

    The rollbacks become due once an activity that can change something has started. Until then, they are neither saved
    nor run.
    """

    def __init__(self, job: ToolkitJob, changes: Sequence[Activity], parent: Connection) -> None:
        super().__init__(job.pending, job.pending_path)
        # No event announces the activities of these sections, so their rollbacks are due from the start.
        self._due = any(change.section in ("configuration", "controls") for change in changes)
        self._changing_probes = {change.name for change in changes if change.section == "hypothesis"}
        self._journal: dict[str, Any] = {}
        self._parent = parent
        self._resumed = threading.Event()
        self._rolling_back = threading.Event()

    def follow_parent(self) -> None:
        """Start a thread that handles the parent's commands, and that ends this process if the parent goes away."""
        signal.signal(signal.SIGINT, self._interrupt)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        try:
            while True:
                if self._parent.recv() == RESUME:
                    self._resumed.set()
                    continue
                signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
                if not self._rolling_back.wait(ABORT_TIMEOUT_S):
                    return
        finally:
            os._exit(1)  # the rollbacks are left to whoever heals the journal, so that they don't run twice at once

    def _interrupt(self, *_: object) -> None:
        if not self._rolling_back.is_set():
            kill_marked(MARKER_VARIABLE, str(self._path))
            raise KeyboardInterrupt

    def begin(self) -> None:
        # The marker is set only now, because `use_cluster` may start one of Evenkeel's own processes, which must not
        # be marked. `use_cluster` also restores the environment afterwards.
        os.environ[MARKER_VARIABLE] = str(self._path)
        super().begin()

    def started(self, experiment: Document, journal: dict[str, Any]) -> None:
        self._journal = journal
        signal.signal(signal.SIGTERM, self._interrupt)  # the exception of Chaos Toolkit's handler is lost in an event

    def start_activity(self, activity: Document) -> None:
        self._due |= str(activity.get("name")) in self._changing_probes
        super().start_activity(activity)

    def start_method(self, experiment: Document) -> None:
        self._due = True
        self.save()

    def method_completed(self, experiment: Document, runs: Sequence[Document] | None) -> None:
        if runs is not None:  # otherwise the method was aborted
            self._parent.send(Report([self.redacted(failure) for failure in _failed_activities(runs)], ended=False))
            self._resumed.wait()

    def start_rollbacks(self, experiment: dict[str, Any]) -> None:
        """Stop reacting to interrupts, and drop the rollbacks if nothing can have changed yet."""
        self._rolling_back.set()
        os.environ.pop(MARKER_VARIABLE, None)  # programs that a rollback starts must not be killed later
        if not self._due:
            experiment["rollbacks"] = []
        # After a method that succeeded, a rollback may use or stop a program that the method has left for it.
        if self._journal["status"] == "interrupted" or any(map(_failure, self._journal["run"])):
            kill_marked(MARKER_VARIABLE, str(self._path))

    def save(self) -> None:
        if self._due:
            super().save()


def _execute(document: Document, cluster: ClusterAccess, tracker: _Tracker, *, validate: bool) -> list[Failure]:
    from chaoslib.exceptions import InvalidActivity, InvalidExperiment
    from chaoslib.experiment import ensure_experiment_is_valid, run_experiment

    logging.getLogger("chaostoolkit").setLevel(logging.CRITICAL + 1)  # its messages are also in its journal
    experiment = {**deepcopy(document), "rollbacks": tracker.pending.rollbacks}
    with official_client.use_cluster(cluster):
        try:
            if validate:
                ensure_experiment_is_valid(experiment)
            if tracker.pending.workloads is not None and "chaosk8s." in str(experiment):  # it is slow to import
                checked_pods.hide_others(tracker.pending.workloads)
            tracker.begin()
            settings = {"runtime": {"rollbacks": {"strategy": "always"}}}
            journal = run_experiment(
                experiment, settings=settings, strategy=hypothesis_strategy(document), event_handlers=[tracker]
            )
        except (InvalidExperiment, InvalidActivity) as error:  # the message is Chaos Toolkit's own
            return [tracker.redacted(Failure(f"Chaos Toolkit ended with {type(error).__name__}: {error}"))]
        except (Exception, SystemExit) as error:  # of the user's code, so it is no defect in Evenkeel
            return [tracker.redacted(Failure(f"Chaos Toolkit ended with {free_text.kind_of(error)}", str(error)))]
    return [tracker.redacted(failure) for failure in _failures(journal)]


def _failures(journal: Document) -> Iterator[Failure]:
    yield from _failed_activities([*journal["run"], *journal["rollbacks"]])
    for when, states in journal["steady_states"].items():
        evaluations = states if when == "during" else [states]
        deviated = [state for state in evaluations if state and not state["steady_state_met"]]
        if deviated:
            probe = deviated[0]["probes"][-1]["activity"]["name"]
            yield Failure(
                f"its steady-state hypothesis does not hold {when} the method: {probe} is not within its tolerance"
            )
    if journal["status"] != "completed":
        yield Failure(f"it ended as {journal['status']}")


def _failed_activities(runs: Sequence[Document]) -> list[Failure]:
    return [
        Failure(f"{run['activity']['name']}: {failure}", _exception(run)[1])
        for run in runs
        if (failure := _failure(run))
    ]


def _exception(run: Document) -> tuple[str, str]:
    """Return the type and the message of an activity's exception. Both are empty if it has none.

    Chaos Toolkit records "ActivityFailed: MESSAGE", and begins the message with the type that a Python function raised.
    """
    line = str((run.get("exception") or [""])[-1]).strip()
    wrapped = r"(?:[\w.]+ActivityFailed: )?" if run["activity"]["provider"]["type"] == "python" else ""
    match = re.fullmatch(rf"{wrapped}(?:[\w.<>]+\.)?(\w+)(?:: (.*))?", line, re.DOTALL)
    return (match[1], match[2] or "") if match else ("", line)


def _failure(run: Document) -> str:
    """Return why an activity failed, or an empty string if it succeeded.

    Chaos Toolkit counts any exit code or HTTP status as a success. Here, a nonzero exit code or a status of 400 or more
    is a failure, unless the activity's tolerance lists it.
    """
    if run.get("status") != "succeeded":
        return _exception(run)[0] or "it did not finish"
    kind = run["activity"]["provider"]["type"]
    if kind == "python":
        return ""
    status = run["output"]["status"]
    tolerance = run["activity"].get("tolerance")
    tolerated = tolerance if isinstance(tolerance, list) else [tolerance]
    if any(type(code) is int and code == status for code in tolerated):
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


def _list_pods_with_volumes() -> None:
    """Patch the Kubernetes client so that a listed pod without volumes has an empty list instead of None.

    The action `drain_nodes` raises `TypeError` for None.
    """
    from kubernetes.client import CoreV1Api

    original = CoreV1Api.list_pod_for_all_namespaces

    @wraps(original)
    def list_pods(*arguments: Any, **options: Any) -> Any:
        response = original(*arguments, **options)
        for pod in getattr(response, "items", ()):
            pod.spec.volumes = pod.spec.volumes or []
        return response

    CoreV1Api.list_pod_for_all_namespaces = list_pods


def _run_experiment(job: ToolkitJob, document: Document, parent: Connection) -> list[Failure]:
    changes = [activity for activity in activities(document) if not activity.read_only]
    tracker = _ExperimentTracker(job, changes, parent)
    tracker.follow_parent()
    if any(activity.function == "drain_nodes" for activity in changes):
        _list_pods_with_volumes()
    return _execute(document, job, tracker, validate=True)


def _run_rollbacks(job: ToolkitJob) -> list[Failure]:
    """Run only the pending rollbacks of an earlier run, as an experiment without a method. Return the failures."""
    pending = job.pending
    secrets = bounded_yaml.load_file(Path(pending.secrets_file))["secrets"] if pending.secrets_file else {}
    document = {"title": "rollbacks", "configuration": pending.configuration, "secrets": secrets}
    # Without validation, one rollback whose program is gone does not keep the earlier ones from running.
    return _execute(document, job, _Tracker(pending, job.pending_path), validate=False)


def main(descriptor: int) -> None:
    os.set_inheritable(descriptor, False)
    parent = Connection(descriptor)
    job: ToolkitJob = parent.recv()
    # Programs started from here must not inherit the marker yet. `kill_marked` still finds this process, because it
    # reads the environment that a process was started with.
    os.environ.pop(MARKER_VARIABLE, None)
    os.environ["PATH"] = job.pending.program_path
    sys.path[:0] = job.pending.module_path
    with ExitStack() as scope:
        try:
            os.chdir(job.pending.directory)
        except OSError:  # fall back to an empty directory, where a relative path can't hit the wrong file
            os.chdir(scope.enter_context(tempfile.TemporaryDirectory()))
        try:
            failures = _run_rollbacks(job) if job.document is None else _run_experiment(job, job.document, parent)
        except (ClusterError, OSError) as error:
            failures = [Failure(str(error))]
    parent.send(Report(failures))
    os._exit(0)  # threads of the user's code must not keep it alive
