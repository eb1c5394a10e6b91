"""Pauses the HorizontalPodAutoscalers of a kind cluster that Evenkeel created.

Otherwise the requests that measure a fault could make them add pods, which would change the result.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.unstructured import text

RESOURCE = "autoscaling/v2/horizontalpodautoscalers"
DIRECTIONS = ("scaleUp", "scaleDown")


@contextmanager
def paused(rest: Rest) -> Iterator[list[str]]:
    """Let no HorizontalPodAutoscaler scale during a `with` statement, and yield their names.

    An added pod would make a fault milder than it is at night, and its removal would spoil a later one.

    Raises:
        RestError: A request failed.

    Source: Kubernetes documentation, "Horizontal Pod Autoscaling", section "Configurable scaling behavior".
    """
    scalers = rest.items(f"/apis/{RESOURCE}", HorizontalPodAutoscaler)
    for scaler in scalers:
        _select(rest, scaler, dict.fromkeys(DIRECTIONS, "Disabled"))
    yield ["/".join(scaler.key) for scaler in scalers]
    for scaler in scalers:
        _select(rest, scaler, {way: text(scaler.spec.behavior, f"{way}.selectPolicy") or "Max" for way in DIRECTIONS})


def _select(rest: Rest, scaler: HorizontalPodAutoscaler, policies: Mapping[str, str]) -> None:
    behavior = {direction: {"selectPolicy": policy} for direction, policy in policies.items()}
    rest.merge(resource_path(RESOURCE, scaler.namespace, scaler.name), {"spec": {"behavior": behavior}})
