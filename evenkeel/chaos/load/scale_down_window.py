"""Shortens an autoscaler's scale-down stabilization window on kind, while a load test waits for the scale-down.

The autoscaler itself is patched, because a flag of the controller manager does not apply to an autoscaler with its own
`behavior`. A flag would also stay in effect, and remove pods during later tests at times when a real cluster would keep
them.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.base.profile import on_kind
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.chaos.safety.rollback import rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest

SHORT_WINDOW_S = 10
SKIPPED = "window-skipped"  # the name of the value and the figure with the seconds that were skipped


@contextmanager
def shortened(context: LoadContext, service: SampledDeployment) -> Iterator[float]:
    """Shorten the window during a `with` statement, and yield the seconds that this saves. Raises `RestError`.

    The result is 0 if the window is short already, or if the cluster is not an environment installed on kind.
    """
    real_s = round(context.scaling.down.stabilization_window_s)
    if real_s <= SHORT_WINDOW_S or not on_kind.applies(context.settings.cluster, context.settings.environment):
        yield 0
        return
    path = service.scaler_path
    description = f"restore the scale-down window of {service}"
    context.record_rollback(rollback(restore_window, description, context.cluster, {"path": path, "seconds": real_s}))
    _set_window(context.rest, path, SHORT_WINDOW_S)
    yield real_s - SHORT_WINDOW_S
    _set_window(context.rest, path, real_s)


@rollback_action("restore-scale-down-window")
def restore_window(cluster: Cluster, path: str, seconds: int) -> None:
    """Set the scale-down window of the autoscaler at the API path `path` back to `seconds`. Raises `RestError`.

    The window is written explicitly even if it was the default before. Without `behavior`, the controller takes the
    highest recommendation of the whole window, and would add the pods of the peak again.

    Source: Kubernetes, `stabilizeRecommendation` in pkg/controller/podautoscaler.
    """
    _set_window(Rest.for_cluster(cluster), path, seconds)


def _set_window(rest: Rest, path: str, seconds: int) -> None:
    rest.merge(path, {"spec": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": seconds}}}})
