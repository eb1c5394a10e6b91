"""Check that every acknowledged write still exists after a fault, none twice, and in order.

The check needs writes that were acknowledged before the fault, and others after it was over.
"""

from __future__ import annotations

from bisect import bisect
from collections.abc import Sequence
from itertools import accumulate

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.outages import Interval
from evenkeel.chaos.clients.prober.sample import Sample
from evenkeel.chaos.clients.probes.api_writes import StoredWrite
from evenkeel.chaos.history.writes import DUPLICATED, LOST, anomalies, why_inconclusive
from evenkeel.chaos.result import Check, checked

CHECK_NAME = "acknowledged-writes"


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
    during = {s.seq for s in acknowledged if forgotten is not None and forgotten.start <= s.end <= forgotten.end}
    found = anomalies((s.seq for s in acknowledged), (write.key for write in written))
    violations = {
        LOST: [key for key in found[LOST] if key not in during],
        "made twice": found[DUPLICATED],
        "with a lower version than an earlier write": _out_of_order(present, version),
    }
    if any(violations.values()):
        details = [
            f"{len(keys)} {violation} (keys {join_truncated(list(map(str, keys)), 5)})"
            for violation, keys in violations.items()
            if keys
        ]
        return checked(CHECK_NAME, False, f"of {len(acknowledged)} acknowledged writes: {'; '.join(details)}")
    if reason := why_inconclusive(samples, injected, healed):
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
            f"{len(found[LOST])} are gone"
        )
    return checked(CHECK_NAME, True, message)


def _out_of_order(acknowledged: Sequence[Sample], version: dict[int, int]) -> list[int]:
    """Return the keys whose version is lower than that of a write acknowledged before they were sent."""
    by_end = sorted(acknowledged, key=lambda s: s.end)
    highest = [0, *accumulate((version[s.seq] for s in by_end), max)]
    ends = [s.end for s in by_end]
    return [s.seq for s in acknowledged if version[s.seq] < highest[bisect(ends, s.start)]]
