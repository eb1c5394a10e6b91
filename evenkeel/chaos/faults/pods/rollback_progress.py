"""Limits the wait for the rollback of a test revision. The timeout restarts whenever a pod is replaced.

A fixed timeout for the whole rollback would be too short for a workload with many pods that start slowly.
"""

from __future__ import annotations

import math
from collections.abc import Iterator

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety.rollback import RollbackError

POD_TIMEOUT_S = 300.0  # for the replacement of each pod


class RollbackProgress:
    """Waits for a controller for as long as it keeps replacing the pods of a test revision."""

    def __init__(self) -> None:
        self._fewest = math.inf
        self._progressed = clock.now()

    def attempts(self, every_s: float) -> Iterator[int]:
        for number in attempts(math.inf, every_s):
            yield number
            if clock.now() - self._progressed > POD_TIMEOUT_S:
                return

    def note(self, remaining: int) -> None:
        if remaining < self._fewest:
            self._fewest, self._progressed = remaining, clock.now()

    def stalled(self, name: str) -> RollbackError:
        return RollbackError(
            f"{name} has replaced no pod of the test revision in {POD_TIMEOUT_S:.0f} s: see its events"
        )
