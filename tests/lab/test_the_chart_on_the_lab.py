"""The installed Helm chart's CronJobs audit the cluster that they run in, and run its night."""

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
JOURNEY = """
import os, urllib.request
def browse():
    urllib.request.urlopen(os.environ["WEB_URL"] + "/hostname", timeout=5).close()
"""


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


def job_log(lab: Lab, kubectl: list[str], cron_job: str, timeout_s: float, *options: str) -> str:
    """Install the chart, run one Job of a CronJob, and return its log. The run must have a verdict."""
    lab.load_images([evenkeel.REFERENCE])
    repository, _, tag = evenkeel.REFERENCE.rpartition(":")
    values = [f"--set=image.repository={repository},image.tag={tag}", "--set=reports.volume.enabled=false"]
    install: list[str | Path] = [helm.program(), "install", "evenkeel", helm.CHART, f"--namespace={NAMESPACE}"]
    run_command(*install, "--create-namespace", *values, *options, KUBECONFIG=str(lab.kubeconfig))
    try:
        run_command(*kubectl, "create", "job", "first", f"--from=cronjob/{cron_job}")

        def ended() -> bool:
            status = json.loads(run_command(*kubectl, "get", "job", "first", "--output=json"))["status"]
            return any(
                c["status"] == "True" and c["type"] in ("Complete", "Failed") for c in status.get("conditions", ())
            )

        wait("the Job has ended", ended, timeout_s)
        log = run_command(*kubectl, "logs", "--selector=batch.kubernetes.io/job-name=first", "--tail=-1")
        (pod,) = json.loads(run_command(*kubectl, "get", "pods", "--output=json"))["items"]
        assert pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] in (0, 1), log
        return log
    finally:
        run_command(*install[:1], "uninstall", "evenkeel", f"--namespace={NAMESPACE}", KUBECONFIG=str(lab.kubeconfig))


def test_job_from_the_charts_cronjob_audits_the_cluster(lab: Lab, kubectl: list[str]) -> None:
    log = job_log(lab, kubectl, "evenkeel-audit", 300)
    assert " Report: /reports/runs/" in log.splitlines()[-1], log
    assert "\nAPI " in log, "the control plane has its row"


def test_the_charts_night_has_the_rights_for_faults_and_for_a_journey(lab: Lab, kubectl: list[str]) -> None:
    run_command(*kubectl, "create", "namespace", NAMESPACE)
    run_command(*kubectl, "create", "configmap", "our-tests", f"--from-literal=journeys.py={JOURNEY}")
    policy = {
        "night": {"namespaces": ["reference"], "scenarios": ["rollout"], "time": "5m"},
        "addresses": {"WEB_URL": "reference/web"},
        "journeys": ["tests/journeys.py::browse"],
    }
    options = ["--set=chaos.enabled=true,chaos.tests=our-tests", f"--set-json=policy={json.dumps(policy)}"]
    log = job_log(lab, kubectl, "evenkeel-chaos", 1200, *options)
    assert "fault 1: " in log, log
    assert "needs more rights" not in log, log
