"""A real API server with the application `web`, and runs against it that each have a machine of their own."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import psutil
import pytest
from typer.testing import CliRunner

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.safety import lease
from evenkeel.cli.cluster import app
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests import apiserver
from tests.apiserver import ApiServer
from tests.chaos.run_process import INTERRUPTIBLE, ROOT
from tests.testing.test_own_changes import CONTAINERS, LABELS, READY, Shop

NODES = ("/api/v1/nodes/a", "/api/v1/nodes/b")
PASSWORD = "hunter2"
PROBE = {"httpGet": {"path": "/", "port": 80, "httpHeaders": [{"name": "Authorization", "value": PASSWORD}]}}
PROGRAM = """
import json, sys, time
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.faults.fault import experiment_of
from evenkeel.chaos.faults.changes.patch import NamedObject, Patch
from evenkeel.chaos.new_pods import evidence
from evenkeel.chaos.safety import lease
from evenkeel.kube.rest import Rest

evidence.STARTED = 0  # so that the pods count as new ones: no kubelet would run a canary
lease.RENEW_INTERVAL_S, lease.DURATION_S = 0.3, 1
change, settings = sys.argv[1], Settings(**json.loads(sys.argv[2]))
if change == "endpoint":
    cluster = settings.open_cluster()
    service = NamedObject.find(Rest.for_cluster(cluster), f"service/{settings.app}", "")
    fault = Patch(service, {"spec": {"selector": {"evenkeel.dev/away": "true"}}}, cluster.confined_to)
    experiment = experiment_of(fault)
else:
    name, target = {"cordon": ("node-drain", ""), "rollout": ("rolling-update", "bad")}[change]
    experiment, fault = runner.find_experiment(name, target)
block = Block(preparation.open_run(experiment, settings, fault))
with block.opened():
    block.prepare()
    block.start()
    time.sleep(600)
runner.clean_up(settings)
result = collection.conclude(block.history).result()
print("RESULT", result.verdict, result.reason)
"""


@pytest.fixture(scope="module")
def server() -> Iterator[ApiServer]:
    with apiserver.running() as running:
        rest = Rest.for_cluster(KubeconfigCluster.open(running.kubeconfig, None))
        for name in "ab":
            rest.post("/api/v1/nodes", {"metadata": {"name": name}, "spec": {"providerID": name}, "status": READY})
            rest.merge(f"/api/v1/nodes/{name}", {"spec": {"taints": None}})
        rest.post("/api/v1/namespaces", {"metadata": {"name": "evenkeel"}})  # nothing here could finish its deletion
        yield running


class Cluster:
    """The server with one test's namespace, an administrator, and an account with `edit` in that namespace."""

    def __init__(self, server: ApiServer, folder: Path) -> None:
        self.server, self.folder = server, folder
        self.admin = server.write_kubeconfig(folder / "admin", {"token": server.token})
        self.rest = Rest.for_cluster(KubeconfigCluster.open(self.admin, None))
        self.shop = shop = Shop(self.rest, f"shop-{secrets.token_hex(4)}")
        self.rest.post("/api/v1/namespaces", {"metadata": {"name": shop.namespace}})
        shop.create("serviceaccounts", "default")
        self.service = shop.create("services", spec={"selector": LABELS, "ports": [{"port": 80}]})
        containers = [{"name": "side", "image": "side:1"}, {"name": "web", "image": "web:1", "readinessProbe": PROBE}]
        template = {"metadata": {"labels": LABELS}, "spec": CONTAINERS | {"containers": containers}}
        selector = {"matchLabels": {"app": "web"}}
        shop.create("apps/v1/deployments", spec={"replicas": 2, "selector": selector, "template": template})
        shop.roll_out()
        self.editor = self.account("editor", "system:aggregate-to-edit", "system:aggregate-to-view")
        self.processes: list[subprocess.Popen[bytes]] = []
        self._before = self._state()

    def account(self, name: str, *roles: str) -> Path:
        """Return the kubeconfig of a new account with these ClusterRoles in the namespace."""
        shop = self.shop
        path = shop.create("serviceaccounts", name)
        subjects = [{"kind": "ServiceAccount", "name": name, "namespace": shop.namespace}]
        for number, role in enumerate(roles):
            reference = {"kind": "ClusterRole", "name": role}
            shop.create(
                "rbac.authorization.k8s.io/v1/rolebindings", f"{name}-{number}", roleRef=reference, subjects=subjects
            )
        token = json.loads(self.rest.post(f"{path}/token", {"spec": {}}))["status"]["token"]
        return self.server.write_kubeconfig(self.folder / name, {"token": token}, namespace=shop.namespace)

    def _state(self) -> dict[str, object]:
        return {
            "cordon": [self.shop.read(node)["spec"].get("unschedulable") for node in NODES],
            "rollout": self.shop.read(self.shop.deployment)["spec"],
            "endpoint": self.shop.read(self.service)["spec"],
        }

    def changes(self) -> list[str]:
        """Return which of the three changes are in place."""
        return [change for change, value in self._state().items() if value != self._before[change]]

    def own_objects(self) -> list[str]:
        """Return the names of Evenkeel's Secrets and Leases in all namespaces."""
        paths = ("/api/v1/secrets", "/apis/coordination.k8s.io/v1/leases")
        listed = [item["metadata"] for path in paths for item in self.shop.read(path)["items"]]
        return sorted(f"{item['namespace']}/{item['name']}" for item in listed if item["name"].startswith("evenkeel"))

    def start(self, change: str, kubeconfig: Path, *, confined: bool = False) -> Machine:
        """Start a run that makes `change` and keeps it in place."""
        folder = self.folder / f"machine-{len(self.processes)}"
        folder.mkdir()
        settings = {
            "cluster": "kubeconfig",
            "kubeconfig": str(shutil.copy(kubeconfig, folder)),
            "context": "test",
            "context_named_by_user": True,
            "namespace": self.shop.namespace if confined else "",
            "app": self.shop.app,
            "profile": "kubeadm",
            "allow_disruption": True,
            "accept_outage": True,
        }
        with (folder / "log").open("wb") as log:
            process = subprocess.Popen(
                [sys.executable, "-c", INTERRUPTIBLE + PROGRAM, change, json.dumps(settings)],
                cwd=folder,
                env=os.environ | {"PYTHONPATH": str(ROOT), "EVENKEEL_STATE": str(folder / "state")},
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.processes.append(process)
        return Machine(process, folder)

    def disrupt(self, change: str, kubeconfig: Path, *, confined: bool = False) -> Machine:
        """Start a run, and wait until its change is in place."""
        machine = self.start(change, kubeconfig, confined=confined)
        machine.wait_until(lambda: change in self.changes())
        return machine

    def observe_generation(self) -> None:
        """Do what a rollback awaits of the Deployment's controller, once and for all."""
        self.rest.merge(f"{self.shop.deployment}/status", {"status": {"observedGeneration": 100}})

    def close(self) -> None:
        for process in self.processes:
            _kill_tree(process)
        for node in NODES:
            self.rest.merge(node, {"spec": {"unschedulable": None}})
        self.rest.delete(f"/api/v1/namespaces/{self.shop.namespace}/pods", body={"gracePeriodSeconds": 0})
        for namespace in ("evenkeel", "kube-public", self.shop.namespace):
            for kind in ("api/v1/secrets", "api/v1/configmaps", "apis/coordination.k8s.io/v1/leases"):
                group, _, plural = kind.rpartition("/")
                self.rest.delete(f"/{group}/namespaces/{namespace}/{plural}")


class Machine:
    """A run's process, and the folder with its kubeconfig and its state."""

    def __init__(self, process: subprocess.Popen[bytes], folder: Path) -> None:
        self.process, self.folder = process, folder

    @property
    def output(self) -> str:
        return (self.folder / "log").read_text()

    def wait_until(self, condition: Callable[[], bool]) -> None:
        for _ in attempts(60, every_s=0.1):
            if condition():
                return
            assert self.process.poll() is None, self.output
        raise AssertionError(f"timed out: {self.output}")

    def finish(self) -> str:
        """Wait until the run has ended, and return its output."""
        self.process.wait(60)
        return self.output

    def kill(self) -> None:
        """Kill the run together with its watchdog."""
        _kill_tree(self.process)

    def vanish(self) -> None:
        """Kill the run and its watchdog, and delete all their files."""
        self.kill()
        shutil.rmtree(self.folder)


def _kill_tree(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        run = psutil.Process(process.pid)
        run.suspend()  # or it would notice that its watchdog is gone
        for child in run.children(recursive=True):
            with suppress(psutil.NoSuchProcess):
                child.kill()
        process.kill()
        process.wait()


@pytest.fixture
def cluster(server: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    """Yield the cluster. The test's own process is a machine with an empty state directory."""
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "fresh"))
    monkeypatch.setattr(lease, "EXPIRY_CONFIRMATION_S", 0.5)
    opened = Cluster(server, tmp_path)
    yield opened
    opened.close()


def command(kubeconfig: Path, *arguments: str) -> tuple[int, str]:
    """Run `evenkeel cluster ...` in this process, and return its exit code and its output on one line."""
    result = CliRunner().invoke(app, [*arguments, f"--kubeconfig={kubeconfig}"], catch_exceptions=False)
    return result.exit_code, " ".join(result.output.split())
