"""Sends one of the policy's requests to the user's service, often enough to make its autoscaler add pods."""

from __future__ import annotations

import math
from contextlib import suppress

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile.fields import Probe
from evenkeel.chaos.clients.probes import routes, user_probes
from evenkeel.chaos.load import scaling_confirmation
from evenkeel.chaos.load.context import LoadContext, NotApplicableError
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.manifests import NODE_PORTS
from evenkeel.chaos.load.sampler import Workload
from evenkeel.chaos.load.scaling_objectives import total_s
from evenkeel.chaos.load.traffic import MAX_DURATION_S, RunningTraffic, Traffic
from evenkeel.chaos.safety.rollback import rollback, rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.snapshot.views.usage import millicores
from evenkeel.model.simulation.builders.scaling import cpu_targets

BASE_RATE = 1.0  # requests a second
MAX_RATE = 300.0  # Locust shares its machine with the nodes
WARMUP_S = 6.0
WANTED_USAGE = 1.5  # times the autoscaler's target
CLEAR_USAGE = 1.25  # beyond the tolerance of 10 % within which an autoscaler does nothing
FAILED_BELOW_TARGET = "failed-below-target"  # the requests that failed at the rates that were too low
MAX_GROWTH = 10.0
STEPS = 3  # the changes of the replicas that the traffic leaves time for, in each direction


def start(context: LoadContext, subject: Workload) -> RunningTraffic:
    """Start traffic that exceeds the CPU target, and return it. The rate is raised in steps until it does.

    Raises:
        NotApplicableError: Requests can't drive this autoscaler, or the policy has none for its Service.
        LoadTestError: The service is not idle, does not respond, or stays below its target at `MAX_RATE`.
    """
    scaler = context.rest.get(subject.scaler_path, HorizontalPodAutoscaler)
    deployment = context.rest.get(subject.deployment_path, Deployment)
    targets = dict(cpu_targets(scaler, deployment.spec.template.spec))
    if not targets or any(not str(each.get("type")).endswith("Resource") for each in scaler.spec.metrics or ()):
        raise NotApplicableError("its autoscaler has no CPU target, or needs a metrics adapter")
    if scaler.min_replicas == scaler.max_replicas:
        raise NotApplicableError("its autoscaler has equal minReplicas and maxReplicas")
    probe = _expose(context, deployment)
    scaling = context.scaling

    def read() -> HorizontalPodAutoscaler:
        return context.rest.get(subject.scaler_path, HorizontalPodAutoscaler)

    def has_scaled() -> bool:
        return (read().status.desired_replicas or 0) > scaler.min_replicas

    decision_s, cool_s = (
        total_s(scaling.until_decision(scaling.up)),
        total_s(scaling.until_decision(scaling.down, STEPS)),
    )
    progress.report(f"waiting until {subject} is idle")
    with suppress(LoadTestError):  # the test then shows that the autoscaler does not react
        context.wait("it has metrics", lambda: _usage(read(), targets) is not None, 2 * decision_s, 1.0)
    context.wait(
        f"{subject} is at its minimum without load; raise its CPU requests", lambda: not has_scaled(), cool_s, 1.0
    )
    scaling_confirmation.wait_for_removed_pods(context, subject)
    hold_s = total_s(scaling.until_ready(STEPS))
    traffic = Traffic(
        shape="step",
        host=context.node_port_url(),
        peak=round(probe.rate),
        base=BASE_RATE,
        per_user=BASE_RATE,
        parameters={"path": probe.path or "/"},
        warm=WARMUP_S,
        hold=hold_s,
        cool=max(0.0, min(cool_s, MAX_DURATION_S - WARMUP_S - hold_s)),
    )
    while True:
        progress.report(f"sending {traffic.peak:g} requests a second to {subject}")
        locust = context.start_traffic(subject.deployment, traffic)
        with suppress(LoadTestError):
            context.wait("it scales up", has_scaled, WARMUP_S + decision_s, 1.0)
        usage = _usage(read(), targets)
        if has_scaled() or usage is None or usage >= CLEAR_USAGE:
            progress.report(f"watching {subject} scale up, and down after the load")
            return locust
        locust.stop()
        failed = sum(second.failed for second in locust.seconds())
        context.values[FAILED_BELOW_TARGET] = context.values.get(FAILED_BELOW_TARGET, 0) + failed
        traffic = replace(traffic, peak=next_rate(traffic.peak, usage))


def next_rate(rate: float, usage: float) -> float:
    """Return the rate to try after `rate` has caused `usage` times the target. Raises `LoadTestError` at the limit."""
    if rate >= MAX_RATE:
        raise LoadTestError(
            f"{rate:g} requests a second used only {usage:.0%} of the CPU target; "
            "put a costlier request first under `probes`, or lower the CPU request for this test"
        )
    return min(MAX_RATE, math.ceil(rate * min(MAX_GROWTH, WANTED_USAGE / usage if usage else MAX_GROWTH)))


def _usage(scaler: HorizontalPodAutoscaler, targets: dict[str, float]) -> float | None:
    """Return the CPU usage that the autoscaler sees, as a multiple of its target; None if it sees none."""
    metrics = filter(None, (each.resource or each.container_resource for each in scaler.status.current_metrics or ()))
    of_cpu = (each for each in metrics if each.name == "cpu" and targets.get(each.container))
    return max((millicores(each.current.average_value or 0) / targets[each.container] for each in of_cpu), default=None)


def _expose(context: LoadContext, deployment: Deployment) -> Probe:
    """Create a NodePort Service through which Locust can send the policy's first GET request, and return that."""
    services = context.rest.items(resource_path("services", deployment.namespace), Service)
    requests = [
        (service, probe)
        for service in services
        if routes.selects(service, deployment.spec.template)
        for probe in context.profile.probes.get("/".join(service.key), ())
        if _is_plain(probe)
    ]
    if not requests:
        raise NotApplicableError("`probes` in the policy has no GET request without headers for its Service")
    service, probe = requests[0]
    port = {"port": 80, "targetPort": user_probes.service_port(probe, service).target, "nodePort": NODE_PORTS[0]}
    metadata = {"namespace": service.namespace, "name": context.namespace}
    context.record_rollback(rollback(remove_service, f"remove Service {context.namespace}", context.cluster, metadata))
    spec = {"type": "NodePort", "selector": service.spec.selector, "ports": [port]}
    context.rest.post(resource_path("services", service.namespace), {"metadata": metadata, "spec": spec})
    context.wait_until_serving(path=probe.path or "/")
    return probe


def _is_plain(probe: Probe) -> bool:
    extras = (probe.url, probe.headers, probe.bearer_token, probe.password, probe.body)
    expects_success = str(probe.expect_status or 200).startswith("2")
    return expects_success and probe.type in (None, "http") and probe.method in ("", "GET") and not any(extras)


@rollback_action("delete-load-service")
def remove_service(cluster: Cluster, namespace: str, name: str) -> None:
    """Delete the Service through which a load test reached the user's pods. Raises `RestError`."""
    Rest.for_cluster(cluster).delete(resource_path("services", namespace, name))
