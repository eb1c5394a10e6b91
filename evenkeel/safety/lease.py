"""One run at a time: a Lease `evenkeel/evenkeel-run` in the cluster itself, so that runs of other machines are seen.

Taken before the first change, renewed while the run lives, deleted at its end (and by the watchdog, when the run
dies). A Lease whose holder has not renewed it for its duration is free. Whether that is so is not left to two clocks: a
Lease that looks old, or renewed in the future, is watched for longer than a living holder takes to renew it.
A run that is confined to a namespace keeps its Lease there.
"""

from __future__ import annotations

import logging
import secrets
import threading
from datetime import UTC, datetime

from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.cluster import VersionedLease
from evenkeel.kube.rest import TIMEOUT_S, Rest, RestError, resource
from evenkeel.safety import ground
from evenkeel.safety.ground import NAMESPACE, made_by_a_run
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

logger = logging.getLogger("evenkeel.lease")

NAME = "evenkeel-run"
DURATION_S = 60
RENEW_S = 10.0
WATCHED_S = 1.5 * RENEW_S  # before an old Lease is taken: its holder's clock, or this one's, may be wrong
LOOK_S = 0.5
LEAVING = "leaving-"  # how the holder begins that removes the namespace after the last experiment
_LEASES = "coordination.k8s.io/v1/leases"


class LeaseBusyError(Exception):
    """Another run is in progress; the text says whose and when it is free."""


class RunLease:
    """Holds the Lease from `take` until `release`, between two experiments as well."""

    def __init__(self, rest: Rest, holder: str, namespace: str = NAMESPACE) -> None:
        self._rest = rest
        self._namespace = namespace
        self._path = resource(_LEASES, namespace, NAME)
        self._holder = holder
        self._since = _now()
        self._ended = threading.Event()
        self._renewing: threading.Thread | None = None

    @property
    def taken(self) -> bool:
        """Whether this run has ever had it."""
        return self._renewing is not None

    def take(self) -> None:
        """Take it, or renew it where this run has it. Raises `LeaseBusyError` when another run holds it, `RestError`
        when the API refuses."""
        try:
            self._write("POST", resource(_LEASES, self._namespace))
        except RestError as error:
            if error.status != 409:
                raise
            lease = self._rest.get(self._path, VersionedLease)
            if lease.spec.holder_identity not in (None, "", self._holder):
                refuse_if_held(self._rest, lease)
            self._write("PUT", self._path, lease.metadata.resource_version)
        if self._renewing is None or not self._renewing.is_alive():
            self._renewing = threading.Thread(target=self._renew, name="lease-renewal", daemon=True)
            self._renewing.start()

    def stop_renewing(self) -> None:
        """After this it is free by itself after its duration, if nobody gives it back (`release`)."""
        self._ended.set()

    def renew(self) -> bool:
        """Whether this run may go on renewing it. An API that does not answer changes nothing: it may be what is
        broken."""
        try:
            lease = self._rest.get(self._path, VersionedLease, timeout_s=2.0)
            if lease.spec.holder_identity != self._holder:
                logger.warning("%s/%s is held by %s now", self._namespace, NAME, lease.spec.holder_identity)
                return False  # this process was paused for longer than its Lease lasts
            self._write("PUT", self._path, lease.metadata.resource_version, timeout_s=2.0)
        except RestError as error:
            logger.debug("not renewed: %s", error)
        return True

    def _renew(self) -> None:
        while not self._ended.wait(RENEW_S) and self.renew():
            pass

    def _write(self, method: str, path: str, version: str = "", *, timeout_s: float = TIMEOUT_S) -> None:
        """`version`: that was read. Of two runs that both find it free, the API lets one through."""
        spec = {
            "holderIdentity": self._holder,
            "leaseDurationSeconds": DURATION_S,
            "acquireTime": self._since,
            "renewTime": _now(),
        }
        metadata = {"name": NAME, "namespace": self._namespace, **({"resourceVersion": version} if version else {})}
        body = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}
        self._rest.request(method, path, body=body, timeout_s=timeout_s)


def refuse_if_held(rest: Rest, lease: VersionedLease) -> None:
    """Raises `LeaseBusyError` when its holder lives, which takes a while to see if clocks differ; and `RestError`."""
    duration = lease.spec.lease_duration_seconds or DURATION_S
    if abs(_age_s(lease)) >= duration:
        for _ in attempts(WATCHED_S, LOOK_S):
            if (
                rest.get(resource(_LEASES, lease.namespace or NAMESPACE, NAME), VersionedLease).spec.renew_time
                != lease.spec.renew_time
            ):
                break
        else:
            return
    since = (lease.spec.acquire_time or lease.spec.renew_time or "an unknown time").partition(".")[0]
    raise LeaseBusyError(
        f"another run is at work in this cluster: {lease.spec.holder_identity}, since {since.removesuffix('Z')} UTC. "
        f"Start this one again when that has ended; if it was killed, {duration} s later"
    )


def refuse_if_busy(rest: Rest, namespace: str = NAMESPACE) -> None:
    """Raises `LeaseBusyError` when another run is at work. Changes nothing. Raises `RestError`."""
    lease = _held(rest, namespace)
    if lease is not None and not _leaving(lease):
        refuse_if_held(rest, lease)


def refuse_if_overlapping(rest: Rest, namespace: str) -> None:
    """Keep cluster-wide runs and runs in one namespace apart, if this account may list the Leases of all namespaces.

    `namespace` is where this run has its own Lease.

    Raises:
        LeaseBusyError: A run of the other sort is in progress.
        RestError: The API failed for another reason than missing rights.
    """
    try:
        leases = rest.items(f"/apis/{_LEASES}", VersionedLease, {"fieldSelector": f"metadata.name={NAME}"})
    except RestError as error:
        if error.status in (403, 404):
            return
        raise
    for lease in leases:
        overlaps = lease.namespace != namespace and NAMESPACE in (lease.namespace, namespace)
        if lease.name == NAME and overlaps and lease.spec.holder_identity and not _leaving(lease):
            refuse_if_held(rest, lease)


def wait_until_left(rest: Rest) -> None:
    """Where a run has just ended, its namespace is about to go, with the Lease. Raises `RestError`."""
    for _ in attempts(DURATION_S, every_s=0.25):
        lease = _held(rest)
        if lease is None or not _leaving(lease):
            return


def held(rest: Rest, holder: str) -> bool:
    """Whether this holder has the Lease. Raises `RestError`."""
    lease = _held(rest)
    return lease is not None and lease.spec.holder_identity == holder


def _held(rest: Rest, namespace: str = NAMESPACE) -> VersionedLease | None:
    """None when it is not there, or nobody's."""
    lease = rest.find(resource(_LEASES, namespace, NAME), VersionedLease)
    return lease if lease is not None and lease.spec.holder_identity else None


def _leaving(lease: VersionedLease) -> bool:
    return (lease.spec.holder_identity or "").startswith(LEAVING)


def _age_s(lease: VersionedLease) -> float:
    """Since it was renewed, by this machine's clock."""
    renewed = datetime.fromisoformat(lease.spec.renew_time or "1970-01-01T00:00:00Z")
    return (datetime.now(UTC) - renewed).total_seconds()


def _now() -> str:
    """As a Lease has it: Kubernetes' MicroTime."""
    return datetime.now(UTC).isoformat(timespec="microseconds").replace("+00:00", "Z")


@undoes
def release(cluster: Cluster, holder: str) -> None:
    """Give the Lease back for a run that is gone."""
    rest = Rest.of(cluster)
    namespace = ground.namespace(cluster)
    lease = _held(rest, namespace)
    if lease is not None and lease.spec.holder_identity == holder:
        rest.delete_this(resource(_LEASES, namespace, NAME), lease.metadata.uid)


@undoes
def leave_ground(cluster: Cluster) -> None:
    """Remove the namespace of a run that is over, unless another run uses it or it was not made by one; and before that
    what it needed to reach nodes. The Lease is taken first, so that no run can begin in a namespace about to vanish
    under it."""
    rest = Rest.of(cluster)
    lease = _held(rest)
    if lease is None or _age_s(lease) >= DURATION_S:
        cluster.leave()
    if not made_by_a_run(rest):
        return
    last = RunLease(rest, f"{LEAVING}{secrets.token_hex(4)}")
    try:
        last.take()
    except LeaseBusyError:
        return  # that run will do it
    last.stop_renewing()
    rest.delete(f"/api/v1/namespaces/{NAMESPACE}")
