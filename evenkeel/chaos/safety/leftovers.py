"""Finds and rolls back the changes of dead runs from their journals on this machine."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterable, Mapping, Sequence
from enum import StrEnum
from pathlib import Path

import msgspec
from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety.heal import due, heal
from evenkeel.chaos.safety.journal import (
    ENDING_ROLE,
    HEAL_ROLE,
    RUNNER_ROLE,
    WATCHDOG_ROLE,
    WATCHDOG_ROLLBACK_ROLE,
    Entry,
    Journal,
    Opened,
)
from evenkeel.chaos.safety.process import await_end
from evenkeel.kube import kubeconfig
from evenkeel.kube.clusters import reopen
from evenkeel.kube.clusters.cluster import Cluster

POLL_INTERVAL_S = 0.1
CANCELLATION_DELAY_S = 1.5  # until the run of a cancelled job has noticed that


class State(StrEnum):
    """Which process, if any, is responsible for rolling back a run's changes."""

    RUNNING = "running"  # the runner, which is still alive
    UNDOING = "undoing"  # its watchdog, which is still retrying
    ELSEWHERE = "elsewhere"  # unknown: the run was started on another host
    DEAD = "dead"  # no process


class Leftover(msgspec.Struct, frozen=True, kw_only=True):
    """A run whose journal has pending rollbacks."""

    journal: Path
    changes: list[str]
    cluster: dict[str, str]  # `Cluster.reference()`
    owner: Opened | None  # the live runner, else its live watchdog, else the last process on another host

    @property
    def state(self) -> State:
        if self.owner is None:
            return State.DEAD
        if not self.owner.process.on_this_host:
            return State.ELSEWHERE
        return State.RUNNING if self.owner.role == RUNNER_ROLE else State.UNDOING

    @property
    def run(self) -> str:
        return self.journal.stem

    @property
    def cluster_name(self) -> str:
        return self.cluster.get("context") or self.cluster.get("provider") or "an unknown cluster"


class HealedRun(msgspec.Struct, frozen=True, kw_only=True):
    """The result of healing one run. `advice` says why changes were not rolled back, and what to do."""

    run: str
    state: State
    undone: list[str] = []
    failed: list[str] = []
    dismissed: list[str] = []
    advice: str = ""


def find(paths: Iterable[Path]) -> list[Leftover]:
    """Return the runs with pending rollbacks, including those still alive. Raises `StateError` for an unsafe file."""
    leftovers = []
    for journal in map(Journal, paths):
        if pending := journal.pending():
            opened = journal.opened()
            clusters = [record.cluster for record in opened] + [entry.rollback.cluster for entry in pending]
            alive = {record.role: record for record in reversed(opened) if record.process.alive}
            elsewhere = [record for record in reversed(opened) if not record.process.on_this_host]
            live_owner = alive.get(RUNNER_ROLE) or alive.get(WATCHDOG_ROLLBACK_ROLE) or alive.get(WATCHDOG_ROLE)
            leftovers.append(
                Leftover(
                    journal=journal.path,
                    changes=[entry.rollback.text for entry in pending],
                    cluster=next(filter(None, clusters), {}),
                    owner=live_owner or next(iter(elsewhere), None),
                )
            )
    return leftovers


def for_cluster(leftovers: Iterable[Leftover], cluster: Cluster) -> list[Leftover]:
    return [leftover for leftover in leftovers if _is_reference_to(cluster, leftover.cluster)]


def _is_reference_to(cluster: Cluster, reference: Mapping[str, str]) -> bool:
    return bool(cluster.identity) and reference.get("identity") == cluster.identity


def _after_cancellation(leftover: Leftover, timeout_s: float) -> tuple[Leftover, bool]:
    """Wait for a running run that has been asked to end. Return its new state, and whether it was asked."""
    journal = Journal(leftover.journal)
    if leftover.owner is None or leftover.state is not State.RUNNING:
        return leftover, False
    runner = leftover.owner.process
    if not any(
        not runner.alive or any(record.role == ENDING_ROLE for record in journal.opened())
        for _ in attempts(CANCELLATION_DELAY_S, POLL_INTERVAL_S)
    ):
        return leftover, False
    for _ in attempts(timeout_s, POLL_INTERVAL_S):
        if not runner.alive or not journal.pending():
            break
    return next(iter(find([journal.path])), replace(leftover, owner=None)), True


def roll_back(
    leftover: Leftover, timeout_s: float, *, take_over: bool = False, cluster: Cluster | None = None
) -> HealedRun:
    """Roll back the changes of a dead run. A run that is still alive is left alone, or awaited if it is ending.

    The call takes up to `timeout_s` seconds plus the duration of the last attempt. `take_over` kills a watchdog that is
    still retrying, and rolls back in its place. The kubeconfig of `cluster` stands in for one that no longer exists.
    """

    def open_cluster(reference: Mapping[str, str]) -> Cluster:
        recorded = Path(reference.get("kubeconfig", ""))
        if cluster and _is_reference_to(cluster, reference) and not kubeconfig.files(recorded):
            return reopen({**reference, "kubeconfig": str(cluster.kubeconfig), "context": cluster.context or ""})
        return reopen(reference)

    deadline = clock.now() + timeout_s
    journal = Journal(leftover.journal)
    changes = leftover.changes
    leftover, is_ending = _after_cancellation(leftover, timeout_s)
    if is_ending and not journal.pending():
        return HealedRun(run=leftover.run, state=State.DEAD, undone=changes)
    owner = leftover.owner
    if owner is not None:
        if leftover.state is State.ELSEWHERE:
            advice = f"{leftover.run} was started on host {owner.process.host}: run `evenkeel cluster heal` there"
            return HealedRun(run=leftover.run, state=leftover.state, failed=leftover.changes, advice=advice)
        if leftover.state is State.RUNNING and is_ending:
            advice = f"{leftover.run} is ending and still undoes its changes: repeat this, or raise --timeout"
            return HealedRun(run=leftover.run, state=leftover.state, failed=leftover.changes, advice=advice)
        if leftover.state is State.RUNNING:
            advice = f"{leftover.run} has been running since {owner.at} and undoes its own changes. To stop it: "
            return HealedRun(run=leftover.run, state=leftover.state, advice=f"{advice}`kill {owner.process.pid}`")
        # The runner is dead, and its watchdog is still retrying. Wait for the watchdog, or else kill it.
        if not take_over:
            if any(not journal.pending() for _ in attempts(max(0.0, deadline - clock.now()), POLL_INTERVAL_S)):
                return HealedRun(run=leftover.run, state=leftover.state, undone=leftover.changes)
            log = leftover.journal.with_suffix(".watchdog.log")
            advice = (
                f"the watchdog of {leftover.run} (process {owner.process.pid}) has been trying since {owner.at} "
                f"and goes on; its log is {log}. To try instead of it: `evenkeel cluster heal --take-over`"
            )
            pending = [entry.rollback.text for entry in journal.pending()]
            return HealedRun(run=leftover.run, state=leftover.state, failed=pending, advice=advice)
        if owner.process.alive:
            os.kill(owner.process.pid, signal.SIGKILL)  # it ignores every signal that could end it by accident
            await_end(owner.process)
    journal.open(HEAL_ROLE)
    result = heal(journal, HEAL_ROLE, timeout_s=max(0.0, deadline - clock.now()), open_cluster=open_cluster)
    return HealedRun(run=leftover.run, state=State.DEAD, undone=result.undone, failed=result.failed + result.incomplete)


def entry_ids(leftover: Leftover) -> dict[str, str]:
    """Return the run's pending rollbacks, by the RUN:ENTRY id that `dismiss` takes."""
    return {f"{leftover.run}:{entry.id}": entry.rollback.text for entry in due(Journal(leftover.journal).pending())}


def dismiss(paths: Sequence[Path], ids: Iterable[str], reason: str) -> list[HealedRun]:
    """Give up the rollbacks that `ids` name, each as RUN:ENTRY or RUN, and record that in their journals.

    An entry that is no longer pending is skipped, so a scheduled job may repeat its ids. A watchdog that is still
    retrying an entry stops after its current attempt.

    Raises:
        ValueError: An id is unknown, or its run is still running. Nothing was dismissed.
        JournalError: A journal can't be written.
    """
    selected = {(path, entry.id) for id_ in ids for path, entry in _entries(paths, id_)}
    runs = find(sorted({path for path, _ in selected}))
    for leftover in runs:
        if leftover.state is State.RUNNING:
            raise ValueError(
                f"--dismiss: {leftover.run} is still running and rolls back its own changes; stop it first"
            )
    outcomes = []
    for leftover in runs:
        journal = Journal(leftover.journal)
        entries = [entry for entry in journal.pending() if (leftover.journal, entry.id) in selected]
        for entry in entries:
            journal.dismiss(entry.id, reason)
        if entries:
            outcomes.append(
                HealedRun(run=leftover.run, state=leftover.state, dismissed=[entry.rollback.text for entry in entries])
            )
    return outcomes


def _entries(paths: Sequence[Path], id_: str) -> list[tuple[Path, Entry]]:
    run, colon, number = id_.partition(":")
    journals = [Journal(path) for path in paths if path.stem == run]
    entries = [
        (journal.path, entry)
        for journal in journals
        for entry in journal.entries()
        if not colon or number == str(entry.id)
    ]
    if not entries:
        raise ValueError(f"--dismiss {id_}: no such journal entry; `evenkeel cluster heal` lists them")
    return entries
