"""Under Locust, an estimated overload after a node failure happens, and the recommended replicas prevent it."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from typer.testing import CliRunner

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Scenario
from evenkeel.base.result.measurement import LOAD_CHECK, TRAFFIC_KIND
from evenkeel.base.result.model import Experiment
from evenkeel.chaos.prove.run.peak_load import SATURATION_CHECK
from evenkeel.cli import prove
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.kube.objects.metrics import PodMetrics
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.kube.snapshot.usage import RecordedUsage, Usage, UsageSource
from evenkeel.kube.snapshot.views.usage import millicores
from evenkeel.lab.lab import Lab
from evenkeel.prometheus import cpu_usage
from evenkeel.report.runs import find_run_file, read_run
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="prove"), pytest.mark.usefixtures("broken_workload")]

NODE_PORT = 30089
WORKERS = 3
LIMIT_MILLICORES = 100  # so small that the cgroup is the bottleneck, and not the machine
PEAK_MILLICORES = 165  # well above one pod: a saturated Go server spends less CPU on each request
TOLERATION_S = 40
DETECTION_S = 20  # until the dead node gets no requests, and those that it got have timed out
WORK = "/dial?host=127.0.0.1&port=8080&protocol=http&request=hostname&tries=20"  # netexec calls itself
LOCUSTFILE = f"""
import random, time
from locust import FastHttpUser, task

class Visitor(FastHttpUser):
    network_timeout = connection_timeout = 6
    default_headers = {{"Connection": "close"}}

    def on_start(self):
        time.sleep(random.uniform(0, 3))

    def wait_time(self):  # a slow response does not lower the rate until it takes the whole period
        return max(0, self.started + random.uniform(2.5, 3.5) - time.monotonic())

    @task
    def work(self):
        self.started = time.monotonic()
        self.client.get("{WORK}", name="work")
"""


@pytest.fixture
def namespace(lab: Lab) -> Iterator[str]:
    """A new namespace with the Service `web`, whose two CPU-bound pods are on different nodes."""
    rest = Rest.for_cluster(lab)
    name = f"busy-{secrets.token_hex(2)}"
    labels = {"app": "web"}
    container = {
        "name": "web",
        "image": IMAGES["agnhost"],
        "args": ["netexec", "--http-port=8080"],
        "env": [{"name": "GOMAXPROCS", "value": "1"}],
        "ports": [{"containerPort": 8080}],
        "resources": {"limits": {"cpu": f"{LIMIT_MILLICORES}m"}},
        "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 2},
    }
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": labels}}
    spec = {
        "containers": [container],
        "terminationGracePeriodSeconds": 1,
        "tolerations": [
            {
                "key": f"node.kubernetes.io/{state}",
                "operator": "Exists",
                "effect": "NoExecute",
                "tolerationSeconds": TOLERATION_S,
            }
            for state in ("unreachable", "not-ready")
        ],
        "topologySpreadConstraints": [spread | {"whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor"}],
    }
    deployment = {
        "replicas": 2,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec},
    }
    service = {
        "type": "NodePort",
        "selector": labels,
        "ports": [{"port": 80, "targetPort": 8080, "nodePort": NODE_PORT}],
    }
    rest.post("/api/v1/namespaces", {"metadata": {"name": name}})
    try:
        rest.post(f"/apis/apps/v1/namespaces/{name}/deployments", {"metadata": {"name": "web"}, "spec": deployment})
        rest.post(f"/api/v1/namespaces/{name}/services", {"metadata": {"name": "web"}, "spec": service})
        wait_for_pods(rest, name, 2)
        yield name
    finally:
        rest.delete(f"/api/v1/namespaces/{name}")


def wait_for_pods(rest: Rest, namespace: str, count: int) -> None:
    def are_spread() -> bool:
        pods = rest.items(f"/api/v1/namespaces/{namespace}/pods", Pod)
        nodes = [pod.spec.node_name for pod in pods if pod.ready]
        return len(pods) == len(nodes) == count and len(set(nodes)) == min(count, WORKERS)

    wait(f"{count} pods are Ready and spread over the nodes", are_spread, 90)


def wait_for_idle_metrics(rest: Rest, namespace: str, count: int) -> None:
    """Until then the metrics API reports the backlog of the last overload, which would count as today's load."""

    def are_idle() -> bool:
        pods = rest.items(f"/apis/metrics.k8s.io/v1beta1/namespaces/{namespace}/pods", PodMetrics)
        used = sum(millicores(container.usage.cpu) for pod in pods for container in pod.containers or ())
        return len(pods) == count and used < PEAK_MILLICORES / 2

    wait("the metrics API reports idle pods", are_idle, 120)


def fail_a_node(lab: Lab, namespace: str, folder: Path, *options: str) -> tuple[Cell, Experiment, float]:
    """Return the estimate, the experiment, and the seconds for which the requests of Locust kept failing."""
    folder.mkdir()
    url = lab.node_port_url(NODE_PORT)
    (folder / "locustfile.py").write_text(LOCUSTFILE)
    policy = {
        "extends": "lab",
        "recovery_budget_s": 30,
        "budgets": {"F-04": {"app": DETECTION_S, "replacement-ready": 90}},
        "probes": {f"{namespace}/web": [{"url": f"{url}{WORK}", "rate": 2, "timeout_s": 2}]},
        "traffic": {"locustfile": "locustfile.py", "host": url, "users": 30, "timeout_s": 2},
    }
    (folder / "policy.yaml").write_text(yaml.safe_dump(policy))
    arguments = [f"{namespace}/web", "--scenario=node", "--allow-disruption", "--cluster=lab", *options]
    result = CliRunner().invoke(prove.app, [*arguments, f"--policy={folder}/policy.yaml", f"--run-dir={folder}/run"])
    print(result.output)  # noqa: T201  # the figures, for `pytest -s` and for a failure
    run = read_run(find_run_file(folder / "run"))
    assert run.matrix is not None
    [row] = [row for row in run.matrix.rows if row.name == f"{namespace}/web"]
    [cell] = [cell for cell in row.cells if cell.scenario is Scenario.NODE]
    [experiment] = run.experiments
    [traffic] = [request for request in experiment.targets if request.kind == TRAFFIC_KIND]
    return cell.estimate, experiment, traffic.affected_s


def test_an_estimated_overload_happens_and_the_recommended_replicas_prevent_it(
    lab: Lab, namespace: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    peak = Usage(f"Deployment {namespace}/web", UsageSource.PROMETHEUS, {"web": PEAK_MILLICORES})
    monkeypatch.setattr(cpu_usage, "weekly_peaks", lambda *_: RecordedUsage([peak]))  # the lab has no last week

    # The survivor may fail every request for a while. Unless that is accepted, the fault would end early.
    estimate, experiment, failing_s = fail_a_node(lab, namespace, tmp_path / "two", "--accept-outage")
    cause = estimate.causes[0]
    checks = {check.name: check for check in experiment.checks}
    assert cause.code is CauseCode.OVERLOAD
    assert (checks[LOAD_CHECK].verdict, checks[SATURATION_CHECK].verdict) == ("pass", "pass")
    assert failing_s >= TOLERATION_S

    assert cause.patch is not None
    rest = Rest.for_cluster(lab)
    rest.merge(f"/apis/apps/v1/namespaces/{namespace}/deployments/web", {"spec": cause.patch.manifest["spec"]})
    replicas = cause.patch.manifest["spec"]["replicas"]
    wait_for_pods(rest, namespace, replicas)
    wait_for_idle_metrics(rest, namespace, replicas)
    users = checks[LOAD_CHECK].message.split()[-2]
    estimate, _, failing_s = fail_a_node(lab, namespace, tmp_path / "recommended", f"--locust-users={users}")
    assert CauseCode.OVERLOAD not in [cause.code for cause in estimate.causes]
    assert failing_s <= DETECTION_S
