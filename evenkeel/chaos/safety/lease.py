"""Allows one run per cluster at a time, across machines, by the Lease `evenkeel/evenkeel-run`.

A run acquires the Lease before its first change, renews it, and deletes it at the end. If the run dies, its watchdog
deletes it. A Lease that was not renewed for its duration is free. Clocks may differ, so a Lease that looks expired, or
renewed in the future, is first watched for longer than the renewal interval. A run that is confined to a namespace
keeps its Lease there. During a fault that may take the API away, the Lease lasts longer: until the node's timer has
ended the fault, or for ten minutes if the fault has no timer.
"""

from __future__ import annotations

import logging
import secrets
import threading
from collections.abc import Collection
from datetime import UTC, datetime
from typing import NamedTuple

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import lever, records, run_namespace
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.admission import DRY_RUN
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.nodes import timer
from evenkeel.kube.objects.cluster import VersionedLease
from evenkeel.kube.rest import TIMEOUT_S, Rest, RestError, resource_path, retry_on_conflict

logger = logging.getLogger("evenkeel.lease")

LEASE_NAME = "evenkeel-run"
DURATION_S = 60
DURATION_WITHOUT_API_S = 600
RENEW_INTERVAL_S = 10.0
OVERDUE_S = 30  # a run whose Lease is older no longer renews the timers on nodes
DURATION_WITH_TIMER_S = round(OVERDUE_S + timer.ROLLBACK_TIMEOUT_S + timer.NODE_RESPONSE_GRACE_S)
EXPIRY_CONFIRMATION_S = 1.5 * RENEW_INTERVAL_S  # how long an expired Lease is watched, since either clock may be wrong
POLL_INTERVAL_S = 0.5
CLEANUP_HOLDER_PREFIX = "leaving-"  # marks the holder that deletes the namespace after the last experiment
_LEASES = "coordination.k8s.io/v1/leases"

_seen_expiring: set[tuple[str | None, str | None]] = set()  # by holder and time of renewal; each is watched only once


class LeaseBusyError(Exception):
    """Another run is in progress. The message names it and says when to retry."""

    def __init__(self, message: str, holder: str) -> None:
        super().__init__(message)
        self.holder = holder


class Holder(NamedTuple):
    """The holder of a Lease that can't be taken over. It is alive, unless `expires_in_s` says how long to wait."""

    identity: str
    expires_in_s: float = 0.0


class RunLease:
    """Holds the run's Lease from `take` until `release`, including the time between experiments."""

    def __init__(self, rest: Rest, holder: str, namespace: str = NAMESPACE) -> None:
        self._rest = rest
        self.namespace = namespace
        self._path = resource_path(_LEASES, namespace, LEASE_NAME)
        self.holder = holder
        self._acquire_time = _now()
        self._duration_s = DURATION_S
        self._renewed_at = clock.now()
        self.abandoned_at = clock.now()  # after `take_over`: when the earlier holder renewed it last, at the latest
        self._ended = threading.Event()
        self._renewal_thread: threading.Thread | None = None

    @property
    def taken(self) -> bool:
        """Whether this run has ever acquired the Lease."""
        return self._renewal_thread is not None

    @property
    def outlasts_timers(self) -> bool:
        """Whether a timer that is renewed now gives this run the API back before others may take it for dead."""
        return self._duration_s != DURATION_WITH_TIMER_S or clock.now() - self._renewed_at <= OVERDUE_S

    def take(self) -> None:
        """Acquire the Lease, or renew it if this run holds it, and keep renewing it in the background.

        Raises:
            LeaseBusyError: Another run holds it.
            RestError: An API request failed.
        """
        try:
            self._write("POST", resource_path(_LEASES, self.namespace))
        except RestError as error:
            if error.status != 409:
                raise
            retry_on_conflict(self._take_existing)  # this run's own renewal may come between the read and the write
        self._keep_renewing()

    def take_over(self) -> Holder | None:
        """Watch the Lease until it has expired, and acquire it. Otherwise return who holds it.

        This lasts from `EXPIRY_CONFIRMATION_S`, whatever the clocks say, to `DURATION_WITH_TIMER_S`. A missing Lease
        is watched too, because a live holder would create it again. Raises `RestError`.
        """
        first = self._rest.find(self._path, VersionedLease)
        started = clock.now()
        while (current := self._rest.find(self._path, VersionedLease)) == first:
            watched_s = clock.now() - started
            silent_s = max(watched_s, abs(_age_s(first)) if first else 0.0)
            remaining_s = _duration_s(first) - silent_s if first else 0.0
            if watched_s >= EXPIRY_CONFIRMATION_S:
                if first and remaining_s > DURATION_WITH_TIMER_S:
                    return Holder(first.spec.holder_identity or "", remaining_s)
                if remaining_s <= 0 and self._replace(first):
                    self.abandoned_at = clock.now() - silent_s
                    self._keep_renewing()
                    return None
            clock.sleep(POLL_INTERVAL_S)
        return Holder((current and current.spec.holder_identity) or "another process")

    def _replace(self, lease: VersionedLease | None) -> bool:
        """Acquire the Lease if it is still as in `lease`, and return whether it was."""
        try:
            if lease is None:
                if self.namespace == NAMESPACE:
                    run_namespace.create(self._rest)
                self._write("POST", resource_path(_LEASES, self.namespace))
            else:
                self._write("PUT", self._path, lease.metadata.resource_version)
        except RestError as error:
            if error.status != 409:
                raise
            return False
        return True

    def set_duration(self, seconds: int) -> None:
        """Change how long the Lease, which this run holds, lasts without a renewal. Raises `RestError`."""
        if seconds == self._duration_s:
            return
        previous, self._duration_s = self._duration_s, seconds
        try:
            retry_on_conflict(self._renew_once)
        except RestError:
            self._duration_s = previous
            raise

    def release(self) -> None:
        self.stop_renewing()
        _delete_if_held(self._rest, self.namespace, self.holder)

    def _keep_renewing(self) -> None:
        if self._renewal_thread is None or not self._renewal_thread.is_alive():
            self._renewal_thread = threading.Thread(target=self._renew, name="lease-renewal", daemon=True)
            self._renewal_thread.start()

    def dry_run(self) -> None:
        self._write("POST", resource_path(_LEASES, self.namespace), query=DRY_RUN)

    def _take_existing(self) -> None:
        lease = self._rest.get(self._path, VersionedLease)
        if lease.spec.holder_identity not in (None, "", self.holder):
            refuse_if_held(self._rest, lease)
        self._write("PUT", self._path, lease.metadata.resource_version)

    def stop_renewing(self) -> None:
        """Stop the background renewal. The Lease then expires after its duration, unless `release` deletes it first."""
        self._ended.set()

    def renew(self) -> bool:
        """Return False if another run now holds the Lease. API errors are ignored, because a fault may cause them."""
        try:
            self._renew_once()
        except LeaseBusyError as error:
            logger.warning("%s", error)
            return False  # this process was paused for longer than its Lease lasts
        except RestError as error:
            logger.debug("not renewed: %s", error)
        return True

    def _renew_once(self) -> None:
        lease = self._rest.find(self._path, VersionedLease, timeout_s=2.0)
        if lease is None:
            if not self._ended.is_set():  # somebody has deleted it, and the run would count as dead
                self._write("POST", resource_path(_LEASES, self.namespace), timeout_s=2.0)
        elif lease.spec.holder_identity == self.holder:
            self._write("PUT", self._path, lease.metadata.resource_version, timeout_s=2.0)
        else:
            raise LeaseBusyError(f"{self.namespace}/{LEASE_NAME} is held by {_holder(lease)} now", _holder(lease))

    def _renew(self) -> None:
        while not clock.wait(self._ended, RENEW_INTERVAL_S) and self.renew():
            pass

    def _write(
        self,
        method: str,
        path: str,
        version: str = "",
        *,
        query: dict[str, str] | None = None,
        timeout_s: float = TIMEOUT_S,
    ) -> None:
        """Write the Lease. `version` is the resourceVersion that was read, so only one competing run succeeds."""
        spec = {
            "holderIdentity": self.holder,
            "leaseDurationSeconds": self._duration_s,
            "acquireTime": self._acquire_time,
            "renewTime": _now(),
        }
        metadata = {
            "name": LEASE_NAME,
            "namespace": self.namespace,
            **({"resourceVersion": version} if version else {}),
        }
        body = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}
        sent_at = clock.now()
        self._rest.request(method, path, query, body, timeout_s=timeout_s)
        self._renewed_at = sent_at


def refuse_if_held(rest: Rest, lease: VersionedLease) -> None:
    """Raise `LeaseBusyError` if the holder is alive. If the Lease looks expired, watch it for a renewal first."""
    duration = _duration_s(lease)
    renewal = (lease.spec.holder_identity, lease.spec.renew_time)
    if renewal in _seen_expiring:
        return
    if abs(_age_s(lease)) >= duration:
        path = resource_path(_LEASES, lease.namespace or NAMESPACE, LEASE_NAME)
        for _ in attempts(EXPIRY_CONFIRMATION_S, POLL_INTERVAL_S):
            if rest.get(path, VersionedLease).spec.renew_time != lease.spec.renew_time:
                break  # the holder has renewed it, so the holder is alive
        else:
            _seen_expiring.add(renewal)
            return
    since = (lease.spec.acquire_time or lease.spec.renew_time or "an unknown time").partition(".")[0]
    raise LeaseBusyError(
        f"another run is in progress in this cluster: {_holder(lease)}, since {since.removesuffix('Z')} "
        f"UTC. Retry when it has ended; if it was killed, its lock expires after {duration} s",
        _holder(lease),
    )


def refuse_if_busy(rest: Rest, namespace: str = NAMESPACE) -> None:
    """Raise `LeaseBusyError` if another run is in progress. This only reads, and raises `RestError` if that fails."""
    lease = _read_held(rest, namespace)
    if lease is not None and not _is_cleaning_up(lease):
        refuse_if_held(rest, lease)


def refuse_unless_expiring(rest: Rest, namespace: str) -> None:
    """Raise `LeaseBusyError` unless the Lease has missed a renewal, and expires soon. Raises `RestError`."""
    lease = _read_held(rest, namespace)
    if lease is None or _is_cleaning_up(lease):
        return
    if abs(_age_s(lease)) < max(EXPIRY_CONFIRMATION_S, _duration_s(lease) - DURATION_S):
        refuse_if_held(rest, lease)


def refuse_if_overlapping(rest: Rest, namespace: str, own_holders: Collection[str] = ()) -> None:
    """Raise `LeaseBusyError` rather than let a cluster-wide run overlap with one that is confined to a namespace.

    The two keep their Leases in different namespaces, so acquiring one does not exclude the other. `namespace` has this
    run's Lease. The check is skipped if this account may not list the Leases of all namespaces.
    """
    try:
        leases = rest.items(f"/apis/{_LEASES}", VersionedLease, {"fieldSelector": f"metadata.name={LEASE_NAME}"})
    except RestError as error:
        if error.status in (403, 404):
            return
        raise
    for lease in leases:
        overlaps = lease.namespace != namespace and NAMESPACE in (lease.namespace, namespace)
        is_anothers = lease.spec.holder_identity not in (None, "", *own_holders)
        if lease.name == LEASE_NAME and overlaps and is_anothers and not _is_cleaning_up(lease):
            refuse_if_held(rest, lease)


def wait_for_cleanup(rest: Rest) -> None:
    """Wait while a finished run is deleting its namespace and Lease. Raises `RestError` if a request fails."""
    for _ in attempts(DURATION_S, every_s=0.25):
        lease = _read_held(rest)
        if lease is None or not _is_cleaning_up(lease):
            return


def is_held_by(rest: Rest, holder: str) -> bool:
    return current_holder(rest, NAMESPACE) == holder


def current_holder(rest: Rest, namespace: str) -> str:
    lease = _read_held(rest, namespace)
    return (lease and lease.spec.holder_identity) or ""


def _read_held(rest: Rest, namespace: str = NAMESPACE) -> VersionedLease | None:
    lease = rest.find(resource_path(_LEASES, namespace, LEASE_NAME), VersionedLease)
    return lease if lease is not None and lease.spec.holder_identity else None


def _holder(lease: VersionedLease) -> str:
    return records.printable(lease.spec.holder_identity or "")


def _is_cleaning_up(lease: VersionedLease) -> bool:
    return (lease.spec.holder_identity or "").startswith(CLEANUP_HOLDER_PREFIX)


def _duration_s(lease: VersionedLease) -> int:
    return lease.spec.lease_duration_seconds or DURATION_S


def _age_s(lease: VersionedLease) -> float:
    """Return the seconds since the last renewal, by this machine's clock."""
    renewed = datetime.fromisoformat(lease.spec.renew_time or "1970-01-01T00:00:00Z")
    return clock.unix_time() - renewed.timestamp()


def _now() -> str:
    return datetime.fromtimestamp(clock.unix_time(), UTC).isoformat(timespec="microseconds").replace("+00:00", "Z")


@rollback_action("release-lease")
def release(cluster: Cluster, holder: str) -> None:
    _delete_if_held(Rest.for_cluster(cluster), run_namespace.namespace(cluster), holder)


def _delete_if_held(rest: Rest, namespace: str, holder: str) -> None:
    lease = _read_held(rest, namespace)
    if lease is not None and lease.spec.holder_identity == holder:
        rest.delete_by_uid(resource_path(_LEASES, namespace, LEASE_NAME), lease.metadata.uid)


@rollback_action("delete-run-namespace")
def delete_run_namespace(cluster: Cluster) -> None:
    """Remove the resources for node access, and then the namespace if a run created it and no other run uses it.

    The Lease is acquired first, so that no run can start in a namespace that is about to be deleted. The
    namespace also stays while it holds a rollback record or a pulled safety lever.
    """
    rest = Rest.for_cluster(cluster)
    lease = _read_held(rest)
    # Another run that holds the Lease may still need its access to the nodes.
    if lease is None or _age_s(lease) >= _duration_s(lease):
        cluster.disconnect_nodes()
    if not run_namespace.is_temporary(rest) or records.exist(rest, NAMESPACE) or lever.is_pulled_in(rest, NAMESPACE):
        return
    cleanup_lease = RunLease(rest, f"{CLEANUP_HOLDER_PREFIX}{secrets.token_hex(4)}")
    try:
        cleanup_lease.take()
    except LeaseBusyError:
        # Another run uses the namespace, and will delete it when it ends.
        return
    cleanup_lease.stop_renewing()
    rest.delete(f"/api/v1/namespaces/{NAMESPACE}")
