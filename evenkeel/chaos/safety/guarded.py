"""Wrappers for a cluster and its API client that check with the watchdog before each change.

A fault may make many changes in sequence, and a drain takes minutes. If the runner is paused meanwhile, the watchdog
rolls the fault back, and any later change would remain. So each disruptive call is checked first. Rollbacks open the
cluster again (`evenkeel.kube.clusters.reopen`) and are not checked.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from functools import wraps
from typing import Any, cast

from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest

DISRUPTIVE_METHODS = frozenset(
    {
        *("power_off", "reboot", "stop_service", "exec", "kill", "skew_clock", "wipe", "link_down", "isolate"),
        *("stop_balancer", "impair", "stop_monitoring", "change_node"),
    }
)
"""The methods of `Cluster` that disrupt something. `exec` is included because it may."""

PermissionCheck = Callable[[], None]
ChangeContext = Callable[[], AbstractContextManager[None]]
"""A factory for the context manager in which one change is made."""


class GuardedRest(Rest):
    def __init__(self, rest: Rest, check: PermissionCheck, around: ChangeContext = nullcontext) -> None:
        super().__init__(rest.client)
        self._check = check
        self._around = around

    def request(self, method: str, *arguments: Any, **keywords: Any) -> bytes:
        if method == "GET":
            return super().request(method, *arguments, **keywords)
        with self._around():
            self._check()
            return super().request(method, *arguments, **keywords)


class _Guarded:
    def __init__(self, cluster: Cluster, check: PermissionCheck, around: ChangeContext) -> None:
        self._cluster = cluster
        self._check = check
        self._around = around

    def __getattr__(self, name: str) -> Any:
        attribute = getattr(self._cluster, name)
        if name not in DISRUPTIVE_METHODS:
            return attribute

        @wraps(attribute)
        def checked(*arguments: Any, **keywords: Any) -> Any:
            with self._around():
                self._check()
                return attribute(*arguments, **keywords)

        return checked


def guarded(cluster: Cluster, check: PermissionCheck, around: ChangeContext = nullcontext) -> Cluster:
    return cast(Cluster, _Guarded(cluster, check, around))
