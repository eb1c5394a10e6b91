"""Kills pods."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit.rehearsal.api import path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.scenarios.targets import find
from evenkeel.kube.objects.pod import Pod


def kill(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Delete the pods, given as `namespace/name`, without a grace period."""
    with plane.kubelets_paused():
        for pod in find(plane.state, Pod, names):
            plane.api.request("DELETE", path("Pod", pod.namespace, pod.name), {"gracePeriodSeconds": 0})
        plane.settle(kubelets=False)
    plane.settle(confirm=True)
