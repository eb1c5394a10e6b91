"""A cluster that asks the watchdog before each change made to it.

A fault may change many things one after the other, a drain for minutes. When the runner is paused in the middle, its
watchdog undoes the fault; what the runner would change after that would stay. So each request and each verb asks first.
Undoing goes another way (`evenkeel.clusters.reopen`) and asks nobody.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from functools import wraps
from typing import Any, cast

from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest

VERBS = frozenset(
    {
        *("power_off", "reboot", "stop_service", "exec", "kill", "skew_clock", "wipe", "link_down", "isolate"),
        *("stop_balancer", "impair", "stop_monitoring"),
    }
)
"""What breaks something; `exec` may."""

Ask = Callable[[], None]
Around = Callable[[], AbstractContextManager[None]]
"""Makes the context in which one change is made."""


class GuardedRest(Rest):
    """Calls `ask` before each request that changes something."""

    def __init__(self, rest: Rest, ask: Ask, around: Around = nullcontext) -> None:
        super().__init__(rest.client)
        self._ask = ask
        self._around = around

    def request(self, method: str, *arguments: Any, **named: Any) -> bytes:
        if method == "GET":
            return super().request(method, *arguments, **named)
        with self._around():
            self._ask()
            return super().request(method, *arguments, **named)


class _Guarded:
    """Any cluster, with `ask` called before each of its `VERBS`."""

    def __init__(self, cluster: Cluster, ask: Ask, around: Around) -> None:
        self._cluster, self._ask = cluster, ask
        self._around = around

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._cluster, name)
        if name not in VERBS:
            return found

        @wraps(found)
        def asked(*arguments: Any, **named: Any) -> Any:
            with self._around():
                self._ask()
                return found(*arguments, **named)

        return asked


def guarded(cluster: Cluster, ask: Ask, around: Around = nullcontext) -> Cluster:
    """The same cluster, asking first."""
    return cast(Cluster, _Guarded(cluster, ask, around))
