"""The installed Helm chart's CronJob audits the cluster that it runs in."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.kube.rest import Rest
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.artifacts.extras import evenkeel
from evenkeel.lab.lab import Lab
from tests.deploy import helm
from tests.lab import condition
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]

NAMESPACE = "nightly-audit"


@pytest.fixture
def kubectl(lab: Lab) -> Iterator[list[str]]:
    """The command with the namespace that the chart is installed into; it is removed afterwards."""
    wait("what earlier tests made is gone", lambda: not condition.terminating_namespaces(Rest.for_cluster(lab)), 90)
    program = prepare(lambda _: None).binaries / "kubectl"
    command = [str(program), f"--kubeconfig={lab.kubeconfig}", f"--namespace={NAMESPACE}"]
    yield command
    subprocess.run([*command, "delete", "namespace", NAMESPACE, "--timeout=90s"], check=False)


def run_command(*command: str | Path, **environment: str) -> str:
    done = subprocess.run(command, env={**os.environ, **environment}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_job_from_the_charts_cronjob_audits_the_cluster(lab: Lab, kubectl: list[str], tmp_path: Path) -> None:
    lab.load_images([evenkeel.REFERENCE])
    repository, _, tag = evenkeel.REFERENCE.rpartition(":")
    values = [f"--set=image.repository={repository},image.tag={tag}", "--set=reports.volume.enabled=false"]
    install: list[str | Path] = [helm.program(), "install", "evenkeel", helm.CHART, f"--namespace={NAMESPACE}"]
    run_command(*install, "--create-namespace", *values, KUBECONFIG=str(lab.kubeconfig))
    try:
        run_command(*kubectl, "create", "job", "first", "--from=cronjob/evenkeel-audit")

        def ended() -> bool:
            status = json.loads(run_command(*kubectl, "get", "job", "first", "--output=json"))["status"]
            return any(
                c["status"] == "True" and c["type"] in ("Complete", "Failed") for c in status.get("conditions", ())
            )

        wait("the Job has ended", ended, 300)
        log = run_command(*kubectl, "logs", "--selector=batch.kubernetes.io/job-name=first", "--tail=-1")
        (pod,) = json.loads(run_command(*kubectl, "get", "pods", "--output=json"))["items"]
        assert pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] in (0, 1), log
        assert " Report: /reports/runs/" in log.splitlines()[-1], log
        assert "\nAPI " in log, "the control plane has its row"
    finally:
        run_command(*install[:1], "uninstall", "evenkeel", f"--namespace={NAMESPACE}", KUBECONFIG=str(lab.kubeconfig))
