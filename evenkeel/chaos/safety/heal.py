"""Rolls back the changes in a journal, newest first, and retries each one until it succeeds."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec
from filelock import FileLock, Timeout

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import workers
from evenkeel.chaos.safety.journal import Entry, Journal, JournalError
from evenkeel.chaos.safety.rollback import IncompleteRollbackError, apply_rollback, resolve
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import reopen
from evenkeel.kube.clusters.cluster import Cluster, ClusterGoneError

logger = logging.getLogger("evenkeel.heal")

RETRY_INTERVAL_S = 1.0
_KEPT_FOR_OTHERS = frozenset({"delete-rollback-record", "delete-run-namespace"})

ClusterOpener = Callable[[Mapping[str, str]], Cluster]


class HealResult(msgspec.Struct, frozen=True, kw_only=True):
    """The descriptions of the changes that were rolled back, and of those that failed with their last error."""

    undone: list[str]
    failed: list[str]
    incomplete: list[str] = []  # for rollbacks in `undone` that could not restore everything: what is left to do


def preload(entries: Iterable[Entry], open_cluster: ClusterOpener = reopen) -> None:
    """Import the rollback actions of `entries` and connect to their clusters. This changes nothing and never raises.

    On a machine that a fault keeps busy, loading takes longer than the rollback (7.6 s were measured beside a CPU hog
    on two cores), and on a full disk it may fail.
    """
    opened: list[Mapping[str, str]] = [{}]  # a rollback with an empty reference needs no cluster
    for entry in entries:
        try:
            resolve(entry.rollback.action)
            if entry.rollback.cluster not in opened:
                opened.append(entry.rollback.cluster)
                connect(open_cluster(entry.rollback.cluster))
        except Exception as error:
            logger.debug("not prepared: %s: %s", entry.rollback.text, error)  # reported by the rollback


def due(pending: Sequence[Entry]) -> list[Entry]:
    """Return the pending entries that may be rolled back now.

    The run's record, and the namespace that holds it, stay as long as another change does.
    """
    return [entry for entry in pending if entry.rollback.action not in _KEPT_FOR_OTHERS] or list(pending)


def heal(
    journal: Journal,
    by: str,
    *,
    timeout_s: float = 60.0,
    keep: Collection[int] = (),
    only: Collection[int] | None = None,
    paused: bool = False,
    open_cluster: ClusterOpener = reopen,
) -> HealResult:
    """Roll back the journal's pending changes, newest first, retrying for up to `timeout_s` seconds.

    The function is idempotent. `by` is the role recorded in the journal, and the entry ids in `keep` are skipped, as
    are those not in `only`. A worker rolls back only what it has recorded itself. `paused` means that the runner is
    paused, and may resume in the middle of a change.

    If the rollback of a fault fails, the next one is still tried: a node must be powered on even while the API server
    that runs on it is down. The run's own objects are removed strictly in order, because its namespace is kept as long
    as its Lease exists. A file lock serializes processes that heal the same journal, and is released if one dies.
    """
    undone: dict[int, str] = {}
    errors: dict[int, str] = {}
    incomplete: list[str] = []

    worker = workers.current()

    def is_wanted(entry: Entry) -> bool:
        is_own = worker is None or entry.id in worker.entries
        return is_own and (only is None or entry.id in only) and entry.id not in keep and entry.id not in undone

    def remaining() -> list[Entry]:
        return due([entry for entry in journal.pending() if is_wanted(entry)])

    def each_once() -> Iterator[Entry]:
        tried: set[int] = set()
        while entry := next((entry for entry in remaining() if entry.id not in tried), None):
            tried.add(entry.id)
            yield entry

    for _ in attempts(timeout_s, RETRY_INTERVAL_S):
        try:
            with _shared_lock.held(journal.path) if worker or only else _file_lock(journal.path):
                has_removal_failed = False
                for entry in each_once():
                    is_own_object = not entry.fault
                    if is_own_object and has_removal_failed:
                        continue
                    failure = _try_rollback(entry, open_cluster, incomplete)
                    if failure:
                        if errors.get(entry.id) != failure:
                            logger.warning("not undone yet: %s: %s", entry.rollback.text, failure)
                        errors[entry.id] = failure
                        has_removal_failed = has_removal_failed or is_own_object
                    else:
                        undone[entry.id] = entry.rollback.text
                        logger.info("undone by %s: %s", by, entry.rollback.text)
                        _record_done(journal, entry, by, paused)
        except Timeout:
            errors = {entry.id: "another process is undoing this change" for entry in remaining()} | errors
        if not remaining():
            break
    failed = [f"{entry.rollback.text}: {errors.get(entry.id, 'not tried')}" for entry in remaining()]
    return HealResult(undone=list(undone.values()), failed=failed, incomplete=incomplete)


def _file_lock(journal: Path) -> FileLock:
    return FileLock(f"{journal}.lock", timeout=RETRY_INTERVAL_S, mode=0o600, thread_local=False)


class _SharedLock:
    """Threads that roll back different entries share the lock, so that none keeps another's fault in place."""

    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._locks: dict[Path, FileLock] = {}

    @contextmanager
    def held(self, journal: Path) -> Iterator[None]:
        with self._mutex:
            lock = self._locks.setdefault(journal, _file_lock(journal))
            lock.acquire()  # it counts its holders
        try:
            yield
        finally:
            with self._mutex:
                lock.release()


_shared_lock = _SharedLock()


def _record_done(journal: Journal, entry: Entry, by: str, paused: bool) -> None:
    """Record a rollback in the journal. A write error is only logged: on a full disk, the others must still run."""
    try:
        journal.done(entry.id, by, paused=paused)
    except JournalError as error:
        reason = f"the undo journal can't be written ({error.__cause__})"
        logger.warning("undone, but `evenkeel cluster heal` will undo it again, as %s: %s", reason, entry.rollback.text)


def _try_rollback(entry: Entry, open_cluster: ClusterOpener, incomplete: list[str]) -> str:
    """Return the error message, or an empty string. A cluster that is gone, or an incomplete rollback, is no error."""
    try:
        apply_rollback(entry.rollback, open_cluster)
    except IncompleteRollbackError as error:
        logger.warning("%s: %s", entry.rollback.text, error)
        incomplete.append(f"{entry.rollback.text}: {error}")
    except ClusterGoneError as error:
        logger.info("nothing to undo: %s: %s", entry.rollback.text, error)
    except Exception as error:
        return f"{type(error).__name__}: {error}"
    return ""
