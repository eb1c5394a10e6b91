"""Reports work that a caller loses without its dependency as one weakness, although faults on both show it.

Suppose that `web` accepts orders while its queue is away, and forgets them. A rollout of the queue then loses work, and
so does a fault on the calls from `web` to the queue. The second fault leaves the queue intact, so `web` has to change.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.base.result.plan import Weakness, WeaknessKind
from evenkeel.chaos.prove.judge.trial import Occurrence


class Losses:
    """Remembers how each service was seen to lose work: by which journey, and while which service was unavailable."""

    def __init__(self) -> None:
        self._by_service: dict[str, set[tuple[str, str]]] = defaultdict(set)

    def add(self, occurrences: Iterable[Occurrence]) -> None:
        for occurrence in occurrences:
            if occurrence.weakness.kind is WeaknessKind.WORK_LOST and occurrence.requests:
                self._by_service[occurrence.weakness.service].add(
                    (occurrence.requests.name, occurrence.accepted_without)
                )

    def explains(self, caller: Weakness, dependency: Weakness) -> bool:
        """Return whether the weakness `caller` accounts for all the lost work of the weakness `dependency`.

        That is so if the dependency only lost work that was accepted while it was away, and the caller was seen to lose
        the same journeys' work without that dependency. A weakness that a waiver or the baseline accepts explains
        nothing, because it would hide the other weakness.
        """
        are_two_losses = caller.kind is dependency.kind is WeaknessKind.WORK_LOST and caller.key != dependency.key
        if not are_two_losses or caller.accepted_by:
            return False
        losses = self._by_service[dependency.service]
        has_kept_older_work = {missing for _, missing in losses} == {dependency.service}
        return has_kept_older_work and losses <= self._by_service[caller.service]

    def merged(self, weaknesses: Sequence[Weakness]) -> list[Weakness]:
        return [
            _with_faults_of([other for other in weaknesses if self.explains(weakness, other)], weakness)
            for weakness in weaknesses
            if not any(self.explains(other, weakness) for other in weaknesses)
        ]


def _with_faults_of(explained: Sequence[Weakness], weakness: Weakness) -> Weakness:
    for other in explained:
        weakness = replace(
            weakness,
            experiments=sorted({*weakness.experiments, *other.experiments}),
            evidence=f"{weakness.evidence}; work also went wrong if it was accepted during a fault on {other.service}",
        )
    return weakness
