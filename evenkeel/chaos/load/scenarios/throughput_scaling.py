"""ELA-04: doubling the replicas doubles the throughput, if the pods and not a shared resource are the limit."""

from __future__ import annotations

from evenkeel.base.timing import clock
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.scenario import LoadScenario
from evenkeel.chaos.load.traffic import LoadTraffic

INITIAL_REPLICAS = 2
POD_CPU = "60m"  # each pod's limit, so low that the machine is never the bottleneck
REQUESTS_PER_S = 150.0  # more than twice the replicas can serve
MEASUREMENT_S = 12.0
SETTLE_S = 4.0


class ThroughputScaling(LoadScenario):
    name = "twice-the-pods"
    title = "Twice the pods serve twice as many requests"
    controls = ("ELA-04",)
    variants = {
        "reference": "each pod is limited by its own CPU quota",
        "no-room": "a ResourceQuota that allows only half of the pods",
    }
    estimated_duration_s = 60

    def run(self, context: LoadContext) -> None:
        deployment, service = context.manifest()
        container = deployment["spec"]["template"]["spec"]["containers"][0]
        container["resources"]["requests"]["cpu"] = container["resources"]["limits"]["cpu"] = POD_CPU
        # A pod at its limit responds slowly, and must stay Ready.
        container["readinessProbe"] |= {"timeoutSeconds": 5, "failureThreshold": 10}
        if context.variant == "no-room":
            quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "tight"}}
            context.apply({**quota, "spec": {"hard": {"pods": str(INITIAL_REPLICAS)}}})
        sampled_service = context.deploy(deployment, service)
        traffic = LoadTraffic(
            user="cpu",
            host=context.node_port_url(),
            peak=REQUESTS_PER_S,
            per_user=3,
            hold=120,
            # An unbounded queue would end in timeouts, and measure those instead of the pods' capacity.
            parameters={"timeout": 15, "max_pending": 1},
        )
        context.start_traffic(sampled_service.deployment, traffic)
        context.mark("load", f"{REQUESTS_PER_S:g} requests a second, more than the pods can serve")
        _measure(context, "few", f"{INITIAL_REPLICAS} pods")
        context.scale(sampled_service, 2 * INITIAL_REPLICAS)
        if context.variant == "reference":
            context.wait_ready(sampled_service, 2 * INITIAL_REPLICAS)
            context.mark("ready", f"{2 * INITIAL_REPLICAS} pods Ready")
        _measure(context, "many", f"{2 * INITIAL_REPLICAS} pods")
        context.mark("ended", "the load ends")

    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        rate_before = _throughput(recording, "few")
        rate_after = _throughput(recording, "many")
        evaluation.add_figure(
            "throughput-gain",
            f"{rate_after:.0f} requests a second when {2 * INITIAL_REPLICAS} pods were asked for, "
            f"{rate_before:.0f} with {INITIAL_REPLICAS}",
            rate_after / rate_before if rate_before else None,
            1.6,
            unit="×",
            at_least=True,
        )
        evaluation.add_figure(
            "saturated",
            f"{rate_before:.0f} of {REQUESTS_PER_S:g} requests a second were served by {INITIAL_REPLICAS} pods",
            rate_before or None,
            REQUESTS_PER_S / 2,
            unit="a second",
            detail="" if rate_before <= REQUESTS_PER_S / 2 else "the pods were not the limit: send more requests",
        )


def _measure(context: LoadContext, size: str, description: str) -> None:
    clock.sleep(SETTLE_S)
    context.values[f"{size}_from"] = context.mark("acted", f"measuring {description}")
    clock.sleep(MEASUREMENT_S)
    context.values[f"{size}_to"] = clock.now()


def _throughput(recording: LoadRecording, size: str) -> float:
    start = recording.values[f"{size}_from"]
    end = recording.values[f"{size}_to"]
    successes = [second.ok for second in recording.service.seconds if second.t >= start and second.t + 1 <= end]
    return sum(successes) / len(successes) if successes else 0.0
