"""The real Helm, kubectl and kubelet refuse parts of an environment. This runs before the shared cluster is created."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result import model
from evenkeel.kube.clusters.kind.startup import Cause
from evenkeel.kube.clusters.versions import IMAGES
from tests.sources.test_environments import CHART, write

pytestmark = pytest.mark.kind

ABSENT_IMAGE = "localhost/absent:1"
POLICY = """
baseline: evenkeel-baseline.yaml
environments:
  ci:
    sources: [{chart: own, namespace: own}, {files: k8s, namespace: a}, {chart: c, namespace: b}]
"""


def workload(name: str, container: dict[str, Any], **spec: Any) -> dict[str, Any]:
    containers = [{"name": name, "image": IMAGES["agnhost"], **container}]
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers, **spec}}
    return manifest("apps/v1", "Deployment", name, selector={"matchLabels": {"app": name}}, template=template)


def manifest(version: str, kind: str, name: str, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def test_what_cannot_start_is_named_and_unknown(tmp_path: Path) -> None:
    mount = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}
    claim = {"storageClassName": "gp3", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    objects = [
        workload("image", {"image": ABSENT_IMAGE}),
        workload("env", {"envFrom": [{"secretRef": {"name": "db"}}]}),
        workload("tls", mount, volumes=[{"name": "v", "secret": {"secretName": "tls"}}]),
        workload("disk", mount, volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]),
        workload("pool", {}, nodeSelector={"pool": "large"}),
        workload("account", {}, serviceAccountName="absent"),
        workload("crash", {"args": ["no-such-command"]}),
        manifest("v1", "PersistentVolumeClaim", "data", **claim),
        manifest("example.com/v1", "Widget", "one"),
    ]
    hook = manifest("v1", "Pod", "migrate", restartPolicy="Never", containers=[{"name": "a", "image": ABSENT_IMAGE}])
    hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-install"}
    files = {f"k8s/{number}.json": json.dumps(obj) for number, obj in enumerate(objects)}
    files |= {
        "c/Chart.yaml": CHART,
        "c/templates/hook.yaml": json.dumps(hook, indent=1),
        "own/Chart.yaml": CHART,
        "own/templates/namespace.yaml": json.dumps(manifest("v1", "Namespace", "own"), indent=1),
        "evenkeel.yaml": POLICY,
    }
    write(tmp_path, files)
    evenkeel = [sys.executable, "-m", "evenkeel"]
    subprocess.run([*evenkeel, "init", "."], cwd=tmp_path, check=True)
    command = [*evenkeel, "run", "--cluster=kind", "--environment=ci", "--allow-disruption", "--run-dir=out"]
    code = subprocess.run(command, cwd=tmp_path, check=False).returncode

    run = model.decode((tmp_path / "out/run.json").read_bytes())
    [install] = [control for control in run.controls if control.id == "install"]
    assert {doubt.object: cause for doubt in install.doubts for cause in Cause if doubt.message.endswith(cause)} == {
        "Deployment a/image": Cause.IMAGE,
        "Deployment a/env": Cause.CONFIGURATION,
        "Deployment a/tls": Cause.CONFIGURATION,
        "Deployment a/disk": Cause.VOLUME,
        "Deployment a/pool": Cause.UNSCHEDULABLE,
        "Deployment a/account": Cause.REJECTED,
        "Deployment a/crash": Cause.CRASH,
        "Widget in files k8s": Cause.DEFINITION,
        "Pod b/migrate": Cause.IMAGE,
        "chart c": Cause.NOT_READY,
    }
    assert (code, run.summary.verdict) == (5, model.Verdict.UNKNOWN)
