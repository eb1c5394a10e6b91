"""Computes how long pods stay bound to a node that is not ready or unreachable."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.node_matching import toleration_matches
from evenkeel.kube.objects.cluster import Taint
from evenkeel.kube.objects.pod import Toleration

NODE_FAILURE_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
_TAINTS = {key: Taint(key=key, effect="NoExecute") for key in NODE_FAILURE_TAINTS}
DEFAULT_TOLERATION_S = 300
"""The tolerationSeconds that the DefaultTolerationSeconds admission controller adds by default.

Source: Kubernetes documentation, "Taints and Tolerations".
"""
INDEFINITE_S = float("inf")


def eviction_delay_s(tolerations: Sequence[Toleration] | None, taint: str, *, admitted: bool) -> float:
    """Return the seconds until a pod is evicted from a node that gets `taint`, one of `NODE_FAILURE_TAINTS`.

    The first matching toleration decides; one without `tolerationSeconds` gives infinity. Without a match the result is
    0 if the pod has passed admission (`admitted`), and otherwise the default that admission will add.

    Source: Kubernetes documentation, "Taints and Tolerations", and pkg/controller/tainteviction.
    """
    for toleration in tolerations or ():
        if toleration_matches(toleration, _TAINTS[taint]):
            return INDEFINITE_S if toleration.toleration_seconds is None else max(0, toleration.toleration_seconds)
    return 0 if admitted else DEFAULT_TOLERATION_S
