"""Undoes the changes in an undo journal: newest first, and repeatedly until each one succeeds."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable, Mapping

import msgspec
from filelock import FileLock, Timeout

from evenkeel.clusters import reopen
from evenkeel.clusters.cluster import Cluster, ClusterGoneError
from evenkeel.kube.client import connect
from evenkeel.safety.journal import Entry, Journal, JournalError
from evenkeel.safety.undo import call, resolve
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.heal")

AGAIN_S = 1.0

Opener = Callable[[Mapping[str, str]], Cluster]


class Healed(msgspec.Struct, frozen=True, kw_only=True):
    """The result of healing: what was undone, and what could not be, with the last error."""

    undone: list[str]
    failed: list[str]


def prepare(entries: Iterable[Entry], open_cluster: Opener = reopen) -> None:
    """Load what undoing these will need, and change nothing: modules, and the client of each cluster. Never raises.

    On a machine that a fault keeps busy, loading them takes longer than undoing (7.6 s of it were measured beside a
    CPU hog on two cores), and on a full disk it may not work at all.
    """
    opened: list[Mapping[str, str]] = [{}]
    for entry in entries:
        try:
            resolve(entry.undo.function)
            if entry.undo.cluster not in opened:
                opened.append(entry.undo.cluster)
                connect(open_cluster(entry.undo.cluster))
        except Exception as error:
            logger.debug("not prepared: %s: %s", entry.undo.text, error)  # undoing says so if it still doesn't work


def heal(
    journal: Journal,
    by: str,
    *,
    patience_s: float = 60.0,
    keep: frozenset[int] = frozenset(),
    paused: bool = False,
    open_cluster: Opener = reopen,
) -> Healed:
    """Undo every change in the journal that is not undone yet, the newest first. Returns when all are undone, or after
    `patience_s`. It may run twice. The entries in `keep` are left out. `paused`: the runner is paused, and may go on in
    the middle of a change.

    When a change of a fault can't be undone, the next one is tried: a node must be switched on even while the API that
    runs on it is down. The run's own objects are removed strictly in order: as long as its Lease exists, its namespace
    counts as that of a living run, and is kept. Two processes that heal one journal take turns: the kernel takes the
    lock from one that dies.
    """
    undone: dict[int, str] = {}
    errors: dict[int, str] = {}

    def left() -> list[Entry]:
        return [entry for entry in journal.pending() if entry.id not in keep and entry.id not in undone]

    for _ in attempts(patience_s, AGAIN_S):
        try:
            with FileLock(f"{journal.path}.lock", timeout=AGAIN_S, mode=0o600):
                in_order = True  # whether what the run made for itself may be tried
                for entry in left():
                    if not entry.fault and not in_order:
                        continue
                    why = _undo(entry, open_cluster)
                    if why:
                        if errors.get(entry.id) != why:
                            logger.warning("not undone yet: %s: %s", entry.undo.text, why)
                        errors[entry.id] = why
                        in_order = in_order and bool(entry.fault)
                    else:
                        undone[entry.id] = entry.undo.text
                        logger.info("undone by %s: %s", by, entry.undo.text)
                        _write_down(journal, entry, by, paused)
        except Timeout:
            errors = {entry.id: "another process is undoing this change" for entry in left()} | errors
        if not left():
            break
    failed = [f"{entry.undo.text}: {errors.get(entry.id, 'not tried')}" for entry in left()]
    return Healed(undone=list(undone.values()), failed=failed)


def _write_down(journal: Journal, entry: Entry, by: str, paused: bool) -> None:
    """That a change was undone. Never raises: on a full disk the others must be undone all the same."""
    try:
        journal.done(entry.id, by, paused=paused)
    except JournalError as error:
        why = f"the undo journal can't be written ({error.__cause__})"
        logger.warning("undone, but `evenkeel chaos heal` will undo it again, as %s: %s", why, entry.undo.text)


def _undo(entry: Entry, open_cluster: Opener) -> str:
    """Why it did not work; empty when it did."""
    try:
        call(entry.undo, open_cluster)
    except ClusterGoneError as error:
        logger.info("nothing to undo: %s: %s", entry.undo.text, error)
    except Exception as error:
        return f"{type(error).__name__}: {error}"
    return ""
