"""Colleagues change the target during a fault, and a run dies during a patch."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time

from evenkeel.base.result.model import Verdict
from evenkeel.chaos.safety.leftovers import find
from evenkeel.testing import eventually
from tests.staging.applications import manifest, pod_spec, service
from tests.staging.namespace import Staging

KILLED_TEST = """
import os, signal

def test_killed(chaos):
    with chaos.patched("configmap/settings", {"data": {"COLOR": "patched"}}):
        with chaos.fault("rolling-update"):
            pass
        os.kill(os.getpid(), signal.SIGKILL)
"""


def test_a_release_during_a_rollout_is_kept_and_the_fault_is_repeated(staging: Staging) -> None:
    staging.deploy(*service("web"))
    staging.use_role()
    options = f"-n{staging.name}", "--scenario=rollout", "--allow-disruption"
    done = staging.prove(*options, meanwhile=lambda: staging.kubectl("rollout", "restart", "deployment/web"))
    assert done.code == 0, done.output
    assert "kubectl-rollout" in done.run.experiments[0].interference
    assert done.run.experiments[-1].verdict is Verdict.PASS
    annotations = staging.kubectl("get", "deployment/web", "-ojsonpath={.spec.template.metadata.annotations}")
    assert list(json.loads(annotations)) == ["kubectl.kubernetes.io/restartedAt"]


def test_a_scale_down_keeps_and_names_the_replicas_that_others_set(staging: Staging) -> None:
    staging.deploy(*service("web"))
    staging.use_role()
    options = "--fault=F-62", f"-n{staging.name}", f"--app={staging.name}/web", "--allow-disruption"
    done = staging.prove(*options, meanwhile=lambda: staging.kubectl("scale", "deployment/web", "--replicas=3"))
    assert (done.code, "field manager kubectl" in done.output) == (0, True), done.output
    assert staging.kubectl("get", "deployment/web", "-ojsonpath={.spec.replicas}") == "3"


def test_an_outage_from_a_colleagues_edit_of_the_service_is_not_blamed_on_the_fault(staging: Staging) -> None:
    def misconfigure() -> None:
        for port in (1, 8080):
            staging.kubectl(
                "patch", "service/web", "-p", json.dumps({"spec": {"ports": [{"port": 80, "targetPort": port}]}})
            )
            time.sleep(4)

    staging.deploy(*service("web"))
    staging.use_role()
    options = "--fault=rolling-update", "--target=good", f"-n{staging.name}", f"--app={staging.name}/web"
    done = staging.prove(*options, "--allow-disruption", meanwhile=misconfigure)
    assert (done.code, "spec.ports of Service" in done.output) == (0, True), done.output


def test_the_watchdog_replaces_the_pods_that_started_with_a_patch(staging: Staging) -> None:
    db = service("db", kind="StatefulSet")
    pod_spec(db)["containers"][0]["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    staging.deploy(manifest("v1", "ConfigMap", "settings", data={"COLOR": "usual"}), *db)
    staging.use_role()
    (staging.directory / "test_killed.py").write_text(KILLED_TEST)
    (staging.directory / "conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]')
    options = f"--namespace={staging.name}", f"--app=statefulset/{staging.name}/db", "--accept-outage"
    command = [sys.executable, "-m", "pytest", "--allow-disruption", *options, *staging.options]
    state = staging.directory / "state"
    done = subprocess.run(command, cwd=staging.directory, env=os.environ | {"EVENKEEL_STATE": str(state)}, check=False)
    assert done.returncode == -signal.SIGKILL
    eventually(lambda: not find(state.rglob("*.jsonl")), within_s=180)
    for pod in ("db-0", "db-1"):
        assert staging.kubectl("exec", pod, "--", "/usr/bin/printenv", "COLOR").strip() == "usual"
