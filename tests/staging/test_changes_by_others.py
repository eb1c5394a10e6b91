"""Colleagues change the target during a fault, and a run dies during a patch."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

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
PATCH = """
from pathlib import Path
from evenkeel.testing import eventually

def test_patch(chaos):
    with chaos.patched("deployment/web", {"spec": {"template": {"metadata": {"labels": {"patched": "yes"}}}}}):
        Path("patched").touch()
        eventually(lambda: not Path("patched").exists(), within_s=60)
"""
ROLLOUTS = """
def test_rollouts(chaos):
    for app in ("{0}/web", "statefulset/{0}/db", "statefulset/{0}/db"):
        with chaos.fault("rolling-update", app=app) as update:
            update.wait_for_recovery()
    with chaos.patched("deployment/{0}/web", dict(spec=dict(template=dict(metadata=dict(labels=dict(a="b")))))):
        pass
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


def test_pods_that_a_colleague_deletes_are_not_blamed_on_a_rollout(staging: Staging) -> None:
    staging.deploy(*service("web"))
    staging.use_role()
    options = "--fault=rolling-update", "--target=good", f"-n{staging.name}", f"--app={staging.name}/web"
    deletion = "delete", "pods", "--selector=app=web", "--grace-period=1", "--wait=false"
    done = staging.prove(*options, "--allow-disruption", meanwhile=lambda: staging.kubectl(*deletion))
    assert (done.code, "somebody deleted pods" in done.output) == (0, True), done.output


def test_the_probe_pods_make_room_if_a_quota_fills_up_during_a_rollout(staging: Staging) -> None:
    web = service("web")
    web[-1]["spec"]["minReadySeconds"] = 5
    staging.deploy(*web)
    staging.use_role()
    options = "--fault=rolling-update", "--target=good", f"-n{staging.name}", f"--app={staging.name}/web"
    quota = "create", "quota", "team", "--hard=pods=4"
    done = staging.prove(*options, "--allow-disruption", meanwhile=lambda: staging.kubectl(*quota))
    assert (done.code, "became full" in done.output) == (0, True), done.output


def run_own_tests(staging: Staging, source: str, *options: str) -> subprocess.CompletedProcess[str]:
    (staging.directory / "test_own.py").write_text(source)
    command = [sys.executable, "-m", "pytest", "-pevenkeel.testing", "--allow-disruption", "--accept-outage"]
    command += [f"--namespace={staging.name}", *options, *staging.options]
    environment = os.environ | {"EVENKEEL_STATE": str(staging.directory / "state")}
    return subprocess.run(
        command, cwd=staging.directory, env=environment, stdout=subprocess.PIPE, text=True, timeout=600
    )


def test_rollouts_keep_the_revisions_that_a_team_may_return_to(staging: Staging) -> None:
    def history() -> set[str]:
        return set(staging.kubectl("get", "replicasets,controllerrevisions", "-oname").split())

    web, db = service("web", replicas=1), service("db", kind="StatefulSet", replicas=1)
    web[-1]["spec"]["revisionHistoryLimit"] = 1
    staging.deploy(*web, *db)
    pod_spec(web)["containers"][0]["env"].append({"name": "RELEASE", "value": "2"})
    staging.deploy(*web)
    staging.use_role()
    before = history()
    done = run_own_tests(staging, ROLLOUTS.format(staging.name))
    assert done.returncode == 0, done.stdout
    assert (before - history(), len(history() - before)) == (set(), 1), "only one ControllerRevision stays"
    staging.kubectl("rollout", "undo", "deployment/web")
    assert "RELEASE" not in staging.kubectl("get", "deployment/web", "-ojsonpath={.spec.template}")


def test_a_pause_during_a_patch_is_kept_and_named(staging: Staging) -> None:
    staging.deploy(*service("web", replicas=1))
    staging.use_role()
    marker = staging.directory / "patched"
    with ThreadPoolExecutor() as pool:
        test = pool.submit(run_own_tests, staging, PATCH, f"--app={staging.name}/web")
        eventually(marker.exists, within_s=120)
        staging.kubectl("rollout", "pause", "deployment/web")
        marker.unlink()
        assert "somebody has paused" in test.result(timeout=120).stdout
    spec = json.loads(staging.kubectl("get", "deployment/web", "-ojsonpath={.spec}"))
    assert spec["paused"]
    assert "patched" not in spec["template"]["metadata"]["labels"]


def test_the_watchdog_replaces_the_pods_that_started_with_a_patch(staging: Staging) -> None:
    db = service("db", kind="StatefulSet")
    pod_spec(db)["containers"][0]["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    staging.deploy(manifest("v1", "ConfigMap", "settings", data={"COLOR": "usual"}), *db)
    staging.use_role()
    done = run_own_tests(staging, KILLED_TEST, f"--app=statefulset/{staging.name}/db")
    state = staging.directory / "state"
    assert done.returncode == -signal.SIGKILL
    eventually(lambda: not find(state.rglob("*.jsonl")), within_s=180)
    for pod in ("db-0", "db-1"):
        assert staging.kubectl("exec", pod, "--", "/usr/bin/printenv", "COLOR").strip() == "usual"
