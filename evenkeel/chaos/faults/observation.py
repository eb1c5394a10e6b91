"""The changes that were observed during a fault, and the recovery steps that are derived from them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import msgspec

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change


class Observation(msgspec.Struct, frozen=True):
    """The state changes that were observed around a victim."""

    context: ExperimentContext
    victim: Victim
    changes: Sequence[Change]  # in order of time, starting before the injection
    injected: float

    @property
    def after_injection(self) -> list[Change]:
        return [change for change in self.changes if change.at > self.injected]

    def changes_to(self, key: str) -> list[Change]:
        return [change for change in self.after_injection if change.key == key]

    def states(self, key: str) -> list[tuple[float, Any]]:
        """Return `(time, state)` pairs: a key's state at the injection, followed by each of its later states.

        Changes in which the key disappeared are left out.
        """
        states = [(change.at, change.new) for change in self.changes if change.key == key and change.new is not None]
        earlier = [(at, state) for at, state in states if at <= self.injected]
        return earlier[-1:] + [(at, state) for at, state in states if at > self.injected]

    def first_time(self, key: str, condition: Callable[[Any], bool], since: float | None = None) -> float | None:
        """Return when a key first changed to a state that meets `condition`, or None if it never did.

        Only changes after the injection count, and only those after `since` if it is given.
        """
        changes = self.changes_to(key)
        return next(
            (change.at for change in changes if condition(change.new) and (since is None or change.at > since)), None
        )
