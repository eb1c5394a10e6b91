"""A team's namespace in a cluster that Evenkeel did not create."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

import yaml
from typer.testing import CliRunner

from evenkeel.base.result import model
from evenkeel.base.result.plan import PlanResult
from evenkeel.cli import cluster as cluster_commands
from evenkeel.kube import kubeconfig
from evenkeel.kube.clusters.cluster import Cluster
from tests.lab.waiting import wait

TIMEOUT_S = 1200


class Finished(NamedTuple):
    """A command of Evenkeel that has ended."""

    code: int
    output: str  # with its lines joined
    run_directory: Path

    @property
    def run(self) -> model.Run:
        return model.decode((self.run_directory / "run.json").read_bytes())

    @property
    def plan(self) -> PlanResult:
        plan = self.run.plan
        assert plan is not None, self.output
        return plan


@dataclass
class Staging:
    """A namespace. `kubectl` is always the administrator, and `prove` is until `use_role` is called."""

    cluster: Cluster
    name: str
    directory: Path
    cleanup: ExitStack = field(default_factory=ExitStack)
    team_kubeconfig: Path | None = None

    @contextmanager
    def created(self) -> Iterator[Staging]:
        with self.cleanup:
            self.kubectl("create", "namespace", self.name)
            self.cleanup.callback(self.kubectl, "delete", "namespace", self.name, "--wait=false")
            yield self

    def kubectl(self, *words: str, manifest: str = "") -> str:
        """Run kubectl in the namespace, with `manifest` on stdin if given, and return its output."""
        node = next(node.name for node in self.cluster.nodes() if node.role == "control-plane")
        command = ["kubectl", f"--namespace={self.name}", *words, *(["-f", "-"] if manifest else [])]
        done = self.cluster.exec(node, command, 180, stdin=manifest or None)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def apply(self, *objects: dict[str, Any], cluster_wide: bool = False) -> None:
        """Apply objects. Those that are `cluster_wide` are deleted at the end too."""
        manifest = yaml.safe_dump_all(objects)
        if cluster_wide:
            self.cleanup.callback(self.kubectl, "delete", "--ignore-not-found", "--wait=false", manifest=manifest)
        self.kubectl("apply", manifest=manifest)

    def deploy(self, *objects: dict[str, Any]) -> None:
        """Apply objects, and wait until their workloads are Ready."""
        self.apply(*objects)
        for item in objects:
            if item["kind"] in ("Deployment", "StatefulSet"):
                self.kubectl("rollout", "status", f"{item['kind']}/{item['metadata']['name']}", "--timeout=150s")

    def pod_uids(self, app: str) -> set[str]:
        """Return the UIDs of the pods that are not being deleted."""
        pods = json.loads(self.kubectl("get", "pods", f"--selector=app={app}", "-ojson"))["items"]
        return {pod["metadata"]["uid"] for pod in pods if "deletionTimestamp" not in pod["metadata"]}

    def use_role(self, role: str = "edit") -> None:
        """Run Evenkeel from now on as an account that has only this ClusterRole, and only in the namespace."""
        self.kubectl("create", "serviceaccount", "team")
        self.kubectl("create", "rolebinding", "team", f"--clusterrole={role}", f"--serviceaccount={self.name}:team")
        self._log_in(self.name, "team")

    def use_printed_role(self, options: str) -> str:
        """Run Evenkeel from now on as the account that `evenkeel cluster role` prints. Return its NAMESPACE:NAME."""
        manifest = CliRunner().invoke(cluster_commands.app, ["role", *options.split()]).stdout
        wait(
            "no namespace is being deleted",
            lambda: not re.search("evenkeel.*Terminating", self.kubectl("get", "ns")),
            90,
        )
        self.cleanup.callback(self.kubectl, "delete", "--namespace=", "--ignore-not-found", manifest=manifest)
        self.kubectl("apply", "--namespace=", manifest=manifest)
        [account] = [item["metadata"] for item in yaml.safe_load_all(manifest) if item["kind"] == "ServiceAccount"]
        self._log_in(account["namespace"], account["name"])
        return f"{account['namespace']}:{account['name']}"

    def _log_in(self, namespace: str, account: str) -> None:
        token = self.kubectl("create", "token", f"--namespace={namespace}", account).strip()
        _, server, _ = kubeconfig.entries(self.cluster.kubeconfig, self.cluster.context)
        config = {
            "clusters": [{"name": "staging", "cluster": dict(server)}],
            "users": [{"name": "team", "user": {"token": token}}],
            "contexts": [{"name": "staging", "context": {"cluster": "staging", "user": "team"}}],
            "current-context": "staging",
        }
        self.team_kubeconfig = self.directory / "kubeconfig"
        self.team_kubeconfig.write_text(json.dumps(config))

    @property
    def options(self) -> list[str]:
        """The options of `evenkeel` and `pytest` that select the cluster and the account."""
        if self.team_kubeconfig is not None:
            return ["--cluster=kubeconfig", f"--kubeconfig={self.team_kubeconfig}", "--context=staging"]
        if self.cluster.provider == "lab":
            return ["--cluster=lab"]
        return [f"--kubeconfig={self.cluster.kubeconfig}", f"--context={self.cluster.context}"]

    def prove(
        self, *arguments: str, policy: dict[str, Any] | None = None, meanwhile: Callable[[], object] | None = None
    ) -> Finished:
        """Run `evenkeel prove` with the limits of a stock cluster. `meanwhile` is called during the first fault."""
        directory = self.directory / f"prove-{len(list(self.directory.glob('prove-*')))}"
        directory.mkdir()
        (directory / "policy.yaml").write_text(yaml.safe_dump({"extends": "kubeadm", **(policy or {})}))
        command = ["timeout", str(TIMEOUT_S), sys.executable, "-um", "evenkeel", "prove", *arguments, *self.options]
        command += ["--policy=policy.yaml", "--run-dir=run"]
        environment = os.environ | {"COLUMNS": "80", "EVENKEEL_STATE": str(self.directory / "state")}
        environment["EVENKEEL_LOG_PHASES"] = "1"
        log = directory / "output.txt"
        with (
            log.open("w", buffering=1) as output,
            subprocess.Popen(
                command, cwd=directory, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
            ) as process,
        ):
            assert process.stdout is not None
            for line in process.stdout:
                output.write(line)
                if meanwhile is not None and "observing the recovery" in line:
                    meanwhile()
                    meanwhile = None
        assert meanwhile is None, f"no fault began: {log.read_text()}"
        return Finished(process.returncode, " ".join(log.read_text().split()), directory / "run")
