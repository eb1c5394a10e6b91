"""The pause of a client after status 429, by the same rule as in prober.c."""

from __future__ import annotations

from math import inf

FIRST_PAUSE_S = 1.0
MAX_PAUSE_S = 32.0
CALM_S = 60.0
MAX_RETRY_AFTER_S = 3600.0


class Backoff:
    """A pause that doubles with each refusal, until there has been none for `CALM_S`."""

    def __init__(self) -> None:
        self._pause_s = 0.0
        self._until = -inf

    def is_paused(self, now: float) -> bool:
        return now < self._until

    def refused(self, now: float, retry_after_s: float = 0.0) -> None:
        """Begin a pause, unless the refused request was already in flight when the current one began."""
        if not self.is_paused(now):
            self._pause_s = FIRST_PAUSE_S if now - self._until > CALM_S else min(2 * self._pause_s, MAX_PAUSE_S)
            self._until = now + max(self._pause_s, min(retry_after_s, MAX_RETRY_AFTER_S))
