"""Compare the address of a Service with a client in the cluster.

    python benchmarks/addresses.py [--cluster lab] [--only pod-kill ...]

The cluster needs three control-plane nodes and two workers. The application has one pod, so that each fault on it
causes an outage. Both clients open ten connections a second, and wait for one second at most.
"""

from __future__ import annotations

import argparse
import asyncio
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import median

import psutil
import uvloop
import yaml
from msgspec.structs import replace

from evenkeel.chaos.clients.client import running
from evenkeel.chaos.experiment.conclusion import collection

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.addresses.process import forwarder, measured
from evenkeel.chaos.clients.helper_pods import AGNHOST_IMAGE
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.latency import quantile
from evenkeel.chaos.history.probe import Probe
from tests.staging.namespace import Staging

FAULTS = ("rolling-update", "pod-kill", "node-power-cut", "master-power-cut")
NAMESPACE = "address-benchmark"
SERVICE = f"{NAMESPACE}/web"
BASELINE_S = 5.0
RATE, LOAD_S, USERS = 1000, 30, 50
APPLICATION = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  strategy: {{rollingUpdate: {{maxUnavailable: 1, maxSurge: 0}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      tolerations: [{{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}}]
      containers:
        - name: web
          image: {AGNHOST_IMAGE}
          args: [netexec]
          readinessProbe: {{httpGet: {{port: 8080}}, initialDelaySeconds: 3, periodSeconds: 1, timeoutSeconds: 5}}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{selector: {{app: web}}, ports: [{{port: 8080}}]}}
"""


def compare(name: str, settings: Settings, requests: Sequence[Probe]) -> str:
    """Inject a fault under the client in the cluster and that at the address, and return a row of the table."""
    experiment, fault = runner.find_experiment(name)
    block = Block(run := preparation.open_run(experiment, settings, fault))
    series = []
    with block.opened():
        block.prepare()
        with running(probes.patient(run.context, requests, run.disrupted_nodes)) as sender:
            time.sleep(BASELINE_S)
            block.start()
            block.wait_for_recovery()
            time.sleep(probes.HANG_S + BASELINE_S)
            series = sender.requests()
    if not series:
        return f"| {name} | {collection.conclude(block.history).result().reason} |"
    inside, outside = series[0].history, measured(series[1].history)

    def usual_ms(history: CallHistory) -> float:
        return 1000 * median(call.duration_s for call in history.between(0, run.times.injected))

    outages = [compute_outage(history.calls, requests[0].interval_s) for history in (inside, outside)]
    cells = " | ".join(f"{outage.longest:.1f} s ({outage.failed} failed)" for outage in outages)
    unmeasured_s = sum(end - start for start, end in outside.unmeasured)
    return f"| {name} | {cells} | {unmeasured_s:.1f} s | {usual_ms(outside) - usual_ms(inside):.1f} ms |"


async def user(address: tuple[str, int], delay_s: float, *, keep_alive: bool) -> list[Call]:
    """Send one user's share of the requests."""
    calls, first, writer = [], time.monotonic() + delay_s, None
    for number in range(RATE * LOAD_S // USERS):
        await asyncio.sleep(first + number * USERS / RATE - time.monotonic())
        start = time.monotonic()
        if writer is None:
            reader, writer = await asyncio.open_connection(*address)
        writer.write(b"GET /echo?msg=pong HTTP/1.1\r\nHost: web\r\n\r\n")
        await reader.readuntil(b"pong")
        calls.append(Call("request", start, time.monotonic() - start))
        if not keep_alive:
            writer.close()
            writer = None
    return calls


async def load(address: tuple[str, int], *, keep_alive: bool) -> str:
    """Send `RATE` requests a second, and describe the result. A failed request ends the benchmark."""
    [process] = [child for child in psutil.Process().children() if "forwarder" in " ".join(child.cmdline())]
    memory, cpu_s = process.memory_info().rss, sum(process.cpu_times()[:2])
    users = await asyncio.gather(*(user(address, index / RATE, keep_alive=keep_alive) for index in range(USERS)))
    history = CallHistory.of(call for calls in users for call in calls)
    seconds, durations = history.end - history.start, sorted(call.duration_s for call in history.calls)
    return (
        f"{'Kept-alive' if keep_alive else 'New'} connections: {len(durations) / seconds:.0f} requests a second, "
        f"median {1000 * median(durations):.1f} ms, p99 {1000 * quantile(durations, 0.99):.0f} ms, "
        f"{sum(map(forwarder.gaps().hides, history.calls))} unmeasured. "
        f"The forwarder used {(sum(process.cpu_times()[:2]) - cpu_s) / seconds:.2f} cores, "
        f"and grew from {memory >> 20} to {process.memory_info().rss >> 20} MiB."
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cluster", default="lab")
    parser.add_argument("--only", nargs="*", default=FAULTS)
    options = parser.parse_args()
    settings = Settings(cluster=options.cluster, app=SERVICE, allow_disruption=True, accept_outage=True)
    cluster = settings.open_cluster()
    preparation.require_permission(settings)
    with Staging(cluster, NAMESPACE, Path()).created() as namespace:
        namespace.cleanup.callback(runner.clean_up, settings)
        namespace.deploy(*yaml.safe_load_all(APPLICATION))
        host, port = relay.connect(cluster, SERVICE)
        for keep_alive in (True, False):
            print(uvloop.run(load((host, port), keep_alive=keep_alive)), flush=True)
        cluster_ip = namespace.kubectl("get", "service/web", "-ojsonpath={.spec.clusterIP}")
        inside = Probe(name="inside", url=f"http://{cluster_ip}:8080/", interval_s=0.1, timeout_s=1.0)
        outside = replace(inside, name="address", url=f"http://{host}:{port}/", outside=True)
        print("\n| Fault | Outage in the cluster | At the address | Unmeasured | Added to the median |")
        print("| --- | --: | --: | --: | --: |")
        for name in options.only:
            print(compare(name, settings, [inside, outside]), flush=True)


if __name__ == "__main__":
    main()
