"""The holders of a leader election's Lease over time, including changes between two reads."""

from __future__ import annotations

import msgspec

from evenkeel.base.timing import clock
from evenkeel.kube.objects.cluster import VersionedLease
from evenkeel.kube.rest import POLL_TIMEOUT_S, WATCH_CACHE_QUERY, Rest, RestError

LEASES_PATH = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
MAX_HISTORY_RETRIES = 5  # consecutive polls that may fail because a Lease's history can't be read


class Leadership(msgspec.Struct, frozen=True):
    """The leader of etcd and the Raft term, as one member reports them."""

    leader: str
    """The leader's member name, which is its node's name in kubeadm clusters. "none" if there is none."""
    term: int


class Election(msgspec.Struct, frozen=True, kw_only=True):
    """The state of a leader election Lease, at a poll or at some moment since the previous poll."""

    at: float  # when it was polled
    name: str
    holder: str
    transitions: int
    duration_s: int
    acquired: str
    renewed: str
    version: int = 0
    intermediate: bool = False  # no poll saw this version; it was fetched from the Lease's history
    complete: bool = True  # whether all versions since the previous poll are known


class _Event(msgspec.Struct):
    type: str
    object: VersionedLease


def missed_transitions(old: Election, new: Election) -> int:
    """Return how many changes of holder `leaseTransitions` counted in addition to the one visible in two polls."""
    shown = bool(new.holder) and new.holder != old.holder
    return new.transitions - old.transitions - shown


class _HistoryExpiredError(RestError):
    """The API server no longer has the earlier versions of a Lease."""


class ElectionPoller:
    """Polls the leader election Leases in kube-system.

    A released Lease has no holder for only a fraction of a second. Two polls miss that, and the change then looks like
    a premature takeover. So when the holder has changed, or `leaseTransitions` grew by more than the polls show, the
    intermediate versions are fetched with a watch request, or else from etcd's earlier revisions.
    """

    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._last: dict[str, Election] = {}
        self._history_failures = 0

    def poll(self) -> list[Election]:
        """Return the states of all Leases since the last successful poll, oldest first for each Lease.

        Raises:
            RestError: The request failed, or the response is older than the previous one. An API server that is cut off
                responds from its cache.
        """
        elections = []
        latest = dict(self._last)
        for lease in self._rest.items(LEASES_PATH, VersionedLease, WATCH_CACHE_QUERY, timeout_s=POLL_TIMEOUT_S):
            if not lease.name.startswith("apiserver-"):
                current = _election(lease)
                elections += self._since_last(current, latest.get(lease.name))
                latest[lease.name] = current
        self._last = latest  # set last, so that the poll after a failed one covers the whole interval
        return elections

    def _since_last(self, current: Election, last: Election | None) -> list[Election]:
        """Return the states of a Lease after `last`, ending with `current`. Raises `RestError`."""
        if last is None:
            return [current]
        if current.version < last.version:
            raise RestError(
                f"GET {LEASES_PATH}: Lease {current.name} has an older resourceVersion than in the previous response, "
                "so this response is stale"
            )
        taken_over = bool(last.holder and current.holder) and last.holder != current.holder
        if not taken_over and missed_transitions(last, current) <= 0:
            return [current]
        try:
            elections = [*self._read_history(last, current), current]
        except RestError as error:
            self._history_failures += 1
            transient = error.status in (0, 429) or error.status >= 500
            if (
                transient
                and not isinstance(error, _HistoryExpiredError)
                and self._history_failures <= MAX_HISTORY_RETRIES
            ):
                raise
            elections = [msgspec.structs.replace(current, complete=False)]
        self._history_failures = 0
        return elections

    def _read_history(self, last: Election, current: Election) -> list[Election]:
        """Return the versions of a Lease between two polls. Raises `_HistoryExpiredError` or another `RestError`."""
        query: dict[str, str | int] = {
            "watch": "1",
            "fieldSelector": f"metadata.name={current.name}",
            "resourceVersion": str(last.version),
            "timeoutSeconds": 1,
        }
        history: list[Election] = []
        for event in self._rest.watch(LEASES_PATH, _Event, query, timeout_s=POLL_TIMEOUT_S):
            if event.type == "ERROR":
                break
            election = msgspec.structs.replace(_election(event.object), at=current.at, intermediate=True)
            if election.version >= current.version:
                return history
            history.append(election)
        return self._read_stored_history(last, current)

    def _read_stored_history(self, last: Election, current: Election) -> list[Election]:
        """Return the versions between two polls from etcd. Unlike a watch, this works after an API server restart.

        Source: Kubernetes documentation, "API Concepts", on `resourceVersionMatch=Exact`.
        """
        query = {"fieldSelector": f"metadata.name={current.name}", "resourceVersionMatch": "Exact"}
        history: list[Election] = []
        version = current.version
        # Walk backwards. A list at the resourceVersion just before a version returns the Lease's previous version.
        while True:
            just_before = query | {"resourceVersion": str(version - 1)}
            leases = self._rest.items(LEASES_PATH, VersionedLease, just_before, timeout_s=POLL_TIMEOUT_S)
            earlier = _election(leases[0]) if leases else None
            if earlier is None or not last.version <= earlier.version < version:
                raise _HistoryExpiredError(f"GET {LEASES_PATH}: Lease {current.name} has no version before {version}")
            if (version := earlier.version) == last.version:
                return history[::-1]
            history.append(msgspec.structs.replace(earlier, at=current.at, intermediate=True))


def _election(lease: VersionedLease) -> Election:
    return Election(
        at=clock.now(),
        name=lease.name,
        holder=lease.spec.holder_identity or "",
        transitions=lease.spec.lease_transitions or 0,
        duration_s=lease.spec.lease_duration_seconds or 0,
        acquired=lease.spec.acquire_time or "",
        renewed=lease.spec.renew_time or "",
        version=int(lease.metadata.resource_version or 0),
    )
