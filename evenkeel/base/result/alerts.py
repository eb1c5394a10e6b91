"""The words for the alerts of a fault."""

from __future__ import annotations

from evenkeel.base.result.model import Alert

UNNOTICED_CHECK = "unnoticed-outage"
"""The name of the advice that no alert fired for an outage beyond its limit."""


def describe_alert(alert: Alert) -> str:
    if alert.firing_s is None:
        return f"{alert.name} was pending after {alert.pending_s:.0f} s, and did not fire"
    pending = "" if alert.pending_s is None else f"was pending after {alert.pending_s:.0f} s and "
    return f"{alert.name} {pending}fired after {alert.firing_s:.0f} s"
