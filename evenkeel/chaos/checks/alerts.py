"""Lists the alerts that a fault has set off, and checks those that the policy requires."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.base.result.alerts import UNNOTICED_CHECK, describe_alert
from evenkeel.base.result.model import Alert
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.history.metrics import AlertHistory
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Verdict

REQUIRED_CHECK = "required-alert"


def set_off(history: AlertHistory) -> list[Alert]:
    """Return the alerts that became active after the injection, the earliest first, and each name once."""
    new = sorted((each for each in history.activations if each.began > history.injected), key=lambda each: each.began)

    def first(times: Sequence[float]) -> float | None:
        return round(min(times) - history.injected, 1) if times else None

    return [
        Alert(
            name=name,
            pending_s=first([each.began for each in new if each.name == name and each.fired != each.began]),
            firing_s=first([each.fired for each in new if each.name == name and each.fired is not None]),
        )
        for name in dict.fromkeys(each.name for each in new)
    ]


def checks(history: AlertHistory | None, required: Sequence[str], requests: Sequence[RequestResult]) -> Iterator[Check]:
    """Yield a check for each `required` alert, and advice if no alert fired for an outage beyond its limit."""
    for name in required:
        yield _required(history, name)
    over_limit = [request.name for request in requests if request.verdict == FAIL and request.budget_s is not None]
    if history is not None and over_limit and all(alert.firing_s is None for alert in set_off(history)):
        message = (
            f"{join_truncated(over_limit)} failed beyond the limit, and no alert fired within "
            f"{history.until - history.injected:.0f} s; add an alert on these requests, or shorten its `for`"
        )
        yield Check(name=UNNOTICED_CHECK, verdict=FAIL, message=message, affects_verdict=False)


def may_still_fire(history: AlertHistory, name: str) -> bool:
    """Return whether the history ends too early to show that this alert does not fire."""
    own = [each for each in history.activations if each.name == name and each.began > history.injected]
    if any(each.fired is not None for each in own):
        return False
    return history.until < history.due or any(each.over > history.until for each in own)


def _required(history: AlertHistory | None, name: str) -> Check:
    def check(verdict: Verdict, message: str) -> Check:
        return Check(name=REQUIRED_CHECK, subject=name, verdict=verdict, message=message)

    if history is None:
        return check(UNKNOWN, f"the policy requires {name}, but no alerts could be read from a Prometheus")
    alert = next((alert for alert in set_off(history) if alert.name == name), None)
    if alert is not None and alert.firing_s is not None:
        return check(PASS, describe_alert(alert))
    if history.rules is not None and name not in history.rules:
        return check(FAIL, f"{name} did not fire: Prometheus has no such rule; add it, or correct `alerts`")
    if any(each.name == name and each.began <= history.injected < each.over for each in history.activations):
        return check(UNKNOWN, f"{name} was active before the fault; run the fault again when it is resolved")
    watched = f"within {history.until - history.injected:.0f} s"
    if may_still_fire(history, name):
        return check(UNKNOWN, f"{name} had not fired {watched}, and could not be watched for longer")
    return check(FAIL, describe_alert(alert) if alert else f"{name} did not fire {watched}")
