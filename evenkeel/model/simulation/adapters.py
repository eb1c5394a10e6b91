"""Defines the types with which a module in `operators` describes a Kubernetes operator."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.model.simulation.custom_workloads import CustomWorkload
from evenkeel.model.simulation.engine import Controller
from evenkeel.model.simulation.leader_labels import LeaderLabel
from evenkeel.model.simulation.operands import Operands


@dataclass(frozen=True)
class ResourceKind:
    """A kind of custom resource that owns pods, which `controller` manages in the simulation.

    Manifests have only the resource. With `operands`, its spec is read from them and its pods are simulated. Without
    `operands`, or if they cannot tell, the impact on the Services in `service_names` is unknown; `{}` stands for the
    name of the resource. With `workload`, faults can target the resource.
    """

    group: str
    name: str
    controller: Controller
    operands: Operands | None = None
    service_names: Sequence[str] = ()
    workload: CustomWorkload | None = None


@dataclass(frozen=True)
class Operator:
    """An operator, by its name in messages. With `leader_label`, faults can target the leaders of its databases."""

    name: str
    kinds: Sequence[ResourceKind] = ()
    leader_label: LeaderLabel | None = None
