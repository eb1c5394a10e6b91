"""The journal, watchdog and Lease that all experiments of a run share on one cluster.

They last from the first change to the last, so that no other run can start between two experiments. The first journal
entries remove the namespace and the Lease, even if the run dies between two experiments.

While the run holds the Lease, its pending rollbacks are copied to the cluster before each change, and the safety lever
is watched.
"""

from __future__ import annotations

import atexit
import logging
import secrets
import socket
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress

from evenkeel.base.timing import clock
from evenkeel.chaos.safety import earlier_runs, interrupt, lease, lever, records, run_namespace, workers
from evenkeel.chaos.safety.guard import Guard, GuardError
from evenkeel.chaos.safety.heal import HealResult, heal
from evenkeel.chaos.safety.journal import ENDING_ROLE, RUNNER_ROLE, Journal, JournalError
from evenkeel.chaos.safety.lease import RunLease
from evenkeel.chaos.safety.mirror import Mirror
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.chaos.safety.state import journal_path
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.connection.credentials import CredentialsError
from evenkeel.kube.rest import Rest, RestError

logger = logging.getLogger("evenkeel.watch")

ROLLBACK_TIMEOUT_S = 30.0
WATCHDOG_STOP_TIMEOUT_S = 10.0
LEVER_POLL_S = 2.0
SIGNAL_POLL_S = 0.2

stops_seen: list[lever.Stop] = []
"""The safety levers that have stopped a run of this process."""


class SafetySession:
    def __init__(self, cluster: Cluster) -> None:
        """Open the journal and start the watchdog. After an error, nothing in the cluster may be changed.

        Raises:
            GuardError: The watchdog did not start, or can't use the credentials.
            JournalError: The journal can't be written.
            StateError: The state directory is not private to this user.
        """
        run = f"run-{time.strftime('%Y%m%dT%H%M%S', time.gmtime())}-{secrets.token_hex(3)}"
        holder = f"{run} on {socket.gethostname()}"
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
        self._mirror = Mirror(rest, self.journal, self.lease)
        self._stop: lever.Stop | None = None
        self._ended = threading.Event()
        self._lock = threading.RLock()
        self.start_watchdog()
        shared = [
            rollback(records.delete, "remove the record of the run's rollbacks", cluster, {"run": run}),
            rollback(lease.release, "give the Lease back", cluster, {"holder": holder}),
        ]
        if not cluster.confined_to:
            shared.insert(0, rollback(lease.delete_run_namespace, "remove the namespace of the run", cluster))
        try:
            self._shared = {self.journal.record("", cleanup) for cleanup in shared}
        except Exception:
            self.guard.stop(wait_s=WATCHDOG_STOP_TIMEOUT_S)
            raise
        threading.Thread(target=self._note_ending, args=[len(interrupt.requests_to_end)], daemon=True).start()

    def start_watchdog(self) -> None:
        """Start a watchdog on the journal. Raises `GuardError`."""
        self.guard = Guard(self.journal, self._before_change)
        self.guard.start()

    def keep_watchdog(self) -> None:
        """Start another watchdog if the first was killed. Raises `GuardError`."""
        with self._lock:
            if not self.guard.alive:
                self.start_watchdog()

    def acquire_lease(self, rest: Rest) -> None:
        """Acquire or renew the run's Lease. Call this before each experiment, because a fault may have deleted it.

        Raises:
            LeaseBusyError: Another run is in progress.
            ClusterError: `prepare_start` has refused the run, or an API request failed.
            GuardError: The run's rollbacks can't be recorded in the cluster.
        """
        prepare_start(self._cluster)
        with self._lock:
            is_first = not self.lease.taken
            if not self._cluster.confined_to:
                lease.wait_for_cleanup(rest)
                run_namespace.create(rest)
            self.lease.take()
        if is_first:
            threading.Thread(target=self._watch_lever, args=[rest], name="safety-lever", daemon=True).start()
        lease.refuse_if_overlapping(rest, run_namespace.namespace(self._cluster), holders())
        self._before_change(anew=True)

    def _before_change(self, *, anew: bool = False) -> None:
        clock.check_interruptions()
        if self._stop is not None:  # even if it has been lifted since
            raise GuardError(str(self._stop))
        self._mirror.add(anew=anew)

    def _watch_lever(self, rest: Rest) -> None:
        """Interrupt the run once the lever is pulled. API errors are ignored, because a fault may cause them."""
        while not clock.wait(self._ended, LEVER_POLL_S):
            with suppress(RestError):
                pulled = lever.stops(rest, self._cluster.confined_to, cached=True, timeout_s=LEVER_POLL_S)
                if pulled and not self._ended.is_set():
                    self._stop = pulled[0]
                    stops_seen.append(self._stop)
                    logger.warning("stopping: %s", self._stop)
                    interrupt.request_end(f"the safety lever: {self._stop}")
                    return

    def _note_ending(self, earlier_requests: int) -> None:
        """Note in the journal when this process is asked to end, so that `evenkeel cluster heal` waits for it."""
        while len(interrupt.requests_to_end) == earlier_requests:
            if clock.wait(self._ended, SIGNAL_POLL_S) and len(interrupt.requests_to_end) == earlier_requests:
                return
        with suppress(JournalError):
            self.journal.open(ENDING_ROLE)

    @contextmanager
    def holding(self, rollbacks: Iterable[Rollback]) -> Iterator[None]:
        """Record `rollbacks` in the journal, and run them when the `with` statement ends.

        This is for objects that outlast an experiment, such as probe pods: `clean_up` skips these rollbacks within the
        statement. A rollback that fails is left to the next clean-up. Raises `JournalError` if the journal can't be
        written, and `GuardError` if the record in the cluster can't.
        """
        held = frozenset(self.journal.record("", cleanup) for cleanup in rollbacks)
        self._shared |= held
        try:
            self._before_change()
            yield
        finally:
            self._shared -= held
            heal(self.journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S, only=held)
            self._mirror.prune()

    def clean_up(self, timeout_s: float = ROLLBACK_TIMEOUT_S, keep: frozenset[int] = frozenset()) -> HealResult:
        """Roll back the changes of one experiment. The shared namespace and Lease stay, and the entries in `keep`."""
        result = heal(self.journal, RUNNER_ROLE, timeout_s=timeout_s, keep=self._shared | keep)
        if self.lease.taken:
            # The fault may have blocked renewals. Renew now, or the audits that run next would report a stale Lease.
            self.lease.renew()
            self._mirror.prune()
        return result

    def end(self) -> None:
        """Roll back all changes and stop the watchdog, which first keeps retrying any rollback that failed."""
        self._ended.set()
        self.lease.stop_renewing()
        result = heal(self.journal, RUNNER_ROLE, timeout_s=ROLLBACK_TIMEOUT_S)
        for text in result.failed:
            logger.warning("not undone: %s; the watchdog keeps trying", text)
        self.guard.stop(wait_s=WATCHDOG_STOP_TIMEOUT_S)


_sessions: dict[tuple[str, ...], SafetySession] = {}
_healed: set[tuple[str, ...]] = set()  # the clusters in which this run has dealt with earlier ones


def prepare_start(cluster: Cluster) -> None:
    """Check the safety lever, and once for each run, finish the rollbacks of dead runs.

    This changes the cluster, so call it only with the user's permission.

    Raises:
        StoppedError: The lever is pulled.
        LeaseBusyError: Another run is in progress.
        ClusterError: A dead run's change could not be rolled back, or an API request failed.
    """
    lever.refuse_if_pulled(Rest.for_cluster(cluster), cluster.confined_to)
    if cluster_key(cluster) not in _healed and not holds_lease(cluster):
        earlier_runs.finish(cluster)
        _healed.add(cluster_key(cluster))


def left_by_worker(cluster: Cluster) -> list[str]:
    """Describe the changes of this thread's worker that are not rolled back."""
    worker, session = workers.current(), _sessions.get(cluster_key(cluster))
    pending = session.journal.pending() if session else []
    return [entry.rollback.text for entry in pending if worker and entry.id in worker.entries]


def holds_lease(cluster: Cluster) -> bool:
    session = _sessions.get(cluster_key(cluster))
    return session is not None and bool(session.lease.taken)


def holders() -> set[str]:
    """Return this run's names in Leases. A night may hold the cluster's Lease and that of a namespace."""
    return {session.lease.holder for session in _sessions.values()}


def for_cluster(cluster: Cluster) -> SafetySession:
    """Return the cluster's session with a running watchdog. This raises what `SafetySession` raises."""
    key = cluster_key(cluster)
    session = _sessions.get(key) or SafetySession(cluster)
    session.keep_watchdog()
    _sessions[key] = session
    return session


def end(cluster: Cluster) -> None:
    _healed.discard(cluster_key(cluster))
    session = _sessions.pop(cluster_key(cluster), None)
    if session is not None:
        session.end()


@atexit.register
def _stop_watchdogs() -> None:
    """Stop the watchdogs of clusters for which `end` was not called; they undo what is left."""
    for session in _sessions.values():
        session.lease.stop_renewing()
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
