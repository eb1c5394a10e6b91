"""ELA-05: a service is scaled up and down by hand under load."""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.generator import fitted_rates
from evenkeel.chaos.load.manifests import remove_rollout_safeguards
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import LoadTraffic

INITIAL_REPLICAS = 2
SCALED_REPLICAS = 5
REQUESTS_PER_S = 100.0


class ManualScaling(LoadScenario):
    name = "manual-scaling"
    title = "A service is scaled up and down by hand under load"
    controls = ("ELA-05",)
    variants = {
        "graceful": "pods that keep serving until clients know that they are terminating",
        "careless": "pods without a readiness probe or a grace period: requests are lost",
    }
    estimated_duration_s = 45

    def run(self, context: LoadContext) -> None:
        deployment, service = context.manifest()
        if context.variant == "careless":
            remove_rollout_safeguards(deployment, service)
        sampled_service = context.deploy(deployment, service)
        [rate] = fitted_rates(REQUESTS_PER_S)
        context.start_traffic(sampled_service.deployment, LoadTraffic(host=context.node_port_url(), peak=rate, hold=90))
        clock.sleep(4)
        context.mark("load", f"{rate} requests a second")
        for size in (SCALED_REPLICAS, INITIAL_REPLICAS):
            context.scale(sampled_service, size)
            context.wait_ready(sampled_service, size)
            context.mark("ready", f"{size} pods Ready")
            clock.sleep(3)
        context.mark("ended", "the load ends")

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        track = recording.service
        start, end = recording.span
        evaluation.add_errors("errors", track, start)
        max_ready = max((sample.ready for sample in track.samples_between(start, end)), default=None)
        evaluation.add_figure(
            "scaled-to", f"up to {max_ready} pods were Ready", max_ready, SCALED_REPLICAS, at_least=True
        )
