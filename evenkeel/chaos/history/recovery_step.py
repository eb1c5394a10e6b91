"""A step of a recovery, such as a leader takeover."""

from __future__ import annotations

from typing import Literal

import msgspec


class RecoveryStep(msgspec.Struct, frozen=True):
    """One step by which the cluster detects a fault, acts on it or recovers."""

    kind: Literal["detected", "acted", "recovered"]
    at: float | None  # None if it was not observed
    event: str  # the same in every run, such as "takeover"; never the name of a pod or node
    description: str
    component: str = msgspec.field(
        default="", name="subject"
    )  # the component, if the event can happen to several: "kube-scheduler"
    node: str = ""
    poller: str = ""
    """The name of the poller that shows a required step, such as "pods". It is empty for an optional step."""
    objective: str = ""  # the policy's key for the step's time limit, if that is not `event`
    since: float | None = None  # when the step's time limit starts to run; None means at the injection
    transient: bool = False  # the state may begin and end between two polls, so a gap in polling can hide it
    timed: bool = True  # False for a required step that has no time limit

    @property
    def name(self) -> str:
        """The key of the step's recovery objective in the policy."""
        return self.objective or self.event
