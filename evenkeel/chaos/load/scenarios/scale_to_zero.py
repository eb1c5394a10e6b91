"""ELA-07: an idle service is scaled to zero, and the first request after idle is served."""

from __future__ import annotations

from evenkeel.chaos.load import keda
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import LoadTraffic

SERVICE = "sleeper"
REQUESTS_PER_S = 4.0
PEAK_DURATION_S = 12.0


class ScaleToZero(LoadScenario):
    name = "scale-to-zero"
    title = "A request wakes a service that was scaled to zero"
    controls = ("ELA-07",)
    variants = {
        "holding": "the gateway holds requests until a pod is Ready",
        "refusing": "the gateway does not hold requests: the first ones fail",
    }
    estimated_duration_s = 90

    def run(self, context: LoadContext) -> None:
        keda.require(context)
        keda.deploy_scraped_gateway(context, retries=keda.GATEWAY_RETRIES if context.variant == "holding" else 0)
        context.apply(*context.manifest("by-keda", prometheus=keda.prometheus_url(context), least=0, per_pod=50))
        context.wait_until_serving(path="/gateway-alive")
        service = context.workload(SERVICE, scaler=SERVICE)
        context.watch(service, 0.25)
        context.wait_ready(service, 0)
        context.mark("ready", "0 pods: no requests")
        traffic = LoadTraffic(
            host=context.node_port_url(),
            peak=REQUESTS_PER_S,
            per_user=1,
            hold=PEAK_DURATION_S,
            parameters={"timeout": 30},
        )
        context.start_traffic(SERVICE, traffic).wait()
        context.mark("ended", "the requests end")
        context.wait_ready(service, 0)
        context.cluster.set_scrape_targets(context.namespace, [])
        context.mark("recovered", "0 pods again")

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        track = recording.service
        idle_at, ended, idle_again_at = (recording.mark_time(kind) or 0.0 for kind in ("ready", "ended", "recovered"))
        began = next((float(second.t) for second in track.seconds if second.planned_requests), idle_at)
        if any(sample.ready for sample in track.samples_between(idle_at, began)):
            evaluation.add_figure("cold-start", "a pod was still Ready when the first request came", None, 15)
            return
        evaluation.add_errors("lost", track)
        cold_start_s = track.stats_between().quantile(1.0)
        evaluation.add_figure(
            "cold-start",
            f"the slowest request, one that woke the service, took {cold_start_s or 0:.2f} s",
            cold_start_s,
            15,
            unit="s",
        )
        ready = track.first_time(began, lambda sample: sample.ready > 0)
        evaluation.add_duration("first-pod-ready", "a pod was Ready", began, ready, 15, "acted")
        evaluation.add_duration("back-to-zero", "there was no pod again", ended, idle_again_at, 60)
