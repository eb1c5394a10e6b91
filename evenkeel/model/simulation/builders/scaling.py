"""Reads how a HorizontalPodAutoscaler scales up on CPU, and what keeps it from doing so.

Source: Kubernetes documentation, "Horizontal Pod Autoscaling".
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from evenkeel.kube.objects.pod import PodSpec
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.snapshot.usage import WHOLE_POD
from evenkeel.kube.snapshot.views.usage import cpu_limit, cpu_request, millicores
from evenkeel.kube.unstructured import get_nested, integer, mapping, mappings, text
from evenkeel.model.simulation.load import DEFAULT_TOLERANCE, Scaling, ScalingPolicy

DEFAULT_UTILIZATION = 80
"""The target, in percent of the CPU requests, of an autoscaler without metrics."""
DEFAULT_POLICIES = (ScalingPolicy(15, pods=4), ScalingPolicy(15, percent=100))


def read_scaling(scaler: HorizontalPodAutoscaler, spec: PodSpec) -> Scaling:
    """Return the rules of the autoscaler for pods with this spec. Metrics other than CPU give it no targets."""
    rules = mapping(scaler.spec.behavior, "scaleUp")
    policies = [
        ScalingPolicy(integer(policy, "periodSeconds"), percent=integer(policy, "value"))
        if text(policy, "type") == "Percent"
        else ScalingPolicy(integer(policy, "periodSeconds"), pods=integer(policy, "value"))
        for policy in mappings(rules, "policies")
    ]
    targets = dict(cpu_targets(scaler, spec))
    return Scaling(
        scaler.max_replicas,
        {container: target for container, target in targets.items() if target},
        _tolerance(rules),
        integer(rules, "stabilizationWindowSeconds"),
        policies or DEFAULT_POLICIES,
        text(rules, "selectPolicy") == "Min",
        _failed_condition(scaler)
        or configuration_obstacle(scaler, spec)
        or ("can't compute utilization without CPU requests" if targets and not any(targets.values()) else ""),
    )


def configuration_obstacle(scaler: HorizontalPodAutoscaler, spec: PodSpec) -> str:
    """Return why the autoscaler's rules let it add no pod under any load, or an empty string."""
    rules = mapping(scaler.spec.behavior, "scaleUp")
    if text(rules, "selectPolicy") == "Disabled":
        return "can't scale up: its selectPolicy for that is Disabled"
    targets = list(cpu_targets(scaler, spec))
    factor = 1 + _tolerance(rules)
    only_cpu = len(targets) >= len(scaler.spec.metrics or ())
    if only_cpu and all(0 < cpu_limit(spec, container) <= target * factor for container, target in targets):
        return "can't scale up: the CPU limit keeps its pods within the tolerance of its target"
    return ""


def _tolerance(rules: Mapping[str, object]) -> float:
    return _amount(rules, "tolerance") / 1000 if "tolerance" in rules else DEFAULT_TOLERANCE


def _failed_condition(scaler: HorizontalPodAutoscaler) -> str:
    conditions = map(scaler.status.condition, ("AbleToScale", "ScalingActive"))
    failed = next(
        (condition for condition in conditions if condition is not None and condition.status == "False"), None
    )
    return "" if failed is None else f"does not work ({failed.reason or failed.type})"


def cpu_targets(scaler: HorizontalPodAutoscaler, spec: PodSpec) -> Iterator[tuple[str, float]]:
    """Yield the container and the millicores of each CPU metric. They are 0 if a request is missing."""
    if not scaler.spec.metrics:
        yield (
            WHOLE_POD,
            cpu_request(spec, WHOLE_POD) * (scaler.spec.target_cpu_utilization or DEFAULT_UTILIZATION) / 100,
        )
    for metric in scaler.spec.metrics or ():
        source = mapping(metric, "resource") or mapping(metric, "containerResource")
        if text(source, "name") == "cpu":
            container = text(source, "container")
            by_utilization = cpu_request(spec, container) * integer(source, "target.averageUtilization") / 100
            yield container, _amount(source, "target.averageValue") or by_utilization


def _amount(section: object, path: str) -> float:
    """Return a quantity in thousandths, or 0 if there is none."""
    value = get_nested(section, path)
    return millicores(value) if isinstance(value, str | int | float) else 0.0
