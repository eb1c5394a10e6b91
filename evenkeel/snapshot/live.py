"""A snapshot of a live cluster: every kind's LIST in parallel, page by page, raw bytes decoded as they come."""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from threading import Lock
from typing import Any

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.inputs.limits import CLUSTER_MIB, CLUSTER_S, EVIDENCE_S, MIB, OBJECTS, SHORT_PAGES, LimitError, within
from evenkeel.kube import decode, raw
from evenkeel.kube.client import Client
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL
from evenkeel.kube.loose import mappings, text
from evenkeel.kube.objects.base import Kind, Object
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.snapshot import evidence as beyond
from evenkeel.snapshot import gc_pause
from evenkeel.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.timing import waiting

PARALLEL = 6
RESTARTS = 2  # of a LIST whose continuation expired (410) under us


class Taken:
    """What has been read: of one kind, or `together` of all."""

    def __init__(self, together: Taken | None = None) -> None:
        self._together = together
        self._began = time.monotonic()
        self._objects = self._bytes = 0
        self._lock = Lock()

    def add(self, objects: int = 0, size: int = 0) -> None:
        """An answer, or nothing before the first question. Raises `LimitError` when that is too much. One kind may take
        half of what all may, so that an endless one leaves room for the others.
        """
        with self._lock:
            self._objects += objects
            self._bytes += size
        what, share = ("reading the cluster", 1) if self._together is None else ("reading them", 2)
        if self._objects > OBJECTS.value // share:
            raise OBJECTS.passed(f"{what} gave more than", share)
        if self._bytes > CLUSTER_MIB.value * MIB // share:
            raise CLUSTER_MIB.passed(f"{what} gave more than", share)
        if time.monotonic() - self._began > CLUSTER_S.value / share:
            raise CLUSTER_S.passed(f"{what} took longer than", share)
        if self._together is not None:
            self._together.add(objects, size)


class Listing(msgspec.Struct):
    """What came of one kind's LIST. `unreadable` says why there is nothing."""

    objects: list[Any] = []
    unreadable: str = ""
    problems: list[Problem] = []
    taken: datetime | None = None


def read(
    client: Client,
    facts: Mapping[str, Any],
    *,
    evidence: bool = True,
    kinds: Collection[type[Object]] | None = None,
) -> Snapshot:
    """Read every kind, or only `kinds`: whoever needs another one then finds it unreadable. A kind that can't be listed
    is marked with the reason; the others are read all the same. Without `evidence` controls that want more than objects
    find none, as on manifests. If `facts` name a namespace, namespaced kinds are listed only there.
    """
    there = [kind for kind in ALL if not kind.manifests_only]
    wanted = [kind for kind in there if kinds is None or kind.model in kinds]
    groups = _groups(client) if wanted else None
    together = Taken()
    namespace = facts.get("namespace", "")
    with gc_pause.paused():
        lists = waiting.side_by_side(lambda kind: listed(client, kind, groups, together, namespace), wanted, PARALLEL)
    listings = dict.fromkeys(there, Listing(unreadable="they were not asked for"))
    listings.update(zip(wanted, lists, strict=True))
    problems = [problem for listing in listings.values() for problem in listing.problems]
    times = [listing.taken for listing in listings.values() if listing.taken is not None]
    return Snapshot(
        {kind.model: listing.objects for kind, listing in listings.items()},
        source="live",
        taken=min(times, default=datetime.now(UTC)),
        unreadable={kind.model: listing.unreadable for kind, listing in listings.items() if listing.unreadable},
        problems=problems,
        cluster=facts,
        ask=(lambda name, *arguments: _asked(client, name, *arguments)) if evidence else None,
    )


def _asked(client: Client, name: str, *arguments: object) -> Any:
    try:
        return within(
            EVIDENCE_S, lambda: beyond.ask(name, client, *arguments), f"{name} evidence was not complete after"
        )
    except LimitError as error:
        raise Unreadable(str(error)) from error
    except (msgspec.DecodeError, RecursionError) as error:
        raise Unreadable(f"what came as {name} evidence was not understood: {error}") from error


def _groups(client: Client) -> dict[str, list[str]] | None:
    """The versions of each API group that is served; None when the cluster won't say."""
    try:
        answer = raw.get(client, "/apis")
        if answer.status != 200:
            return None
        groups = mappings(msgspec.json.decode(answer.body), "groups")
        return {
            text(group, "name"): [text(each, "version") for each in mappings(group, "versions")] for group in groups
        }
    except (HTTPError, msgspec.DecodeError, RecursionError):
        return None


def listed(
    client: Client, kind: Kind, groups: dict[str, list[str]] | None, together: Taken, namespace: str = ""
) -> Listing:
    """One kind. `together` is what has been read of all kinds so far."""
    try:
        versions = kind.versions
        if kind.group and groups is not None:
            served = groups.get(kind.group, [])
            versions = tuple(v for v in versions if v in served)
        for version in versions:
            listing = _pages(client, kind, version, Taken(together), namespace)
            if listing is not None:  # a group may serve a version for some of its kinds only
                return listing
        # of an optional system that simply means that there is nothing of it
        why = "the API has no such resource" if versions else "its API group is not served"
        return Listing(unreadable="" if kind.optional else why)
    except (LimitError, raw.TooMuchError) as error:
        return Listing(unreadable=str(error))
    except HTTPError as error:
        return Listing(unreadable=f"no answer: {getattr(error, 'reason', None) or error}")
    except (msgspec.DecodeError, RecursionError) as error:
        return Listing(unreadable=f"its answer is no list of objects: {error}")


def _pages(client: Client, kind: Kind, version: str, taken: Taken, namespace: str) -> Listing | None:
    """All of a kind's objects; None where this version of the API has no such kind."""
    prefix = f"/apis/{kind.group}/{version}" if kind.group else f"/api/{version}"
    if namespace and kind.namespaced:
        prefix += f"/namespaces/{namespace}"
    accept = raw.METADATA if kind.metadata_only else raw.JSON
    decoder = msgspec.json.Decoder(raw.Page[kind.model])  # type: ignore[name-defined]
    found = Listing()
    restarts, short, token = 0, 0, ""
    taken.add()
    while True:
        query: dict[str, str | int] = {"limit": raw.PAGE}
        if token:
            query["continue"] = token
        response = raw.get(client, f"{prefix}/{kind.plural}", query, accept=accept)
        if response.status == 404:
            return None
        if response.status == 410 and restarts < RESTARTS:
            restarts, token, found = restarts + 1, "", Listing()
            continue
        if response.status == 403 and namespace and not kind.namespaced:
            return Listing(unreadable=f"{raw.refusal(response)}; this {NEEDS_CLUSTER}")
        if response.status != 200:
            return Listing(unreadable=raw.refusal(response))
        found.taken = found.taken or raw.taken(response)
        page: raw.Page[Any]
        try:
            page = decoder.decode(response.body)
            found.objects += (decode.settled(kind, each) for each in page.items or ())
        except msgspec.ValidationError:
            page = msgspec.json.decode(response.body, type=raw.Page[msgspec.Raw])
            found.objects += decode.each(kind, page.items or (), found.problems.append)
        items, token = len(page.items or ()), page.metadata.continue_
        taken.add(items, len(response.body))
        del response  # free this page before the next one is read
        if not token:
            return found
        short += items < raw.PAGE
        if short > SHORT_PAGES.value:
            raise SHORT_PAGES.passed("there are still more of them after")
