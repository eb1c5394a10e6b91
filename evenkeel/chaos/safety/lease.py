"""Allows one run per cluster at a time, across machines, by the Lease `evenkeel/evenkeel-run`.

A run acquires the Lease before its first change, renews it, and deletes it at the end. If the run dies, its watchdog
deletes it. A Lease that was not renewed for its duration is free. Clocks may differ, so a Lease that looks expired, or
renewed in the future, is first watched for longer than the renewal interval. A run that is confined to a namespace
keeps its Lease there.
"""

from __future__ import annotations

import logging
import secrets
import threading
from datetime import UTC, datetime

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import run_namespace
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.chaos.safety.run_namespace import NAMESPACE, created_by_a_run
from evenkeel.kube.admission import DRY_RUN
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.cluster import VersionedLease
from evenkeel.kube.rest import TIMEOUT_S, Rest, RestError, resource_path, retry_on_conflict

logger = logging.getLogger("evenkeel.lease")

LEASE_NAME = "evenkeel-run"
DURATION_S = 60
RENEW_INTERVAL_S = 10.0
EXPIRY_CONFIRMATION_S = 1.5 * RENEW_INTERVAL_S  # how long an expired Lease is watched, since either clock may be wrong
POLL_INTERVAL_S = 0.5
CLEANUP_HOLDER_PREFIX = "leaving-"  # marks the holder that deletes the namespace after the last experiment
_LEASES = "coordination.k8s.io/v1/leases"


class LeaseBusyError(Exception):
    """Another run is in progress. The message names it and says when to retry."""


class RunLease:
    """Holds the run's Lease from `take` until `release`, including the time between experiments."""

    def __init__(self, rest: Rest, holder: str, namespace: str = NAMESPACE) -> None:
        self._rest = rest
        self._namespace = namespace
        self._path = resource_path(_LEASES, namespace, LEASE_NAME)
        self._holder = holder
        self._acquire_time = _now()
        self._ended = threading.Event()
        self._renewal_thread: threading.Thread | None = None

    @property
    def taken(self) -> bool:
        """Whether this run has ever acquired the Lease."""
        return self._renewal_thread is not None

    def take(self) -> None:
        """Acquire the Lease, or renew it if this run holds it, and keep renewing it in the background.

        Raises:
            LeaseBusyError: Another run holds it.
            RestError: An API request failed.
        """
        try:
            self._write("POST", resource_path(_LEASES, self._namespace))
        except RestError as error:
            if error.status != 409:
                raise
            retry_on_conflict(self._take_existing)  # this run's own renewal may come between the read and the write
        if self._renewal_thread is None or not self._renewal_thread.is_alive():
            self._renewal_thread = threading.Thread(target=self._renew, name="lease-renewal", daemon=True)
            self._renewal_thread.start()

    def dry_run(self) -> None:
        """Raise `RestError` if the Lease can't be created now."""
        self._write("POST", resource_path(_LEASES, self._namespace), query=DRY_RUN)

    def _take_existing(self) -> None:
        lease = self._rest.get(self._path, VersionedLease)
        if lease.spec.holder_identity not in (None, "", self._holder):
            refuse_if_held(self._rest, lease)
        self._write("PUT", self._path, lease.metadata.resource_version)

    def stop_renewing(self) -> None:
        """Stop the background renewal. The Lease then expires after its duration, unless `release` deletes it first."""
        self._ended.set()

    def renew(self) -> bool:
        """Renew the Lease, and return False if another run now holds it.

        API errors are ignored, because a fault may cause them.
        """
        try:
            lease = self._rest.get(self._path, VersionedLease, timeout_s=2.0)
            if lease.spec.holder_identity != self._holder:
                logger.warning("%s/%s is held by %s now", self._namespace, LEASE_NAME, lease.spec.holder_identity)
                return False  # this process was paused for longer than its Lease lasts
            self._write("PUT", self._path, lease.metadata.resource_version, timeout_s=2.0)
        except RestError as error:
            logger.debug("not renewed: %s", error)
        return True

    def _renew(self) -> None:
        while not self._ended.wait(RENEW_INTERVAL_S) and self.renew():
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
            "holderIdentity": self._holder,
            "leaseDurationSeconds": DURATION_S,
            "acquireTime": self._acquire_time,
            "renewTime": _now(),
        }
        metadata = {
            "name": LEASE_NAME,
            "namespace": self._namespace,
            **({"resourceVersion": version} if version else {}),
        }
        body = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}
        self._rest.request(method, path, query, body, timeout_s=timeout_s)


def refuse_if_held(rest: Rest, lease: VersionedLease) -> None:
    """Raise `LeaseBusyError` if the Lease's holder is alive.

    If the Lease looks expired, this takes up to `EXPIRY_CONFIRMATION_S`.

    Raises:
        LeaseBusyError: The Lease is current, or was renewed while it was watched.
        RestError: The Lease can't be read.
    """
    duration = lease.spec.lease_duration_seconds or DURATION_S
    if abs(_age_s(lease)) >= duration:
        path = resource_path(_LEASES, lease.namespace or NAMESPACE, LEASE_NAME)
        for _ in attempts(EXPIRY_CONFIRMATION_S, POLL_INTERVAL_S):
            if rest.get(path, VersionedLease).spec.renew_time != lease.spec.renew_time:
                break  # the holder has renewed it, so the holder is alive
        else:
            return
    since = (lease.spec.acquire_time or lease.spec.renew_time or "an unknown time").partition(".")[0]
    raise LeaseBusyError(
        f"another run is in progress in this cluster: {lease.spec.holder_identity}, since {since.removesuffix('Z')} "
        f"UTC. Retry when it has ended; if it was killed, its lock expires after {duration} s"
    )


def refuse_if_busy(rest: Rest, namespace: str = NAMESPACE) -> None:
    """Raise `LeaseBusyError` if another run is in progress. This only reads, and raises `RestError` if that fails."""
    lease = _read_held(rest, namespace)
    if lease is not None and not _is_cleaning_up(lease):
        refuse_if_held(rest, lease)


def refuse_if_overlapping(rest: Rest, namespace: str) -> None:
    """Refuse to run a cluster-wide run and a run that is confined to a namespace at the same time.

    The two keep their Leases in different namespaces, so acquiring one Lease does not exclude the other run.
    `namespace` is where this run has its own Lease. The check is skipped if this account may not list the Leases of all
    namespaces.

    Raises:
        LeaseBusyError: A run of the other sort is in progress.
        RestError: The API failed for another reason than missing rights.
    """
    try:
        leases = rest.items(f"/apis/{_LEASES}", VersionedLease, {"fieldSelector": f"metadata.name={LEASE_NAME}"})
    except RestError as error:
        if error.status in (403, 404):
            return
        raise
    for lease in leases:
        overlaps = lease.namespace != namespace and NAMESPACE in (lease.namespace, namespace)
        if lease.name == LEASE_NAME and overlaps and lease.spec.holder_identity and not _is_cleaning_up(lease):
            refuse_if_held(rest, lease)


def wait_for_cleanup(rest: Rest) -> None:
    """Wait while a finished run is deleting its namespace and Lease. Raises `RestError` if a request fails."""
    for _ in attempts(DURATION_S, every_s=0.25):
        lease = _read_held(rest)
        if lease is None or not _is_cleaning_up(lease):
            return


def is_held_by(rest: Rest, holder: str) -> bool:
    """Return whether `holder` holds the Lease. Raises `RestError` if it can't be read."""
    lease = _read_held(rest)
    return lease is not None and lease.spec.holder_identity == holder


def _read_held(rest: Rest, namespace: str = NAMESPACE) -> VersionedLease | None:
    """Return the Lease, or None if it does not exist or has no holder."""
    lease = rest.find(resource_path(_LEASES, namespace, LEASE_NAME), VersionedLease)
    return lease if lease is not None and lease.spec.holder_identity else None


def _is_cleaning_up(lease: VersionedLease) -> bool:
    return (lease.spec.holder_identity or "").startswith(CLEANUP_HOLDER_PREFIX)


def _age_s(lease: VersionedLease) -> float:
    """Return the seconds since the last renewal, by this machine's clock."""
    renewed = datetime.fromisoformat(lease.spec.renew_time or "1970-01-01T00:00:00Z")
    return (datetime.now(UTC) - renewed).total_seconds()


def _now() -> str:
    """Return the current time in Kubernetes' MicroTime format."""
    return datetime.now(UTC).isoformat(timespec="microseconds").replace("+00:00", "Z")


@rollback_action("release-lease")
def release(cluster: Cluster, holder: str) -> None:
    """Delete the Lease if `holder` holds it."""
    rest = Rest.for_cluster(cluster)
    namespace = run_namespace.namespace(cluster)
    lease = _read_held(rest, namespace)
    if lease is not None and lease.spec.holder_identity == holder:
        rest.delete_by_uid(resource_path(_LEASES, namespace, LEASE_NAME), lease.metadata.uid)


@rollback_action("delete-run-namespace")
def delete_run_namespace(cluster: Cluster) -> None:
    """Remove the resources for node access, and then the namespace if a run created it and no other run uses it.

    The Lease is acquired first, so that no run can start in a namespace that is about to be deleted.
    """
    rest = Rest.for_cluster(cluster)
    lease = _read_held(rest)
    # Another run that holds the Lease may still need its access to the nodes.
    if lease is None or _age_s(lease) >= DURATION_S:
        cluster.disconnect_nodes()
    if not created_by_a_run(rest):
        return
    cleanup_lease = RunLease(rest, f"{CLEANUP_HOLDER_PREFIX}{secrets.token_hex(4)}")
    try:
        cleanup_lease.take()
    except LeaseBusyError:
        # Another run uses the namespace, and will delete it when it ends.
        return
    cleanup_lease.stop_renewing()
    rest.delete(f"/api/v1/namespaces/{NAMESPACE}")
