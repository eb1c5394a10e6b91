"""Reads a snapshot from a live cluster. Kinds are listed in parallel, and each page is decoded as it arrives."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping
from datetime import UTC, datetime
from functools import partial
from threading import Lock
from typing import Any

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.base.inputs.limits import (
    EVIDENCE_TIMEOUT_S,
    MAX_OBJECTS,
    MAX_PARTIAL_PAGES,
    MAX_SNAPSHOT_MIB,
    MIB,
    SNAPSHOT_TIMEOUT_S,
    LimitError,
    call_with_timeout,
)
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.timing import waiting
from evenkeel.kube import decode, raw
from evenkeel.kube.client import Client
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.objects.base import Kind, Object
from evenkeel.kube.snapshot import gc_pause
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.unstructured import mappings, text

MAX_PARALLEL_LISTS = 6
MAX_LIST_RESTARTS = 2  # after a continue token has expired (410)


class ReadLimiter:
    """Enforces the limits on objects, bytes and time, either for one kind (with a `parent`) or for all kinds."""

    def __init__(self, parent: ReadLimiter | None = None) -> None:
        self._parent = parent
        self._started = time.monotonic()
        self._objects = self._bytes = 0
        self._lock = Lock()

    def add(self, objects: int = 0, size: int = 0) -> None:
        """Count a response of `objects` objects and `size` bytes. Without arguments, only check the limits.

        One kind may use half of each limit, so that an endless list does not starve the others.

        Raises:
            LimitError: A limit is exceeded.
        """
        with self._lock:
            self._objects += objects
            self._bytes += size
        activity = "reading the cluster" if self._parent is None else "listing the objects of this kind"
        divisor = 1 if self._parent is None else 2
        if self._objects > MAX_OBJECTS.value // divisor:
            raise MAX_OBJECTS.exceeded(f"{activity} returned more than", divisor)
        if self._bytes > MAX_SNAPSHOT_MIB.value * MIB // divisor:
            raise MAX_SNAPSHOT_MIB.exceeded(f"{activity} returned more than", divisor)
        if time.monotonic() - self._started > SNAPSHOT_TIMEOUT_S.value / divisor:
            raise SNAPSHOT_TIMEOUT_S.exceeded(f"{activity} took longer than", divisor)
        if self._parent is not None:
            self._parent.add(objects, size)


class Listing(msgspec.Struct):
    """The result of listing one kind. `unreadable` holds the reason if the list failed."""

    objects: list[Any] = []
    unreadable: str = ""
    beyond_namespace: bool = False
    problems: list[Problem] = []
    taken: datetime | None = None


def read(
    client: Client,
    facts: Mapping[str, Any],
    *,
    collectors: Mapping[str, Callable[..., Any]] | None = None,
    kinds: Collection[type[Object]] | None = None,
) -> Snapshot:
    """Read a snapshot of all kinds, or only of `kinds`, in which case the others are marked unreadable.

    A kind that can't be listed is marked with the reason and does not affect the others. Without `collectors`,
    controls can't fetch facts that no API object holds, such as etcd's status. `facts` describes the cluster. If it has
    a "namespace", namespaced kinds are listed only there.
    """
    listable = [kind for kind in ALL_KINDS if not kind.manifests_only]
    wanted = [kind for kind in listable if kinds is None or kind.model in kinds]
    groups = _served_versions(client) if wanted else None
    total_limiter = ReadLimiter()
    namespace = facts.get("namespace", "")
    with gc_pause.paused():
        lists = waiting.map_in_threads(
            lambda kind: list_kind(client, kind, groups, total_limiter, namespace), wanted, MAX_PARALLEL_LISTS
        )
    listings = dict.fromkeys(listable, Listing(unreadable="they were not requested"))
    listings.update(zip(wanted, lists, strict=True))
    # A best-effort kind, such as pod metrics, counts as empty if it can't be read.
    listings |= {kind: Listing() for kind, listing in listings.items() if kind.best_effort and listing.unreadable}
    problems = [problem for listing in listings.values() for problem in listing.problems]
    times = [listing.taken for listing in listings.values() if listing.taken is not None]
    return Snapshot(
        {kind.model: listing.objects for kind, listing in listings.items()},
        source="live",
        taken=min(times, default=datetime.now(UTC)),
        unreadable={kind.model: listing.unreadable for kind, listing in listings.items() if listing.unreadable},
        beyond_namespace=frozenset(kind.model for kind, listing in listings.items() if listing.beyond_namespace),
        problems=problems,
        cluster=facts,
        evidence_source=partial(_collect_evidence, collectors, client) if collectors else None,
    )


def _collect_evidence(
    collectors: Mapping[str, Callable[..., Any]], client: Client, name: str, *arguments: object
) -> Any:
    if name not in collectors:
        raise Unreadable(f"can't collect evidence of the unknown type {name!r}: no collector is registered for it")
    try:
        return call_with_timeout(
            EVIDENCE_TIMEOUT_S,
            lambda: collectors[name](client, *arguments),
            f"collecting the {name} evidence took longer than",
        )
    except LimitError as error:
        raise Unreadable(str(error)) from error
    except (msgspec.DecodeError, RecursionError) as error:
        raise Unreadable(f"the {name} evidence could not be decoded: {error}") from error


def _served_versions(client: Client) -> dict[str, list[str]] | None:
    """Return the served versions of each API group, or None if discovery fails."""
    try:
        response = raw.get(client, "/apis")
        if response.status != 200:
            return None
        groups = mappings(msgspec.json.decode(response.body), "groups")
        return {
            text(group, "name"): [text(version, "version") for version in mappings(group, "versions")]
            for group in groups
        }
    except HTTPError, msgspec.DecodeError, RecursionError:
        return None


def list_kind(
    client: Client, kind: Kind, groups: dict[str, list[str]] | None, total_limiter: ReadLimiter, namespace: str = ""
) -> Listing:
    """List one kind in its first served version. A failure is returned in `Listing.unreadable`, not raised.

    `groups` has the served versions of each API group. If it is None, all of the kind's versions are tried.
    `total_limiter` counts what has been read of all kinds.
    """
    try:
        versions = kind.versions
        if kind.group and groups is not None:
            served = groups.get(kind.group, [])
            versions = tuple(v for v in versions if v in served)
        for version in versions:
            listing = _list_version(client, kind, version, ReadLimiter(total_limiter), namespace)
            if listing is not None:  # a group may serve a version for some of its kinds only
                return listing
        # For an optional kind, this only means that its add-on is not installed.
        reason = "the API has no such resource" if versions else "its API group is not served"
        return Listing(unreadable="" if kind.optional else reason)
    except (LimitError, raw.ResponseLimitError) as error:
        return Listing(unreadable=str(error))
    except HTTPError as error:
        return Listing(unreadable=f"no response: {getattr(error, 'reason', None) or error}")
    except (msgspec.DecodeError, RecursionError) as error:
        return Listing(unreadable=f"the response is not a list of objects: {error}")


def _list_version(client: Client, kind: Kind, version: str, limiter: ReadLimiter, namespace: str) -> Listing | None:
    """List all pages of a kind in one API version, or return None if that version does not serve it.

    If the server refuses the request, the listing has no objects and says why. Raises `LimitError` if the input exceeds
    a limit, for example if the server keeps sending partly filled pages.
    """
    prefix = f"/apis/{kind.group}/{version}" if kind.group else f"/api/{version}"
    if namespace and kind.namespaced:
        prefix += f"/namespaces/{namespace}"
    accept = raw.METADATA_ONLY_JSON if kind.metadata_only else raw.JSON
    decoder = msgspec.json.Decoder(raw.Page[kind.model])  # type: ignore[name-defined]
    listing = Listing()
    restarts = 0
    short_pages = 0
    token = ""
    limiter.add()  # raises before the first request if other kinds have used up a limit
    while True:
        query: dict[str, str | int] = {"limit": raw.PAGE_SIZE}
        if token:
            query["continue"] = token
        response = raw.get(client, f"{prefix}/{kind.plural}", query, accept=accept)
        if response.status == 404:
            return None
        if response.status == 410 and restarts < MAX_LIST_RESTARTS:  # the continue token has expired
            restarts += 1
            token = ""
            listing = Listing()
            continue
        if response.status == 403 and namespace and not kind.namespaced:
            return Listing(unreadable=f"{raw.error_message(response)}; this {NEEDS_CLUSTER}", beyond_namespace=True)
        if response.status != 200:
            return Listing(unreadable=raw.error_message(response))
        listing.taken = listing.taken or raw.server_time(response)
        page: raw.Page[Any]
        try:
            page = decoder.decode(response.body)
            listing.objects += (decode.normalize(kind, obj) for obj in page.items or ())
        except msgspec.ValidationError:  # decode the objects one by one, so that only the malformed ones are lost
            page = msgspec.json.decode(response.body, type=raw.Page[msgspec.Raw])
            listing.objects += decode.decode_each(kind, page.items or (), listing.problems.append)
        item_count = len(page.items or ())
        token = page.metadata.continue_
        limiter.add(item_count, len(response.body))
        del response  # free this page before the next one is read
        if not token:
            return listing
        short_pages += item_count < raw.PAGE_SIZE
        if short_pages > MAX_PARTIAL_PAGES.value:
            raise MAX_PARTIAL_PAGES.exceeded("listing was stopped: the API server sent more than")
