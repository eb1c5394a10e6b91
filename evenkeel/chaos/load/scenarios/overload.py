"""ELA-08, overload: excess requests are refused quickly, and core requests are served as before."""

from __future__ import annotations

import math
from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.cpus import usable_cpus
from evenkeel.base.timing import clock
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.generator import affordable_rate
from evenkeel.chaos.load.manifests import TEMPLATE_VARIABLES
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.seconds import TrafficStats, quantile
from evenkeel.chaos.load.traffic import MAX_DURATION_S, LoadTraffic
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.quantities import quantity
from evenkeel.kube.rest import resource_path

SERVICE = "kiosk"
BULK_TRAFFIC_NAME = "bulk"
FRAGILE_TRAFFIC_NAME = "fragile"
BASELINE_DURATION_S = 4.0
OVERLOAD_DURATION_S = 15.0
CORE_RATE = 20.0
BULK_CPU_S = 0.015  # of one request, as in fixtures/applications/kiosk/service.py
MIN_OVERLOAD = 2.0  # times the bulk requests that the pods can serve
MAX_OVERLOAD = 6.0
FRAGILE_RATE = 10.0
REPLICAS = 2


class Overload(LoadScenario):
    name = "overload"
    title = "Bulk requests overload a service while core requests go on"
    controls = ("ELA-08",)
    variants = {
        "haproxy": "HAProxy in front of the service: rate limit, load shedding, degradation, circuit breaker",
        "envoy": "Envoy in front of the service: rate limit, load shedding, circuit breaker",
        "haproxy-without-limits": "HAProxy forwards every request",
        "envoy-without-limits": "Envoy forwards every request",
    }
    estimated_duration_s = 45

    def run(self, context: LoadContext) -> None:
        objects = context.manifest(SERVICE, **gateway_variables(context.variant))
        context.apply(*objects)
        deployment = next(manifest for manifest in objects if manifest["kind"] == "Deployment")
        limits = deployment["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]
        service = context.workload(SERVICE)
        context.watch(service)
        context.wait_ready(service, REPLICAS)
        context.wait_until_serving(within_s=30, path="/core")
        # The other requests last until they are stopped, so that no Locust starts or ends during the flood.
        steady = LoadTraffic(host=context.node_port_url(), peak=CORE_RATE, hold=MAX_DURATION_S)
        core = context.start_traffic(SERVICE, replace(steady, parameters={"path": "/core /core /list"}))
        clock.sleep(BASELINE_DURATION_S)
        rate = flood_rate(REPLICAS * float(quantity(limits["cpu"])), usable_cpus(), core.seconds()[1:])
        fragile = replace(steady, peak=FRAGILE_RATE, per_user=2, parameters={"path": "/fragile"})
        context.start_traffic(FRAGILE_TRAFFIC_NAME, fragile)
        bulk = replace(steady, peak=rate, hold=OVERLOAD_DURATION_S, parameters={"path": "/bulk"})
        flood = context.start_traffic(BULK_TRAFFIC_NAME, bulk)
        began = context.mark("load", f"{rate} bulk requests a second", at=flood.seconds()[0].t)
        flood.wait()
        context.mark("ended", f"the flood, after {clock.now() - began:.0f} s")
        core.stop()
        pods = context.rest.items(resource_path("pods", context.namespace), Pod, {"labelSelector": f"app={SERVICE}"})
        context.values["restarts"] = sum(pod.restarts for pod in pods)

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        track = recording.service
        start, end = recording.span
        bulk = recording.track(BULK_TRAFFIC_NAME).stats_between()
        fragile = recording.track(FRAGILE_TRAFFIC_NAME).stats_between()
        # For the failing backend, a refusal means that the circuit breaker was open.
        refused, short_circuited = (
            stats.statuses.get(429, 0) + stats.statuses.get(503, 0) for stats in (bulk, fragile)
        )
        refusal_p99 = quantile(bulk.failed_latency, 0.99) if refused else None
        description = (
            f"{refused} of {bulk.requests} bulk requests refused with 429 or 503, "
            f"99 % of them within {refusal_p99 or 0:.3f} s"
        )
        evaluation.add_figure("refusal", description, refusal_p99, 0.05, unit="s")
        lost = bulk.failed - refused
        description = f"{lost} bulk requests neither served nor refused: connection closed, or no response"
        evaluation.add_figure("bulk-broken", description, lost, 0)
        baseline_p99, p99 = (track.stats_between(*span).quantile(0.99) for span in ((0.0, start), (start, end)))
        description = f"99 % of core requests within {p99 or 0:.3f} s ({baseline_p99 or 0:.3f} s before)"
        evaluation.add_figure("core", description, p99, 0.3, unit="s")
        evaluation.add_errors("core-failed", track, prefix="core requests: ")
        restarts = recording.values["restarts"]
        evaluation.add_figure(
            "upstream-restarts", f"{restarts:.0f} restart(s) of the service's containers", restarts, 0
        )
        ready = min((sample.ready for sample in track.samples_between(start, end)), default=None)
        description = f"{ready} of {REPLICAS} pods of the service Ready at the worst moment"
        evaluation.add_figure("upstream-ready", description, ready, REPLICAS, at_least=True)
        description = (
            f"{short_circuited} of {fragile.requests} requests to a failing backend were refused without calling it"
        )
        share = short_circuited / fragile.requests if fragile.requests else None
        evaluation.add_figure("broken-circuit", description, share, 0.5, unit="of them", at_least=True)


def flood_rate(pod_cores: float, machine_cores: float, baseline: Sequence[TrafficStats]) -> int:
    """Return the bulk requests a second that this machine can send on time, but always enough for an overload.

    `pod_cores` is the sum of the service's CPU limits. The `baseline` shows how much CPU Locust needs for a request.
    """
    capacity = pod_cores / BULK_CPU_S
    affordable = affordable_rate(machine_cores, baseline)
    return math.ceil(min(max(affordable, MIN_OVERLOAD * capacity), MAX_OVERLOAD * capacity))


def gateway_variables(variant: str) -> dict[str, str]:
    image = variant.partition("-")[0]
    option, suffix = {"haproxy": ("-f", "cfg"), "envoy": ("-c", "yaml")}[image]
    return {"gateway": str(TEMPLATE_VARIABLES[image]), "option": option, "config": f"{variant}.{suffix}"}
