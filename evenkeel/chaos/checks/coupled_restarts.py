"""Check that the restart of one control-plane component does not make others restart.

A component that loses its API server must reconnect and go on. If it exits instead, or its liveness probe fails, one
restart causes a chain of them. The exception is a leader that could not renew its Lease: it must exit, or there would
be two leaders.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from evenkeel.chaos.history.observer import Change, StaticPod
from evenkeel.chaos.history.poll_history import NEVER, PollHistory
from evenkeel.chaos.result import Check, checked
from evenkeel.kube.snapshot.views.leases import holder_hostname

CHECK_NAME = "coupled-restarts"
STATIC_POD_PREFIX = "static/"
LEASE_PREFIX = "lease/"
CASCADE_WINDOW_S = 3.0  # by then, a dependent component has exited and its kubelet has reported it


def evaluate(changes: Sequence[Change], targeted: Collection[str], injected: float, history: PollHistory) -> Check:
    """Check that no control-plane pod other than the `targeted` ones restarted after the injection.

    `history` has the polls of these pods. Restart counts are cumulative, so failed polls hide nothing as long as one
    succeeded before the injection and one after `CASCADE_WINDOW_S`. The highest counts before and after are compared,
    because a cached response may be stale.

    A leader that restarted after it lost its Lease does not fail the check. `injected` is the monotonic time of the
    injection.
    """
    last_poll = history.last_success(NEVER)
    if history.last_success(injected) is None or last_poll is None or last_poll < injected + CASCADE_WINDOW_S:
        message = (
            f"the control plane's pods could not be read both before the injection and {CASCADE_WINDOW_S:g} s after it"
        )
        return checked(CHECK_NAME, None, message + history.last_error_suffix())
    before: dict[str, int] = {}
    after: dict[str, int] = {}
    for change in changes:
        if not change.key.startswith(STATIC_POD_PREFIX):
            continue
        pod = change.key.removeprefix(STATIC_POD_PREFIX)
        if change.at <= injected:
            _record_restarts(before, pod, change.new)
            continue
        if pod not in after:  # the old state is the one at the injection
            _record_restarts(before, pod, change.old)
        _record_restarts(after, pod, change.new)
    new_restarts = {pod: count - before.get(pod, count) for pod, count in sorted(after.items()) if pod not in targeted}
    former_leaders = _former_leaders(changes, injected)
    cascaded = [
        f"{pod} ({count} time(s))" for pod, count in new_restarts.items() if count > 0 and pod not in former_leaders
    ]
    hit = ", ".join(sorted(targeted))
    if cascaded:
        return checked(CHECK_NAME, False, f"{', '.join(cascaded)} restarted, although the fault only hit {hit}")
    message = f"no other pod of the control plane restarted within {last_poll - injected:.1f} s of {hit}"
    if lost_lease := [pod for pod, count in new_restarts.items() if count > 0]:
        message += f", except {', '.join(lost_lease)}, which had to because it could not renew its Lease"
    return checked(CHECK_NAME, True, message)


def _record_restarts(highest: dict[str, int], pod: str, state: StaticPod | None) -> None:
    if state is not None:
        highest[pod] = max(highest.get(pod, 0), state.restarts)


def _former_leaders(changes: Sequence[Change], injected: float) -> set[str]:
    """Return the pods of leaders whose Lease was acquired again after the injection, by them or by another pod."""
    # A Lease's state is (holder, transitions), and a static pod is named COMPONENT-NODE.
    return {
        f"{change.key.removeprefix(LEASE_PREFIX)}-{holder_hostname(change.old[0])}"
        for change in changes
        if change.key.startswith(LEASE_PREFIX) and change.at > injected and change.old and change.old[0]
    }
