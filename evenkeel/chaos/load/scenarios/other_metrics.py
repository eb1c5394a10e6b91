"""ELA-03: a service is autoscaled by memory, or by an external metric from Prometheus."""

from __future__ import annotations

import urllib3

from evenkeel.base.timing import clock
from evenkeel.chaos.load import keda, metrics_adapter
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import LoadTraffic

MEMORY_LOAD_MB = 250
MEMORY_LOAD_DURATION_S = 35
TARGET_RATE_PER_POD = 10.0  # the autoscaler's target, in requests a second
REQUESTS_PER_S = 25.0
PEAK_DURATION_S = 50.0
SCALE_DOWN_TIMEOUT_S = 75.0


class NonCpuAutoscaling(LoadScenario):
    name = "other-metrics"
    title = "A service scales by memory, or by requests that Prometheus counts"
    controls = ("ELA-03",)
    variants = {
        "external": "KEDA reads the gateway's requests per second from Prometheus",
        "stand-in": "the same with a small adapter of Evenkeel's own, for clusters without KEDA",
        "memory": "memory from the metrics API: one pod uses 250 MB, the target is 100 MB",
        "unserved": "a metric that does not exist: the autoscaler never acts",
    }
    estimated_duration_s = 130

    def run(self, context: LoadContext) -> None:
        if context.variant == "memory":
            context.apply(*context.manifest("consumer"))
            service = _watch_until_ready(context, "consumer")
            _consume_memory(context)
        else:
            keda.deploy_scraped_gateway(context)
            if context.variant == "external":
                keda.require(context)
                prometheus_url = keda.prometheus_url(context)
                context.apply(
                    *context.manifest("by-keda", prometheus=prometheus_url, least=1, per_pod=TARGET_RATE_PER_POD)
                )
            else:
                if context.variant == "stand-in":
                    metrics_adapter.install(context)
                context.apply(*context.manifest("by-metric", per_pod=TARGET_RATE_PER_POD))
            service = _watch_until_ready(context, "sleeper")
            context.wait_until_serving()
            hold = PEAK_DURATION_S / 2 if context.variant == "unserved" else PEAK_DURATION_S
            locust = context.start_traffic(
                service.deployment, LoadTraffic(host=context.node_port_url(), peak=REQUESTS_PER_S, hold=hold)
            )
            context.mark("load", f"{REQUESTS_PER_S:g} requests a second, target {TARGET_RATE_PER_POD:g} per pod")
            locust.wait()
        context.mark("ended", "the load is gone")
        try:
            context.wait_ready(service, 1, SCALE_DOWN_TIMEOUT_S)
        except LoadTestError:  # `evaluate` reports that it never scaled down
            return
        finally:
            # Stop Prometheus from scraping the gateway of this test.
            context.cluster.set_scrape_targets(context.namespace, [])
        context.mark("recovered", "one pod again")

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        track = recording.service
        start, end = recording.span
        max_ready = max((sample.ready for sample in track.samples_between(start)), default=None)
        evaluation.add_figure("grown", f"{max_ready} pod(s) Ready at the most", max_ready, 2, at_least=True)
        decided_at = track.first_time(start, lambda sample: (sample.desired_replicas or 0) > 1)
        evaluation.add_duration("decision", "the autoscaler asked for more pods", start, decided_at, 60, "detected")
        ready_at = track.first_time(start, lambda sample: sample.ready > 1)
        evaluation.add_duration("first-pod-ready", "a second pod was Ready", start, ready_at, 60, "acted")
        if ready_at is not None:
            evaluation.add_duration("shrunk", "one pod was left", end, recording.mark_time("recovered"), 60)
        if track.seconds:
            evaluation.add_errors("errors", track)


def _watch_until_ready(context: LoadContext, service: str) -> SampledDeployment:
    workload = context.workload(service, scaler=service)
    context.watch(workload)
    context.wait_ready(workload, 1)
    return workload


def _consume_memory(context: LoadContext) -> None:
    pool = urllib3.PoolManager(retries=False, timeout=2.0)
    url = f"{context.node_port_url()}/ConsumeMem?megabytes={MEMORY_LOAD_MB}&durationSec={MEMORY_LOAD_DURATION_S}"
    context.wait("the pod accepts the request to use memory", lambda: pool.request("POST", url).status == 200, 20, 0.5)
    context.mark("load", f"{MEMORY_LOAD_MB} MB for {MEMORY_LOAD_DURATION_S} s, target 100 MB per pod")
    clock.sleep(MEMORY_LOAD_DURATION_S)
