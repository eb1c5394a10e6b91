"""The watchdog of this process and its Lease: one for all experiments of a run on a cluster, from the first change to
the last, so that no other run gets in between two of them.

Its journal begins with the namespace and the Lease that the experiments share, so that they are removed even if the run
dies between two experiments.
"""

from __future__ import annotations

import atexit
import logging
import secrets
import socket
import time

from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.connection.credentials import CredentialsError
from evenkeel.kube.rest import Rest
from evenkeel.safety import ground, lease, leftovers
from evenkeel.safety.guard import Guard, GuardError
from evenkeel.safety.heal import Healed, heal
from evenkeel.safety.journal import RUNNER, Journal
from evenkeel.safety.lease import RunLease
from evenkeel.safety.state import StateError, journal_path, journal_paths
from evenkeel.safety.undo import rollback

logger = logging.getLogger("evenkeel.watch")

PATIENCE_S = 30.0
DISMISSED_WITHIN_S = 10.0


class Watch:
    """A journal, who watches over it, and the run's Lease."""

    def __init__(self, cluster: Cluster) -> None:
        """Raises `GuardError`, `JournalError` or `StateError`: then nothing may be changed."""
        run = f"run-{time.strftime('%Y%m%dT%H%M%S', time.gmtime())}-{secrets.token_hex(3)}"
        holder = f"{run} on {socket.gethostname()}"
        _warn_of_leftovers(cluster)
        rest = Rest.of(cluster)
        try:
            rest.client.check_unattended()
        except CredentialsError as error:
            advice = "use credentials that need no prompt"
            raise GuardError(f"the watchdog has no terminal and could not roll back: {error}; {advice}") from error
        self.lease = RunLease(rest, holder, ground.namespace(cluster))
        self._cluster = cluster
        self.journal = Journal(journal_path(run))
        self.journal.open(RUNNER, cluster.reference())
        self.guard = Guard(self.journal)
        self.guard.start()
        shared = [rollback(lease.release, "give the Lease back", cluster, {"holder": holder})]
        if not cluster.confined_to:
            shared.insert(0, rollback(lease.leave_ground, "remove the namespace of the run", cluster))
        try:
            self._shared = frozenset([self.journal.record("", undo) for undo in shared])  # by all experiments
        except Exception:
            self.guard.stop(wait_s=DISMISSED_WITHIN_S)
            raise

    def claim(self, rest: Rest) -> None:
        """Make this run the only one in the cluster, before each experiment: a fault may have taken its Lease away.
        Raises `LeaseBusyError`, `RestError`."""
        if not self._cluster.confined_to:
            lease.wait_until_left(rest)
            ground.make(rest)
        self.lease.take()
        lease.refuse_if_overlapping(rest, ground.namespace(self._cluster))

    def tidy(self, patience_s: float = PATIENCE_S) -> Healed:
        """Undo everything that an experiment changed; what the experiments share stays."""
        done = heal(self.journal, RUNNER, patience_s=patience_s, keep=self._shared)
        if self.lease.taken:
            self.lease.renew()  # audits come next, and a Lease that nobody could renew for a while is a finding
        return done

    def end(self) -> None:
        """Undo everything and dismiss the watchdog. What can't be undone yet it goes on trying."""
        self.lease.stop_renewing()
        left = heal(self.journal, RUNNER, patience_s=PATIENCE_S)
        for text in left.failed:
            logger.warning("not undone: %s; the watchdog keeps trying", text)
        self.guard.stop(wait_s=DISMISSED_WITHIN_S)


def _warn_of_leftovers(cluster: Cluster) -> None:
    """The preflight can't see every earlier fault: a stopped instance may have no Node."""
    try:
        runs = leftovers.of(leftovers.find(journal_paths()), cluster)
    except (StateError, OSError) as error:
        logger.warning("the journals of earlier runs can't be read: %s", error)
        return
    for one in runs:
        if one.state is not leftovers.State.RUNNING:
            logger.warning("not undone since %s: %s. Run `evenkeel chaos heal`", one.run, "; ".join(one.changes))


_watches: dict[tuple[str, ...], Watch] = {}


def over(cluster: Cluster) -> Watch:
    """The cluster's running watchdog, or a new one. Raises `GuardError`, `JournalError` or `StateError`: then nothing
    may be changed."""
    key = _key(cluster)
    watch = _watches.get(key) or Watch(cluster)
    if not watch.guard.alive:  # its watchdog was killed: another one takes its place over the same journal
        watch.guard = Guard(watch.journal)
        watch.guard.start()
    _watches[key] = watch
    return watch


def end(cluster: Cluster) -> None:
    """Undo everything and stop the watchdog, after the last experiment on a cluster."""
    watch = _watches.pop(_key(cluster), None)
    if watch is not None:
        watch.end()


@atexit.register
def _dismiss() -> None:
    """Stop the watchdogs of clusters for which `end` was not called; they undo what is left."""
    for watch in _watches.values():
        watch.guard.stop(wait_s=DISMISSED_WITHIN_S)
    _watches.clear()


def _key(cluster: Cluster) -> tuple[str, ...]:
    reference = cluster.reference()  # it also has what is learned of the nodes later
    return (
        reference["provider"],
        reference["kubeconfig"],
        reference["context"],
        reference["identity"],
        cluster.confined_to,
    )
