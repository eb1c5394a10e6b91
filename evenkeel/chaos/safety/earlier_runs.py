"""Finishes the rollbacks of dead runs: from their journals if this machine has them, and otherwise from the cluster."""

from __future__ import annotations

import logging
from collections.abc import Collection, Sequence
from http import HTTPStatus

from evenkeel.base import progress
from evenkeel.chaos.safety import lease, leftovers, run_namespace, takeover
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.leftovers import HealedRun, Leftover, State
from evenkeel.chaos.safety.state import StateError, journal_paths
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest, RestError

logger = logging.getLogger("evenkeel.heal")

TIMEOUT_S = 60.0


def heal_records(cluster: Cluster, local: Sequence[HealedRun], timeout_s: float) -> list[HealedRun]:
    """Heal the dead runs that have records in the cluster, and return their outcomes with the `local` ones."""
    elsewhere = {outcome.run for outcome in local if outcome.state is State.ELSEWHERE}
    skipped = {outcome.run for outcome in local} - elsewhere
    found = takeover.find(Rest.for_cluster(cluster), cluster.confined_to, everywhere=True)
    runs = {recorded.run for recorded in found} - skipped
    outcomes: list[HealedRun] = []
    for home in sorted({recorded.home for recorded in found if recorded.run in runs}):
        healed = takeover.roll_back(cluster, home, runs, timeout_s, everywhere=True)
        if home == run_namespace.NAMESPACE and any(outcome.state is State.DEAD for outcome in healed):
            takeover.remove_run_namespace(cluster)
        outcomes += healed
    finished = {outcome.run for outcome in outcomes if outcome.state is State.DEAD and not outcome.failed}
    if not cluster.confined_to or all(recorded.home == cluster.confined_to for recorded in found):
        leftovers.dismiss(journal_paths(), finished & elsewhere, "healed from its record in the cluster")
    replaced = elsewhere & {outcome.run for outcome in outcomes}
    return [outcome for outcome in local if outcome.run not in replaced] + outcomes


def finish(cluster: Cluster) -> None:
    """Roll back what dead runs have left within the reach of a new run, and warn of what only a person can undo.

    Raises:
        LeaseBusyError: Another run is in progress.
        ClusterError: A recorded rollback has failed, or the records can't be read.
    """
    has_process = _finish_journals(cluster)
    try:
        _finish_records(cluster, has_process)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:  # preflight names the missing permissions
            raise


def _finish_journals(cluster: Cluster) -> set[str]:
    """Try each dead run's rollbacks once. Return the runs that still have a process on this machine."""
    try:
        runs = leftovers.for_cluster(leftovers.find(journal_paths()), cluster)
        for leftover in runs:
            if leftover.state is State.DEAD and _is_within(leftover, cluster.confined_to):
                _report(leftovers.roll_back(leftover, 0.0, cluster=cluster))
            elif leftover.state is not State.RUNNING:
                _warn(leftover.run, leftover.changes)
    except (StateError, JournalError, OSError) as error:
        logger.warning("the journals of earlier runs can't be used: %s", error)
        return set()
    return {leftover.run for leftover in runs if leftover.state in (State.RUNNING, State.UNDOING)}


def _is_within(leftover: Leftover, confined_to: str) -> bool:
    return confined_to in ("", leftover.cluster.get("namespace"))


def _finish_records(cluster: Cluster, skipped: Collection[str]) -> None:
    rest, own_home = Rest.for_cluster(cluster), run_namespace.namespace(cluster)
    found = [recorded for recorded in takeover.find(rest, cluster.confined_to) if recorded.run not in skipped]
    for recorded in found:
        if recorded.needs_a_person:
            _warn(recorded.run, recorded.entry_ids.values())
    healable = {recorded.run: recorded.home for recorded in found if not recorded.needs_a_person}
    if own_home in healable.values():
        lease.refuse_unless_expiring(rest, own_home)
    dead = set()
    for home in sorted(set(healable.values())):
        for outcome in takeover.roll_back(cluster, home, healable, TIMEOUT_S):
            _report(outcome)
            if outcome.state is State.DEAD:
                dead.add(outcome.run)
    for recorded in takeover.find(rest, cluster.confined_to) if dead else ():
        if recorded.run in dead and not recorded.needs_a_person:
            raise ClusterError(
                f"not started: {recorded.run} was killed, and its changes could not be rolled back: "
                f"{'; '.join(recorded.entry_ids.values())}. Run `evenkeel cluster heal`"
            )


def _report(outcome: HealedRun) -> None:
    for text in outcome.undone:
        progress.record(f"undone for {outcome.run}, which was killed: {text}")
    if outcome.failed:
        _warn(outcome.run, outcome.failed)


def _warn(run: str, changes: Collection[str]) -> None:
    logger.warning("not undone since %s: %s. Run `evenkeel cluster heal`", run, "; ".join(changes))
