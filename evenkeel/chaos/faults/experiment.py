"""What an experiment does: which fault it injects, in which variant, and how long it observes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

import msgspec


class Action(NamedTuple):
    """A call of a function of chaostoolkit-kubernetes. Its arguments may have variables."""

    module: str
    function: str
    arguments: Mapping[str, object]


class Experiment(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """A fault, its variant, and the durations of the experiment's phases in seconds."""

    name: str = ""
    title: str = ""
    fault: str  # the fault id, such as F-01
    variant: str = msgspec.field(name="target")  # one of the fault's variants
    observe_s: tuple[float, float] = (5.0, 60.0)  # minimum, and maximum if something has not recovered
    healthy_within_s: float = 180.0  # time limit for the cluster to be healthy after the rollback
    respond_within_s: float | None = None  # a shorter limit for probes that still fail in a healthy cluster
    watch_outage_s: float = 0.0  # the observation lasts this long before `respond_within_s` can end it
    settle_s: float = 2.0  # how long the cluster must stay healthy to count as recovered
    reports_s: float = 11.0
    """How long to wait for up-to-date pod statuses after the last failed API request. A kubelet that can't report a
    pod's status retries when the next pod changes, or every 10 s (`syncPeriod` of pkg/kubelet/status in Kubernetes
    1.36). Until then the API shows the old status.
    """
    baseline_s: float = 3.0  # how long all probes must succeed before the fault
    cooldown_s: float = 2.0  # how long probing goes on after the recovery
    preflight_timeout_s: float = 30.0  # the wait for a healthy cluster
