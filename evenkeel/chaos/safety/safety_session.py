"""The journal, watchdog and Lease that all experiments of a run share on one cluster.

They last from the first change to the last, so that no other run can start between two experiments. The first journal
entries remove the namespace and the Lease, even if the run dies between two experiments.
"""

from __future__ import annotations

import atexit
import logging
import secrets
import socket
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from evenkeel.chaos.safety import lease, leftovers, run_namespace
from evenkeel.chaos.safety.guard import Guard, GuardError
from evenkeel.chaos.safety.heal import HealResult, heal
from evenkeel.chaos.safety.journal import RUNNER_ROLE, Journal
from evenkeel.chaos.safety.lease import RunLease
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.chaos.safety.state import StateError, journal_path, journal_paths
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.connection.credentials import CredentialsError
from evenkeel.kube.rest import Rest

logger = logging.getLogger("evenkeel.watch")

ROLLBACK_TIMEOUT_S = 30.0
WATCHDOG_STOP_TIMEOUT_S = 10.0


class SafetySession:
    """A run's rollback journal, the watchdog that monitors the run, and the run's Lease."""

    def __init__(self, cluster: Cluster) -> None:
        """Open the journal and start the watchdog. After an error, nothing in the cluster may be changed.

        Raises:
            GuardError: The watchdog did not start, or can't use the credentials.
            JournalError: The journal can't be written.
            StateError: The state directory is not private to this user.
        """
        run = f"run-{time.strftime('%Y%m%dT%H%M%S', time.gmtime())}-{secrets.token_hex(3)}"
        holder = f"{run} on {socket.gethostname()}"
        _warn_of_leftovers(cluster)
        rest = Rest.for_cluster(cluster)
        try:
            rest.client.check_unattended()
        except CredentialsError as error:
            advice = "use credentials that need no prompt"
            raise GuardError(
                "the watchdog, which rolls faults back if this process dies, "
                f"has no terminal to log in with: {error}; {advice}"
            ) from error
        self.lease = RunLease(rest, holder, run_namespace.namespace(cluster))
        self._cluster = cluster
        self.journal = Journal(journal_path(run))
        self.journal.open(RUNNER_ROLE, cluster.reference())
        self.guard = Guard(self.journal)
        self.guard.start()
        # All experiments share the Lease and the namespace, so `clean_up` skips the journal entries in `_shared`.
        shared = [rollback(lease.release, "give the Lease back", cluster, {"holder": holder})]
        if not cluster.confined_to:
            shared.insert(0, rollback(lease.delete_run_namespace, "remove the namespace of the run", cluster))
        try:
            self._shared = frozenset([self.journal.record("", cleanup) for cleanup in shared])
        except Exception:
            self.guard.stop(wait_s=WATCHDOG_STOP_TIMEOUT_S)
            raise

    def acquire_lease(self, rest: Rest) -> None:
        """Acquire or renew the run's Lease. Call this before each experiment, because a fault may have deleted it.

        Raises:
            LeaseBusyError: Another run is in progress.
            RestError: An API request failed.
        """
        if not self._cluster.confined_to:
            lease.wait_for_cleanup(rest)
            run_namespace.create(rest)
        self.lease.take()
        lease.refuse_if_overlapping(rest, run_namespace.namespace(self._cluster))

    @contextmanager
    def holding(self, rollbacks: Iterable[Rollback]) -> Iterator[None]:
        """Record `rollbacks` in the journal, and run them when the `with` statement ends.

        This is for objects that outlast an experiment, such as probe pods: `clean_up` skips these rollbacks within the
        statement. A rollback that fails is left to the next clean-up. Raises `JournalError` if the journal can't be
        written.
        """
        held = frozenset(self.journal.record("", cleanup) for cleanup in rollbacks)
        self._shared |= held
        try:
            yield
        finally:
            self._shared -= held
            others = frozenset(entry.id for entry in self.journal.entries()) - held
            heal(self.journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S, keep=others)

    def clean_up(self, timeout_s: float = ROLLBACK_TIMEOUT_S, keep: frozenset[int] = frozenset()) -> HealResult:
        """Roll back the changes of one experiment. The shared namespace and Lease stay, and the entries in `keep`."""
        result = heal(self.journal, RUNNER_ROLE, timeout_s=timeout_s, keep=self._shared | keep)
        if self.lease.taken:
            # The fault may have blocked renewals. Renew now, or the audits that run next would report a stale Lease.
            self.lease.renew()
        return result

    def end(self) -> None:
        """Roll back all changes and stop the watchdog, which first keeps retrying any rollback that failed."""
        self.lease.stop_renewing()
        result = heal(self.journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S)
        for text in result.failed:
            logger.warning("not undone: %s; the watchdog keeps trying", text)
        self.guard.stop(wait_s=WATCHDOG_STOP_TIMEOUT_S)


def _warn_of_leftovers(cluster: Cluster) -> None:
    """Log the pending rollbacks of earlier runs. Preflight can miss them: a stopped instance may have no Node."""
    try:
        runs = leftovers.for_cluster(leftovers.find(journal_paths()), cluster)
    except (StateError, OSError) as error:
        logger.warning("the journals of earlier runs can't be read: %s", error)
        return
    for leftover in runs:
        if leftover.state is not leftovers.State.RUNNING:
            logger.warning(
                "not undone since %s: %s. Run `evenkeel cluster heal`", leftover.run, "; ".join(leftover.changes)
            )


_sessions: dict[tuple[str, ...], SafetySession] = {}


def holds_lease(cluster: Cluster) -> bool:
    """Return whether this process has acquired the cluster's run Lease, and has not yet ended that run."""
    session = _sessions.get(cluster_key(cluster))
    return session is not None and bool(session.lease.taken)


def for_cluster(cluster: Cluster) -> SafetySession:
    """Return the cluster's session with a running watchdog, creating it if necessary.

    Raises `GuardError`, `JournalError` or `StateError` as `SafetySession` does.
    """
    key = cluster_key(cluster)
    session = _sessions.get(key) or SafetySession(cluster)
    if not session.guard.alive:  # the watchdog was killed, so start another on the same journal
        session.guard = Guard(session.journal)
        session.guard.start()
    _sessions[key] = session
    return session


def end(cluster: Cluster) -> None:
    """Roll back all changes and stop the watchdog, after the last experiment on a cluster."""
    session = _sessions.pop(cluster_key(cluster), None)
    if session is not None:
        session.end()


@atexit.register
def _stop_watchdogs() -> None:
    """Stop the watchdogs of clusters for which `end` was not called; they undo what is left."""
    for session in _sessions.values():
        session.guard.stop(wait_s=WATCHDOG_STOP_TIMEOUT_S)
    _sessions.clear()


def cluster_key(cluster: Cluster) -> tuple[str, ...]:
    """Return a value that is the same each time that a run opens its cluster."""
    # Only some of its fields are used, because details of the nodes are added to the reference later.
    reference = cluster.reference()
    return (
        reference["provider"],
        reference["kubeconfig"],
        reference["context"],
        reference["identity"],
        cluster.confined_to,
    )
