"""Check that every acknowledged write still exists after a fault, none twice, and in order.

The check needs writes that were acknowledged before the fault, and others after it was over.
"""

from __future__ import annotations

import time
from bisect import bisect
from collections import Counter
from collections.abc import Sequence
from itertools import accumulate

import msgspec

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.prober.outage import Interval
from evenkeel.chaos.clients.prober.sample import Sample
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety import lease
from evenkeel.chaos.safety.run_namespace import CONFIG_MAPS_PATH, NAMESPACE, RUN_LABEL
from evenkeel.kube.objects.base import ObjectList
from evenkeel.kube.rest import Rest, RestError

CHECK_NAME = "acknowledged-writes"
PAGE_SIZE = 500
MAX_PAGES = 200  # a hundred thousand writes: nearly three hours of them
READ_TIMEOUT_S = 60.0


class StoredWrite(msgspec.Struct, frozen=True):
    """A write that exists in the cluster: its key (the probe's sequence number) and its resourceVersion."""

    key: int
    version: int


class _Metadata(msgspec.Struct, rename="camel"):
    resource_version: str = "0"
    labels: dict[str, str] = {}


class _ConfigMap(msgspec.Struct):
    metadata: _Metadata
    data: dict[str, str] = {}


def read_writes(rest: Rest, run: str) -> list[StoredWrite]:
    """Return all writes of a run, from a quorum read.

    Raises:
        RestError: A request failed, or the list did not end within `READ_TIMEOUT_S` or `MAX_PAGES`.
    """
    written: list[StoredWrite] = []
    query: dict[str, str | int] = {"labelSelector": f"{RUN_LABEL}={run}", "limit": PAGE_SIZE}
    deadline = time.monotonic() + READ_TIMEOUT_S
    for _ in range(MAX_PAGES):
        page = rest.get(CONFIG_MAPS_PATH, ObjectList[_ConfigMap], query, timeout_s=15.0)
        own_items = [
            config_map for config_map in page.items if config_map.metadata.labels.get(RUN_LABEL) == run
        ]  # do not trust the selector
        written += [
            StoredWrite(int(config_map.data["key"]), int(config_map.metadata.resource_version))
            for config_map in own_items
        ]
        if not page.metadata.continue_:
            return list(dict.fromkeys(written))  # a repeated page is not a duplicate write
        if time.monotonic() > deadline:
            raise RestError(
                f"can't read back the test writes: GET {CONFIG_MAPS_PATH}: "
                f"the list did not end within {READ_TIMEOUT_S:.0f} s"
            )
        query["continue"] = page.metadata.continue_
    raise RestError(
        f"can't read back the test writes: GET {CONFIG_MAPS_PATH}: "
        f"the list did not end after {MAX_PAGES} pages of {PAGE_SIZE}"
    )


def evaluate(
    samples: Sequence[Sample],
    written: Sequence[StoredWrite],
    *,
    injected: float,
    healed: float,
    forgotten: Interval | None = None,
) -> Check:
    """Check the acknowledged `samples` against the `written` objects.

    A write that was acknowledged before another began must have the lower version. `injected` is the start of the first
    fault and `healed` the end of the last, on the samples' clock. Writes acknowledged within `forgotten` may be
    missing, and are only counted: a restore returns etcd to its snapshot.
    """
    version = {write.key: write.version for write in written}
    acknowledged = [s for s in samples if s.ok]
    present = [s for s in acknowledged if s.seq in version]
    during = {s.seq for s in acknowledged if forgotten is not None and forgotten.start <= s.finished <= forgotten.end}
    missing = {s.seq for s in acknowledged if s.seq not in version}
    violations = {
        "acknowledged but lost": sorted(missing - during),
        "made twice": [key for key, count in Counter(write.key for write in written).items() if count > 1],
        "with a lower version than an earlier write": _out_of_order(present, version),
    }
    if any(violations.values()):
        details = [
            f"{len(keys)} {violation} (keys {join_truncated(list(map(str, keys)), 5)})"
            for violation, keys in violations.items()
            if keys
        ]
        return checked(CHECK_NAME, False, f"of {len(acknowledged)} acknowledged writes: {'; '.join(details)}")
    if reason := _why_inconclusive(acknowledged, injected, healed):
        return checked(CHECK_NAME, None, reason)
    if forgotten is None:
        unacknowledged = len(version) - len(acknowledged)
        message = (
            f"all {len(acknowledged)} acknowledged writes to the Kubernetes API are there, none twice, in order; "
            f"{unacknowledged} more were made, but their acknowledgement did not reach the client"
        )
    else:
        message = (
            f"all {len(acknowledged) - len(during)} writes acknowledged before the snapshot or after the restore are "
            f"there, none twice, in order; of {len(during)} acknowledged between the snapshot and the loss, "
            f"{len(missing)} are gone"
        )
    return checked(CHECK_NAME, True, message)


def _why_inconclusive(acknowledged: Sequence[Sample], injected: float, healed: float) -> str:
    """Return why these writes prove nothing about the fault, or an empty string if they do."""
    if not any(s.finished <= injected for s in acknowledged):
        return "no write was acknowledged before the fault, so none could be lost"
    if any(s.started >= healed for s in acknowledged):
        return ""
    last = max(s.finished for s in acknowledged)
    return (
        f"no write was acknowledged after the fault was over (the last one {last - injected:+.1f} s after the "
        "injection), so it is not known whether the API accepts writes again"
    )


def _out_of_order(acknowledged: Sequence[Sample], version: dict[int, int]) -> list[int]:
    """Return the keys whose version is lower than that of a write acknowledged before they were sent."""
    by_end = sorted(acknowledged, key=lambda s: s.finished)
    highest = [0, *accumulate((version[s.seq] for s in by_end), max)]
    ends = [s.finished for s in by_end]
    return [s.seq for s in acknowledged if version[s.seq] < highest[bisect(ends, s.started)]]


def check(
    rest: Rest,
    run: str,
    samples: Sequence[Sample],
    *,
    injected: float,
    healed: float,
    forgotten: Interval | None = None,
) -> Check:
    """Read the run's writes back and evaluate them.

    The check is unknown if they can't be read, or if the run's Lease has disappeared together with all of them.
    """
    try:
        written = read_writes(rest, run)
        acknowledged = {s.seq for s in samples if s.ok}
        if acknowledged - {write.key for write in written}:  # the list may have been incomplete
            written = list(dict.fromkeys([*written, *read_writes(rest, run)]))
        if acknowledged and not written and not lease.is_held_by(rest, run):
            message = "all acknowledged writes and this run's Lease are gone: somebody deleted namespace"
            return checked(CHECK_NAME, None, f"{message} {NAMESPACE}, or a different cluster now responds")
    except (RestError, KeyError, ValueError) as error:
        return checked(CHECK_NAME, None, f"the writes could not be read back: {error}")
    return evaluate(samples, written, injected=injected, healed=healed, forgotten=forgotten)
