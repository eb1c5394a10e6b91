"""Finds the Istio components that an IstioOperator, or the Sail operator's Istio resource, installs."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from evenkeel.kube.objects.base import CustomResource, with_field_paths
from evenkeel.kube.objects.istio import Istio, IstioOperator
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.unstructured import get_nested, mapping, mappings

PROFILES_WITHOUT_ISTIOD = ("remote", "empty")
DEFAULT_GATEWAYS = {
    "ingressGateways": ("istio-ingressgateway", ("default", "demo", "preview", "openshift")),
    "egressGateways": ("istio-egressgateway", ("demo",)),
}
"""The default gateway's name and the installation profiles that enable it, by IstioOperator component."""


@dataclass(frozen=True)
class IstioComponent:
    """An installed istiod or gateway.

    `replicas` is its minimum replica count, or None if that is invalid. `configured_value` is the value at `path`, or
    None for the installer's default of 1. `has_budget` is whether it gets a PodDisruptionBudget.
    """

    subject: CustomResource
    name: str
    replicas: int | None
    path: str
    configured_value: Any
    has_budget: bool


def installed_components(snapshot: Snapshot) -> Iterator[IstioComponent]:
    """Yield the istiod and gateway components that the installer resources enable."""
    for operator in snapshot.list_objects(IstioOperator):
        profile = operator.spec.get("profile") or "default"
        pilot = mapping(operator.spec, "components.pilot")
        if pilot.get("enabled", profile not in PROFILES_WITHOUT_ISTIOD):
            yield _read_component(operator, "istiod", "pilot", pilot, "spec.components.pilot")
        for key, (default_name, profiles) in DEFAULT_GATEWAYS.items():
            gateways = mappings(operator.spec, f"components.{key}")
            if all(gateway.get("name", default_name) != default_name for gateway in gateways):
                gateways.append({})  # stands for the default gateway, which a profile installs even if it is not listed
            for path, gateway in with_field_paths(f"spec.components.{key}", gateways):
                name = str(gateway.get("name", default_name))
                if gateway.get("enabled", name == default_name and profile in profiles):
                    yield _read_component(operator, name, f"gateways.{name}", gateway, path)
    for istio in snapshot.list_objects(Istio):
        yield _read_component(istio, "istiod", "pilot")


def _read_component(
    subject: CustomResource, name: str, values_key: str, component: Any = None, path: str = ""
) -> IstioComponent:
    """Return a component, with the replica count from its IstioOperator entry or else from the Helm values.

    `component` is that entry, at the field `path` of the installer resource `subject`. The Helm values are below
    `values_key`. For an autoscaled component, the count is the autoscaler's minimum.
    """
    values = mapping(subject.spec, f"values.{values_key}")
    autoscaled = values.get("autoscaleEnabled", subject.spec.get("profile") != "demo")
    component_field, helm_field = (
        ("hpaSpec.minReplicas", "autoscaleMin") if autoscaled else ("replicaCount", "replicaCount")
    )
    candidates = [(f"{path}.k8s.{component_field}", get_nested(component, f"k8s.{component_field}"))] if path else []
    candidates.append((f"spec.values.{values_key}.{helm_field}", values.get(helm_field)))
    field_path, configured_value = next(
        (candidate for candidate in candidates if candidate[1] is not None), candidates[0]
    )
    replicas = 1 if configured_value is None else configured_value if isinstance(configured_value, int) else None
    has_budget = get_nested(subject.spec, "values.global.defaultPodDisruptionBudget.enabled")
    return IstioComponent(subject, name, replicas, field_path, configured_value, has_budget is not False)
