"""The manifests that run Locust inside a cluster, as plain Jobs or through the Locust operator."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import yaml

from evenkeel.lab.artifacts.extras import locust

DEPLOY = Path(__file__).parents[3] / "deploy" / "locust"


def objects(name: str) -> list[dict[str, Any]]:
    return [dict(resource) for resource in yaml.safe_load_all((DEPLOY / name).read_text())]


def test_every_job_has_a_deadline_and_uses_the_pinned_locust_image() -> None:
    jobs = [resource for resource in objects("plain.yaml") if resource["kind"] != "Service"]
    assert {resource["kind"] for resource in jobs} == {"Job"}
    for job in jobs:
        assert 0 < job["spec"]["activeDeadlineSeconds"] <= 300
        (container,) = job["spec"]["template"]["spec"]["containers"]
        assert container["image"] == locust.REFERENCE
    (locust_test,) = objects("locusttest.yaml")
    assert locust_test["spec"]["image"] == locust.REFERENCE


def test_jobs_and_operator_use_the_same_locust_arguments() -> None:
    (master,) = (o for o in objects("plain.yaml") if o["metadata"]["name"] == "locust-master" and o["kind"] == "Job")
    job_arguments = {
        a for a in master["spec"]["template"]["spec"]["containers"][0]["args"] if a.count("=") and "expect" not in a
    }
    arguments = objects("locusttest.yaml")[0]["spec"]["master"]["command"].split()
    assert {f"{k}={v}" for k, v in zip(arguments[::2], arguments[1::2], strict=True)} == job_arguments


def test_locustfile_loads_from_the_flat_configmap_layout(tmp_path: Path) -> None:
    for name in re.findall(r"--from-file=(\S+)", (DEPLOY / "configmap.sh").read_text()):
        source = DEPLOY.parents[1] / name
        (tmp_path / source.name).write_bytes(source.read_bytes())
    argv = [sys.executable, "-m", "locust", "-f", str(tmp_path / "locustfile.py"), "--list"]
    result = subprocess.run(argv, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "PlainUser" in result.stdout + result.stderr
