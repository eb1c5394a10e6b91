"""Notices what autoscalers, GitOps controllers and people change in the objects of a fault."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from enum import Enum, auto
from itertools import takewhile
from math import inf
from typing import Any

import msgspec

from evenkeel.base.timing import clock
from evenkeel.kube import field_managers
from evenkeel.kube.merging import changed_paths, value_at
from evenkeel.kube.rest import POLL_TIMEOUT_S, Rest, RestError

logger = logging.getLogger("evenkeel.observer")

Manifest = dict[str, Any]
Field = tuple[str, ...]

POLL_S = 0.5  # for each object
SPEC = ("spec",)
REPLICAS = ("spec", "replicas")
_UID = ("metadata", "uid")


class Scaling(Enum):
    """A change of replicas that leaves a service its redundancy."""

    UP = auto()
    DOWN = auto()  # of a Deployment, by an autoscaler, and to no fewer than two


class OutsideChange(msgspec.Struct, frozen=True, kw_only=True):
    """A field that somebody else has changed. Only replica counts are kept, because other values may be secret."""

    reference: str = msgspec.field(name="subject")  # "Deployment shop/web"
    field: Field
    managers: tuple[str, ...] = ()  # Kubernetes does not record who removes a field
    suspects: tuple[str, ...] = ()  # without `managers`, those of the enclosing part, such as the pod template
    replicas: tuple[int, int] | None = None
    is_operated: bool = False  # the object has a controller of its own, which may just react to the fault
    path: str = ""
    after: float = -inf  # it happened between these times
    before: float = inf

    def __str__(self) -> str:
        if self.field == _UID:
            return f"somebody deleted {self.reference}"
        who = f"field manager {', '.join(self.managers)}" if self.managers else "somebody"
        counts = f" from {self.replicas[0]} to {self.replicas[1]}" if self.replicas else ""
        who += f", probably field manager {' or '.join(self.suspects)}," if self.suspects else ""
        return f"{who} changed {'.'.join(self.field)} of {self.reference}{counts}"

    @property
    def is_autoscaling(self) -> bool:
        """Whether a HorizontalPodAutoscaler or KEDA made it."""
        return self.field == REPLICAS and not field_managers.AUTOSCALERS.isdisjoint(self.managers)

    @property
    def scaling(self) -> Scaling | None:
        old, new = self.replicas or (0, 0)
        if new > old:
            return Scaling.UP
        return Scaling.DOWN if new >= 2 and self.is_autoscaling and self.reference.startswith("Deployment ") else None


def between(old: Manifest, new: Manifest, watched: Collection[Field], *, was_writing: bool) -> list[OutsideChange]:
    """Return what others have changed within the `watched` fields, between two readings of an object.

    The author of a change comes from the object's `managedFields`. `was_writing` says that Evenkeel injected or rolled
    back a fault between the readings. A change that no field manager accounts for then counts as Evenkeel's own.
    """
    managed = field_managers.entries(new)
    earlier = {_write(entry) for entry in field_managers.entries(old)}
    new_writes = [entry for entry in managed if _write(entry) not in earlier]  # the writes between the two readings
    own_managers = {field_managers.EVENKEEL, *([field_managers.PYTHON_CLIENT] if was_writing else [])}
    # A list counts as one field, so each changed path is cut off at its first step into a list.
    differing = [
        tuple(map(str, takewhile(lambda step: isinstance(step, str), path)))
        for field in watched
        for path in changed_paths(value_at(old, field), value_at(new, field), field)
    ]
    # A GitOps controller may revert Evenkeel's change before the next reading. The field then looks unchanged, and only
    # a new entry in `managedFields` reveals that write.
    reverted = [
        field for field in watched if was_writing and field != SPEC and field_managers.owners(new_writes, field)
    ]
    changes = []
    for field in dict.fromkeys([*differing, *reverted]):
        values = value_at(old, field), value_at(new, field)
        owners = field_managers.owners(managed, field)
        managers = field_managers.owners(new_writes, field) & owners
        # The times in `managedFields` have whole seconds, so a second write may not show in them. The field's owners
        # then count as its authors, unless the field is a list or was removed.
        if not managers and not isinstance(values[1], list | None):
            managers = owners
        # Scaling to zero through /scale records no field manager, so it counts as somebody else's even while Evenkeel
        # was writing.
        is_scaled_to_zero = field == REPLICAS and values[1] == 0 and bool(managed)
        has_other_manager = bool(managers - own_managers)
        has_unknown_author = not managers and field in differing and (is_scaled_to_zero or not was_writing)
        if has_other_manager or has_unknown_author:
            is_scaled = field == REPLICAS and field in differing and None not in values
            named = (managers or {entry.get("manager", "") for entry in new_writes}) - own_managers
            is_reverted = not named and field in watched and values[1] is None
            suspects = field_managers.owners(managed, field[:2]) - own_managers if is_reverted else ()
            changes.append(
                OutsideChange(
                    reference=_reference(new),
                    field=field,
                    managers=tuple(sorted(named)),
                    suspects=tuple(sorted(suspects)),
                    replicas=values if is_scaled else None,
                    is_operated=any(owner.get("controller") for owner in new["metadata"].get("ownerReferences", ())),
                )
            )
    return changes


def _write(entry: field_managers.Entry) -> tuple[Any, ...]:
    return tuple(map(entry.get, ("manager", "operation", "subresource", "time")))


def _reference(manifest: Manifest) -> str:
    metadata = manifest["metadata"]
    return f"{manifest.get('kind', '')} {'/'.join(filter(None, map(metadata.get, ('namespace', 'name'))))}"


class OwnWrites:
    """Remembers when the blocks on one cluster have last injected or rolled back a fault."""

    def __init__(self) -> None:
        self.until = -inf

    @contextmanager
    def writing(self) -> Iterator[None]:
        self.until = inf
        try:
            yield
        finally:
            self.until = clock.now()


class ChangeWatcher:
    """Reads objects in a thread until `stop`, and passes each change by others to `record`."""

    def __init__(self, rest: Rest, own_writes: OwnWrites, record: Callable[[OutsideChange], None]) -> None:
        self._rest = rest
        self._own_writes = own_writes
        self._record = record
        self._watched: dict[str, list[Field]] = {}
        self._latest: dict[str, tuple[float, Manifest]] = {}
        self._lock = threading.RLock()
        self._stopped = threading.Event()

    def watch(self, fields: Mapping[str, Collection[Field]]) -> None:
        """Watch these fields too, by the API path of their object."""
        with self._lock:
            if fields and not self._watched:
                threading.Thread(target=self._keep_reading, name="outside-changes", daemon=True).start()
            for path, added in fields.items():
                self._watched.setdefault(path, []).extend(added)
            self.read()

    def read(self) -> None:
        """Read the objects now. A change that a failed request misses is found by the next reading."""
        with self._lock:
            for path in self._watched:
                try:
                    self._read(path)
                except RestError as error:
                    logger.debug("%s was not read: %s", path, error)
                    if not error.status:
                        return  # the others would time out too

    def stop(self) -> None:
        """Read the objects for the last time, and stop watching them."""
        self._stopped.set()
        with self._lock:
            self.read()
            self._watched.clear()

    def _keep_reading(self) -> None:
        while not clock.wait(self._stopped, POLL_S * max(1, len(self._watched))):
            self.read()

    def _read(self, path: str) -> None:
        began = clock.now()
        new = self._rest.find(path, Manifest, timeout_s=POLL_TIMEOUT_S)
        previously_read, old = self._latest.pop(path, (began, {}))
        if new:
            self._latest[path] = began, new
        changes = []
        # A different or missing UID means that the object was deleted. That counts only if its whole spec is watched.
        if old and SPEC in self._watched[path] and value_at(new, _UID) != value_at(old, _UID):
            changes = [OutsideChange(reference=_reference(old), field=_UID)]
        elif old and new:
            changes = between(old, new, self._watched[path], was_writing=self._own_writes.until >= previously_read)
        for change in changes:
            self._record(msgspec.structs.replace(change, path=path, after=previously_read, before=clock.now()))
