"""Derives the time that a healthy HorizontalPodAutoscaler may take from the settings of its cluster.

A change of the load passes three periodic steps: the kubelet samples each container, metrics-server scrapes the
kubelets, and the controller reads the metrics API. Each step may just have run. CPU usage is the difference between two
scraped samples, so only the second sample after the change shows all of it.

Source: Kubernetes documentation, "Resource metrics pipeline" and "Horizontal Pod Autoscaling".
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress

import msgspec

from evenkeel.audit.application.probes import period_s
from evenkeel.base.timing.durations import duration_s
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.kube.metrics_api import metrics_deployment
from evenkeel.kube.objects.pod import Container, Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.snapshot.views.control_plane import CONTROLLER_MANAGER, flags
from evenkeel.kube.unstructured import integer, mapping, mappings
from evenkeel.model.simulation.horizontal_scaling import METRICS_DELAY_S
from evenkeel.model.simulation.timings import Timings

Waits = Mapping[str, float]
"""The seconds that each step may take, by its description. Their sum is an objective."""

KUBELET_SAMPLE_INTERVAL_S = 20.0
"""The longest time between two samples of a container: cAdvisor's housekeeping interval of 10 s, and as much jitter."""
CONTAINER_START_S = 10.0
DEFAULT_METRIC_RESOLUTION_S = 60.0
DEFAULT_SCALE_DOWN_WINDOW_S = 300
DEFAULT_POLICY_PERIOD_S = 15


class ScalingRules(msgspec.Struct, frozen=True):
    """The waits that an autoscaler's `behavior` sets for one direction, in seconds."""

    stabilization_window_s: float = 0
    policy_period_s: float = DEFAULT_POLICY_PERIOD_S


class ScalingSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The settings that decide how fast a workload is scaled, in seconds. A flag that can't be read is None."""

    metric_resolution_s: float | None = None
    sync_period_s: float | None = None
    probe_delay_s: float = 0
    readiness_period_s: float = 0
    up: ScalingRules = ScalingRules()
    down: ScalingRules = ScalingRules()

    def until_decision(self, rules: ScalingRules, steps: int = 1) -> Waits:
        resolution_s = self.metric_resolution_s or METRICS_DELAY_S
        sync_period_s = self.sync_period_s or Timings.autoscaler_period_s
        return {
            "two kubelet samples": KUBELET_SAMPLE_INTERVAL_S + max(KUBELET_SAMPLE_INTERVAL_S, resolution_s),
            "metric resolution" if self.metric_resolution_s else "assumed metric resolution": resolution_s,
            "sync period" if self.sync_period_s else "assumed sync period": sync_period_s,
            "stabilization window": rules.stabilization_window_s,
            "scaling policy": max(0, steps - 1) * max(rules.policy_period_s, sync_period_s),
        }

    def until_ready(self, steps: int = 1) -> Waits:
        start = {"container start": CONTAINER_START_S, "probes": self.probe_delay_s}
        return {**self.until_decision(self.up, steps), **start}


def total_s(waits: Waits) -> float:
    return sum(waits.values())


def describe_sum(waits: Waits) -> str:
    return "the objective is " + " + ".join(f"{step} {seconds:g} s" for step, seconds in waits.items() if seconds)


def read_settings(rest: Rest, workload: SampledDeployment) -> ScalingSettings:
    scaler = rest.get(workload.scaler_path, HorizontalPodAutoscaler)
    pod = rest.get(workload.deployment_path, Deployment).spec.template.spec
    controllers = _controller_managers(rest)
    metrics_servers = _metrics_servers(rest)
    window_s = _flag_s(controllers, "horizontal-pod-autoscaler-downscale-stabilization", DEFAULT_SCALE_DOWN_WINDOW_S)
    readiness_probes = filter(None, (container.readiness_probe for container in pod.running_containers))
    return ScalingSettings(
        metric_resolution_s=_flag_s(metrics_servers, "metric-resolution", DEFAULT_METRIC_RESOLUTION_S),
        sync_period_s=_flag_s(controllers, "horizontal-pod-autoscaler-sync-period", Timings.autoscaler_period_s),
        probe_delay_s=max(map(_probe_delay_s, pod.running_containers), default=0),
        readiness_period_s=max(map(period_s, readiness_probes), default=0),
        up=_rules(scaler, "scaleUp", 0),
        down=_rules(scaler, "scaleDown", round(window_s or DEFAULT_SCALE_DOWN_WINDOW_S)),
    )


def _probe_delay_s(container: Container) -> float:
    probes = filter(None, (container.startup_probe, container.readiness_probe))
    return sum(probe.initial_delay_seconds + period_s(probe) * probe.success_threshold for probe in probes)


def _rules(scaler: HorizontalPodAutoscaler, direction: str, default_window_s: int) -> ScalingRules:
    rules = mapping(scaler.spec.behavior, direction)
    periods = [integer(policy, "periodSeconds") for policy in mappings(rules, "policies")]
    window_s = integer(rules, "stabilizationWindowSeconds", default_window_s)
    return ScalingRules(window_s, max(periods, default=DEFAULT_POLICY_PERIOD_S))


def _controller_managers(rest: Rest) -> list[Pod]:
    with suppress(RestError):  # the objective then says what it assumes
        return rest.items(
            resource_path("pods", "kube-system"), Pod, {"labelSelector": f"component={CONTROLLER_MANAGER}"}
        )
    return []


def _metrics_servers(rest: Rest) -> list[Pod]:
    with suppress(RestError, LookupError):
        return [Pod(spec=metrics_deployment(rest).spec.template.spec)]
    return []


def _flag_s(pods: list[Pod], name: str, default_s: float) -> float | None:
    """Return the longest duration in seconds that the flag `name` has in these pods, or None if there are no pods."""
    return max((duration_s(flags(pod).get(name, "")) or default_s for pod in pods), default=None)
