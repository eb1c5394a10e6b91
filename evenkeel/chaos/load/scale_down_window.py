"""Shortens an autoscaler's scale-down stabilization window on kind, for as long as a load test waits for it.

A flag of the controller manager would not reach an autoscaler with its own `behavior`. It would also stay in effect,
and remove pods during the tests that follow, when a real cluster keeps them.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.base.profile import on_kind
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.sampler import Workload
from evenkeel.chaos.safety.rollback import rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest

SHORT_WINDOW_S = 10
SKIPPED = "window-skipped"  # the name of the seconds that were not waited for, in a recording and as a figure


@contextmanager
def shortened(context: LoadContext, subject: Workload) -> Iterator[float]:
    """Yield by how many seconds the window is shorter during the `with` statement. Raises `RestError`."""
    real_s = round(context.scaling.down.stabilization_window_s)
    if real_s <= SHORT_WINDOW_S or not on_kind.applies(context.settings.cluster, context.settings.environment):
        yield 0
        return
    path, description = subject.scaler_path, f"restore the scale-down window of {subject}"
    context.record_rollback(rollback(restore_window, description, context.cluster, {"path": path, "seconds": real_s}))
    _set_window(context.rest, path, SHORT_WINDOW_S)
    yield real_s - SHORT_WINDOW_S
    _set_window(context.rest, path, real_s)


@rollback_action("restore-scale-down-window")
def restore_window(cluster: Cluster, path: str, seconds: int) -> None:
    """Set the window of the autoscaler at an API path. Raises `RestError`.

    A default window stays spelled out. Without `behavior`, the controller takes the highest recommendation of the whole
    window, and would add the pods of the peak again.

    Source: Kubernetes, `stabilizeRecommendation` in pkg/controller/podautoscaler.
    """
    _set_window(Rest.for_cluster(cluster), path, seconds)


def _set_window(rest: Rest, path: str, seconds: int) -> None:
    rest.merge(path, {"spec": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": seconds}}}})
