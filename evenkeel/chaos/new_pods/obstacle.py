"""What speaks against replacing the pods of a workload."""

from __future__ import annotations

from enum import StrEnum, auto

from evenkeel.chaos.safety.preflight import Refusal

MAKE_THEM_WORK = "make new pods work before anything replaces the running ones"
RESTART_THEM = "restart its pods yourself, so that they run what new ones would"


class Cause(StrEnum):
    REJECTED = auto()
    OVER_QUOTA = auto()
    MISSING_OBJECT = auto()
    CRASHES = auto()
    NOT_READY = auto()
    FAILS_REQUESTS = auto()
    # The others are doubts.
    OTHER_IMAGE = auto()
    CHANGED_CONFIGURATION = auto()
    UNSCHEDULABLE = auto()
    UNCHECKED = auto()


_DOUBTS = (Cause.OTHER_IMAGE, Cause.CHANGED_CONFIGURATION, Cause.UNSCHEDULABLE, Cause.UNCHECKED)


class Obstacle(Refusal, frozen=True):
    """A refusal that --accept-outage does not lift, because the outage would last. Its object is a workload."""

    cause: Cause

    @property
    def is_defect(self) -> bool:
        """Whether new pods are known not to work."""
        return self.cause not in _DOUBTS
