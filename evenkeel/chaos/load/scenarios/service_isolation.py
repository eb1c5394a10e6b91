"""ELA-11: one service is scaled and updated; its neighbour must not be affected."""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.generator import fitted_rates
from evenkeel.chaos.load.manifests import NODE_PORTS
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import LoadTraffic

NEIGHBOUR_SERVICE = "neighbour"
REPLICAS = 2
SCALED_REPLICAS = 4
REQUESTS_PER_S = 80.0
NEIGHBOUR_RATE = 30.0


class ServiceIsolation(LoadScenario):
    name = "apart"
    title = "Scaling and updating one service leaves its neighbour alone"
    controls = ("ELA-11",)
    variants = {
        "reference": "each service has manifests and versions of its own",
        "one-version": "a chart that writes the release's version into every service: all are updated",
    }
    estimated_duration_s = 60

    def run(self, context: LoadContext) -> None:
        service = context.deploy(*context.manifest())
        neighbour = context.deploy(*context.manifest(name=NEIGHBOUR_SERVICE, node_port=NODE_PORTS[1]), port_index=1)
        rate, neighbour_rate = fitted_rates(REQUESTS_PER_S, NEIGHBOUR_RATE)
        context.start_traffic(service.deployment, LoadTraffic(host=context.node_port_url(), peak=rate, hold=180))
        context.start_traffic(
            NEIGHBOUR_SERVICE, LoadTraffic(host=context.node_port_url(1), peak=neighbour_rate, hold=180)
        )
        clock.sleep(4)
        context.mark("load", f"{rate} requests a second at the service, {neighbour_rate} at its neighbour")
        context.scale(service, SCALED_REPLICAS)
        context.wait_ready(service, SCALED_REPLICAS)
        context.mark("acted", "released")
        version = {"spec": {"template": {"metadata": {"annotations": {"evenkeel.dev/version": "2"}}}}}
        context.patch(service, version)
        if context.variant == "one-version":
            context.patch(neighbour, version)
        context.wait_ready(service, SCALED_REPLICAS)
        context.mark("ready", "released: complete")
        context.scale(service, REPLICAS)
        context.wait_ready(service, REPLICAS)
        clock.sleep(2)
        context.mark("ended", "the load ends")

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        start, end = recording.span
        neighbour = recording.track(NEIGHBOUR_SERVICE)
        samples = neighbour.samples_between(start, end)
        generations = len({sample.generation for sample in samples})
        pods = sorted({pod.name for sample in samples for pod in sample.pods})
        evaluation.add_errors("neighbour-errors", neighbour, start, prefix="at the neighbour ")
        evaluation.add_figure(
            "neighbour-versions", f"the neighbour's Deployment had {generations} generation(s)", generations or None, 1
        )
        evaluation.add_figure(
            "neighbour-pods", f"pods of the neighbour that were seen: {', '.join(pods)}", len(pods) or None, REPLICAS
        )
        max_ready = max((sample.ready for sample in recording.service.samples_between(start, end)), default=None)
        evaluation.add_figure(
            "subject-scaled",
            f"the service itself was scaled to {max_ready} and released",
            max_ready,
            SCALED_REPLICAS,
            at_least=True,
        )
        before, during = (neighbour.stats_between(*span).quantile(0.99) or 0.0 for span in ((0.0, start), (start, end)))
        description = f"p99 at the neighbour was {during * 1000:.0f} ms, before {before * 1000:.0f} ms"
        evaluation.add_figure("neighbour-p99", description, round(during, 4), unit="s")
