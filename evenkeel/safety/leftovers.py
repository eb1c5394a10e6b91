"""Finds and undoes the changes that dead runs left in a cluster, for `evenkeel chaos heal`."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterable, Sequence
from enum import StrEnum
from pathlib import Path

import msgspec

from evenkeel.clusters.cluster import Cluster
from evenkeel.safety.heal import heal
from evenkeel.safety.journal import HEAL, RUNNER, UNDOING, WATCHDOG, Entry, Journal, Opened
from evenkeel.safety.process import await_end
from evenkeel.timing.waiting import attempts

LOOK_S = 0.1


class State(StrEnum):
    """Who would undo the changes of a run."""

    RUNNING = "running"  # the run itself: it is going on
    UNDOING = "undoing"  # its watchdog, which goes on trying
    ELSEWHERE = "elsewhere"  # whether anybody does can only be seen on another host
    DEAD = "dead"  # nobody


class Leftover(msgspec.Struct, frozen=True, kw_only=True):
    """A run with changes that are not undone."""

    journal: Path
    changes: list[str]
    cluster: dict[str, str]  # `Cluster.reference()`; empty where the journal of an earlier version names none
    who: Opened | None  # would undo them: the runner while it lives, else its watchdog; of another host who wrote last

    @property
    def state(self) -> State:
        if self.who is None:
            return State.DEAD
        if not self.who.process.here:
            return State.ELSEWHERE
        return State.RUNNING if self.who.role == RUNNER else State.UNDOING

    @property
    def run(self) -> str:
        return self.journal.stem

    @property
    def where(self) -> str:
        """The cluster, for people."""
        return self.cluster.get("context") or self.cluster.get("provider") or "an unknown cluster"


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """What was undone of one run's changes. `advice` says why changes were left alone, and what to do."""

    run: str
    state: State
    undone: list[str] = []
    failed: list[str] = []
    dismissed: list[str] = []
    advice: str = ""


def find(paths: Iterable[Path]) -> list[Leftover]:
    """The runs among these journals that have left something, in order. Raises `StateError`."""
    found = []
    for journal in map(Journal, paths):
        if pending := journal.pending():
            opened = journal.opened()
            clusters = [one.cluster for one in opened] + [entry.undo.cluster for entry in pending]
            alive = {one.role: one for one in reversed(opened) if one.process.alive}
            elsewhere = [one for one in reversed(opened) if not one.process.here]
            found.append(
                Leftover(
                    journal=journal.path,
                    changes=[entry.undo.text for entry in pending],
                    cluster=next(filter(None, clusters), {}),
                    who=alive.get(RUNNER) or alive.get(UNDOING) or alive.get(WATCHDOG) or next(iter(elsewhere), None),
                )
            )
    return found


def of(found: Iterable[Leftover], cluster: Cluster) -> list[Leftover]:
    """Those of one cluster. A journal that says nothing of its cluster's identity is compared by its name."""
    reference = cluster.reference()
    names = ("provider", "kubeconfig", "context")
    return [
        one
        for one in found
        if (one.cluster.get("identity") or "?") == reference.get("identity")
        or ("identity" not in one.cluster and all(one.cluster.get(n) == reference.get(n) for n in names))
    ]


def undo(one: Leftover, patience_s: float, *, take_over: bool = False) -> Outcome:
    """Undo what a dead run has left; a living one is left alone. Returns within `patience_s` and the time that the last
    attempt takes. `take_over` ends a watchdog that goes on trying, and tries instead of it."""
    deadline = time.monotonic() + patience_s
    journal, who = Journal(one.journal), one.who
    if who is not None:
        if one.state is State.ELSEWHERE:
            advice = f"{one.run} was started on host {who.process.host}: run `evenkeel chaos heal` there"
            return Outcome(run=one.run, state=one.state, failed=one.changes, advice=advice)
        if one.state is State.RUNNING:
            advice = f"{one.run} has been running since {who.at} and undoes its own changes. To stop it: "
            return Outcome(run=one.run, state=one.state, advice=f"{advice}`kill {who.process.pid}`")
        if not take_over:
            if any(not journal.pending() for _ in attempts(patience_s, LOOK_S)):
                return Outcome(run=one.run, state=one.state, undone=one.changes)
            log = one.journal.with_suffix(".watchdog.log")
            advice = (
                f"the watchdog of {one.run} (process {who.process.pid}) has been trying since {who.at} and goes on; "
                f"its log is {log}. To try instead of it: `evenkeel chaos heal --take-over`"
            )
            left = [entry.undo.text for entry in journal.pending()]
            return Outcome(run=one.run, state=one.state, failed=left, advice=advice)
        if who.process.alive:
            os.kill(who.process.pid, signal.SIGKILL)  # it ignores every signal that could end it by accident
            await_end(who.process)
    journal.open(HEAL)
    healed = heal(journal, HEAL, patience_s=max(0.0, deadline - time.monotonic()))
    return Outcome(run=one.run, state=State.DEAD, undone=healed.undone, failed=healed.failed)


def entry_ids(one: Leftover) -> dict[str, str]:
    """Return the run's pending rollbacks, by the RUN:ENTRY id that `dismiss` takes."""
    return {f"{one.run}:{entry.id}": entry.undo.text for entry in Journal(one.journal).pending()}


def dismiss(paths: Sequence[Path], ids: Iterable[str], reason: str) -> list[Outcome]:
    """Give up the rollbacks that `ids` name, each as RUN:ENTRY or RUN, and record that in their journals.

    An entry that is no longer pending is skipped, so a scheduled job may repeat its ids. A watchdog that is still
    retrying an entry stops after its current attempt.

    Raises:
        ValueError: An id is unknown, or its run is still running. Nothing was dismissed.
        JournalError: A journal can't be written.
    """
    selected = {(path, entry.id) for id_ in ids for path, entry in _entries(paths, id_)}
    runs = find(sorted({path for path, _ in selected}))
    for one in runs:
        if one.state is State.RUNNING:
            raise ValueError(f"--dismiss: {one.run} is still running and rolls back its own changes; stop it first")
    outcomes = []
    for one in runs:
        journal = Journal(one.journal)
        entries = [entry for entry in journal.pending() if (one.journal, entry.id) in selected]
        for entry in entries:
            journal.dismiss(entry.id, reason)
        if entries:
            outcomes.append(Outcome(run=one.run, state=one.state, dismissed=[entry.undo.text for entry in entries]))
    return outcomes


def _entries(paths: Sequence[Path], id_: str) -> list[tuple[Path, Entry]]:
    run, colon, number = id_.partition(":")
    journals = [Journal(path) for path in paths if path.stem == run]
    entries = [(one.path, entry) for one in journals for entry in one.entries() if not colon or number == str(entry.id)]
    if not entries:
        raise ValueError(f"--dismiss {id_}: no such journal entry; `evenkeel chaos heal` lists them")
    return entries
