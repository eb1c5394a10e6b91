"""Reads back the ConfigMaps that the probe `api-write` has created."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.history.sample import Sample
from evenkeel.chaos.history.writes import ApiWrites
from evenkeel.chaos.safety import lease
from evenkeel.chaos.safety.run_namespace import CONFIG_MAPS_PATH, NAMESPACE, RUN_LABEL
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.rest import Rest, RestError

PAGE_SIZE = 500
MAX_PAGES = 200  # a hundred thousand writes: nearly three hours of them
READ_TIMEOUT_S = 60.0


class StoredWrite(msgspec.Struct, frozen=True):
    key: int
    version: int


class _Metadata(msgspec.Struct, rename="camel"):
    resource_version: str = "0"
    labels: dict[str, str] = {}


class _ConfigMap(msgspec.Struct):
    metadata: _Metadata
    data: dict[str, str] = {}


def _read(rest: Rest, run: str) -> list[StoredWrite]:
    """Return all writes of a run, from a quorum read. Raises `RestError`."""
    written: list[StoredWrite] = []
    query: dict[str, str | int] = {"labelSelector": f"{RUN_LABEL}={run}", "limit": PAGE_SIZE}
    deadline = clock.now() + READ_TIMEOUT_S
    for _ in range(MAX_PAGES):
        page = rest.get(CONFIG_MAPS_PATH, ObjectList[_ConfigMap], query, timeout_s=15.0)
        written += [
            StoredWrite(int(config_map.data["key"]), int(config_map.metadata.resource_version))
            for config_map in page.items
            if config_map.metadata.labels.get(RUN_LABEL) == run  # do not trust the selector
        ]
        if not page.metadata.continue_:
            return list(dict.fromkeys(written))  # a repeated page is not a duplicate write
        if clock.now() > deadline:
            raise RestError(f"GET {CONFIG_MAPS_PATH}: the list did not end within {READ_TIMEOUT_S:.0f} s")
        query["continue"] = page.metadata.continue_
    raise RestError(f"GET {CONFIG_MAPS_PATH}: the list did not end after {MAX_PAGES} pages of {PAGE_SIZE}")


def read_back(rest: Rest, run: str, samples: Sequence[Sample], *, restores: bool = False) -> ApiWrites:
    """Return the stored writes of a run whose probe has recorded `samples`, or why they can't be read.

    If an acknowledged write is missing, the list is read once more. `restores` says that the fault returned etcd to a
    snapshot, and is passed on to the check.
    """
    acknowledged = {sample.seq for sample in samples if sample.ok}
    try:
        written = _read(rest, run)
        if acknowledged - {write.key for write in written}:  # the list may have been incomplete
            written = list(dict.fromkeys([*written, *_read(rest, run)]))
        if acknowledged and not written and not lease.is_held_by(rest, run):
            message = "all acknowledged writes and this run's Lease are gone: somebody deleted namespace"
            return ApiWrites((), problem=f"{message} {NAMESPACE}, or a different cluster now responds")
    except (RestError, KeyError, ValueError) as error:
        return ApiWrites((), problem=str(error))
    return ApiWrites([write.key for write in sorted(written, key=lambda write: write.version)], restores)
