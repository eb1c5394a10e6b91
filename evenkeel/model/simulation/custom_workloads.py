"""Custom resources that own their pods as a Deployment or StatefulSet would, so that faults can target them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import Deployment
from evenkeel.model.simulation.operands import Manifest

DeploymentReader = Callable[[str], Deployment | None]
"""Returns the Deployment of a name in the resource's namespace, or None if there is none."""


@dataclass(frozen=True, kw_only=True)
class CustomWorkload:
    """Describes one kind of such resources.

    `equivalent` returns the manifest of the Deployment or StatefulSet that has the resource's pods, update strategy and
    status, or raises `Unreadable`. `owner_name` returns the name of the resource that owns a pod, or an empty string.
    `rollout_obstacle` returns why a change to `spec.template` can't be tested, or an empty string.
    """

    model: type[CustomResource]
    equivalent: Callable[[CustomResource, DeploymentReader], Manifest]
    owner_name: Callable[[Pod], str]
    moving_label: str  # the key that the operator changes, in pods or in the selectors of Services, to move traffic
    switchover_labels: Mapping[str, str] = field(default_factory=dict)  # they leave a pod when its node is cordoned
    rollout_obstacle: Callable[[CustomResource], str] = lambda _: "has no pod template"
