"""The label and the annotations that tell KWOK, which stands in for the kubelets, how to treat a node or a pod."""

from __future__ import annotations

from enum import StrEnum
from pathlib import Path

STAGES = Path(__file__).with_name("stages.yaml").read_text(encoding="utf-8")
POWERED_OFF_LABEL = "evenkeel.dev/powered-off"
"""A node with this label has no kubelet: its pods neither start nor finish terminating."""
MODE_ANNOTATION = "evenkeel.dev/kubelet"
"""Holds a pod's `Mode`. A pod without it is Ready 1 s after it was bound, and gone 0.2 s after it was deleted."""
START_ANNOTATION = "evenkeel.dev/starts-in"
"""Replaces the time from a pod's binding until it is Ready, with a duration such as `15s`."""
STOP_ANNOTATION = "evenkeel.dev/stops-in"
"""Replaces the time from a pod's deletion until it is gone."""


class Mode(StrEnum):
    """A way in which a pod differs from a healthy one."""

    UNREADY = "unready"  # it runs, but never becomes Ready
    PENDING = "pending"  # it never starts
    LOST = "lost"  # its node has failed
