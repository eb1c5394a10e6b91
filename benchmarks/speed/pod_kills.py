"""Kills one pod of a web server and verifies the recovery: with plain Chaos Toolkit, pytest and `prove --fault`."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection
from pathlib import Path
from statistics import median

from benchmarks.speed import cluster as clusters
from benchmarks.speed.cluster import kubectl
from benchmarks.speed.commands import BenchmarkError, log, timed
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.versions import IMAGES

NAMESPACE = "benchmark-kills"
BASELINE = "chaos"
REPLICAS = 4
SETTLE_S = 60.0
APPLICATION = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  replicas: {REPLICAS}
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
        - name: web
          image: {IMAGES["agnhost"]}
          args: [netexec, --http-port=8080, --delay-shutdown=5]
          ports: [{{containerPort: 8080}}]
          readinessProbe: {{httpGet: {{path: /healthz, port: 8080}}, periodSeconds: 2, timeoutSeconds: 2}}
          resources: {{requests: {{cpu: 10m, memory: 32Mi}}}}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec:
  type: NodePort
  selector: {{app: web}}
  ports: [{{port: 80, targetPort: 8080}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{name: web}}
spec:
  maxUnavailable: 1
  selector: {{matchLabels: {{app: web}}}}
"""
POLICY = f"""\
disruption: {{disposable_data: [{NAMESPACE}/*]}}
probes: {{{NAMESPACE}/web: [{{path: /}}]}}
"""
TEST = """\
from contextlib import closing
from http.client import HTTPConnection


def get_home_page():
    with closing(HTTPConnection("{host}", {port}, timeout=2)) as connection:
        connection.request("GET", "/")
        assert connection.getresponse().status == 200


def test_a_lost_pod_causes_at_most_a_short_outage(chaos):
    with chaos.client(get_home_page) as calls:
        with chaos.fault("pod-kill", app="{namespace}/web") as kill:
            kill.wait_for_recovery(within_s=60)
    assert calls.max_outage_s < 5
"""


def _activity(kind: str, module: str, function: str, **arguments: object) -> dict[str, object]:
    provider = {"type": "python", "module": f"chaosk8s.{module}", "func": function}
    return {"type": kind, "name": function, "provider": provider | {"arguments": {"ns": NAMESPACE, **arguments}}}


EXPERIMENT = {
    "title": "A killed pod is replaced",
    "description": "It uses only chaostoolkit-kubernetes, and sends no request.",
    "steady-state-hypothesis": {
        "title": "All replicas are available",
        "probes": [
            _activity("probe", "deployment.probes", "deployment_available_and_healthy", name="web")
            | {"tolerance": True}
        ],
    },
    "method": [
        _activity("action", "pod.actions", "terminate_pods", label_selector="app=web", grace_period=0),
        _activity("probe", "deployment.probes", "deployment_not_fully_available", name="web"),
        _activity("probe", "deployment.probes", "deployment_fully_available", name="web"),
    ],
}


def _with_chaos_toolkit(cluster: Cluster, directory: Path) -> float:
    variables = {"KUBECONFIG": str(cluster.kubeconfig), "KUBERNETES_CONTEXT": cluster.name}
    command = ["chaos", "--no-version-check", "--no-log-file", "run", "experiment.json"]
    seconds = timed(command, directory, variables=variables).seconds
    journal = directory / "journal.json"
    # A failed step of the method does not change the exit code.
    if any(step["status"] != "succeeded" for step in json.loads(journal.read_text())["run"]):
        raise BenchmarkError(f"a step of Chaos Toolkit failed; see {journal}")
    return seconds


def _with_pytest(cluster: Cluster, directory: Path) -> float:
    return timed(["pytest", "-pevenkeel.testing", "test_kill.py", *_options(cluster)], directory).seconds


def _with_prove(cluster: Cluster, directory: Path) -> float:
    command = ["evenkeel", "prove", "--fault=pod-kill", f"--app={NAMESPACE}/web", *_options(cluster)]
    return timed(command, directory).seconds


def _options(cluster: Cluster) -> list[str]:
    return [f"--context={cluster.name}", "--allow-disruption", "--policy=policy.yaml"]


TOOLS: dict[str, Callable[[Cluster, Path], float]] = {
    BASELINE: _with_chaos_toolkit,
    "pytest": _with_pytest,
    "fault": _with_prove,
}


def measure(cluster: Cluster, directory: Path, tools: Collection[str], rounds: int) -> dict[str, float]:
    """Return the median seconds of each tool and of the baseline. They take turns, after a round that fills caches."""
    directory.mkdir()
    seconds: dict[str, list[float]] = {tool: [] for tool in TOOLS if tool in (BASELINE, *tools)}
    with clusters.namespace(cluster, NAMESPACE):
        kubectl(cluster, "apply", f"-n{NAMESPACE}", "-f-", stdin=APPLICATION)
        _write_files(cluster, directory)
        for number in range(rounds + 1):
            for tool, times in seconds.items():
                _await_rest(cluster)
                times.append(TOOLS[tool](cluster, directory))
                log(f"pod kill, {f'round {number} of {rounds}' if number else 'warm-up'}, {tool}: {times[-1]:.1f} s")
    return {tool: median(times[1:]) for tool, times in seconds.items()}


def _write_files(cluster: Cluster, directory: Path) -> None:
    port = kubectl(cluster, "get", "service/web", f"-n{NAMESPACE}", "-ojsonpath={.spec.ports[0].nodePort}")
    files = {
        "experiment.json": json.dumps(EXPERIMENT, indent=2),
        "test_kill.py": TEST.format(host=clusters.workers(cluster)[0].address, port=int(port), namespace=NAMESPACE),
        "pytest.ini": "",
        "policy.yaml": POLICY,
    }
    for name, text in files.items():
        (directory / name).write_text(text)


def _await_rest(cluster: Cluster) -> None:
    """Wait until the killed pod and a run's own namespace are gone, so that no tool pays for the one before it."""
    clusters.await_workloads(cluster, NAMESPACE)
    for _ in attempts(SETTLE_S, every_s=1.0):
        pods = kubectl(cluster, "get", "pods", f"-n{NAMESPACE}", "-oname").split()
        ending = kubectl(cluster, "get", "namespaces", "--field-selector=status.phase=Terminating", "-oname")
        if len(pods) == REPLICAS and not ending.strip():
            return
    raise BenchmarkError(f"a pod of {NAMESPACE} or a namespace is still terminating after {SETTLE_S:.0f} s")
