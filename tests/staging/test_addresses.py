"""With only `edit`, a team's own clients reach a ClusterIP or headless Service throughout a fault."""

from __future__ import annotations

import signal
import subprocess
import sys

import pytest
import yaml

from evenkeel.chaos.clients.helper_pods import AGNHOST_IMAGE
from tests.lab.waiting import wait
from tests.staging.namespace import Staging

APPLICATION = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: IMAGE
          args: [netexec]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {port: http}, periodSeconds: 1, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: v1
kind: Service
metadata: {name: members}
spec: {clusterIP: None, selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}, {name: raft, port: 81}]}
""".replace("IMAGE", AGNHOST_IMAGE)

CONFTEST = """
import os
import pytest
import requests

pytest_plugins = ["evenkeel.testing"]
URL = os.environ["WEB_URL"]

@pytest.fixture(scope="session")
def serving_pod():
    assert requests.get(URL, timeout=5).ok
    yield lambda: requests.get(f"{URL}/hostname", timeout=5).text
    assert requests.get(URL, timeout=5).ok
"""

TESTS = """
import subprocess
import pytest
import requests
from kubernetes import client, config
from evenkeel.testing import eventually

def test_connections_reach_every_pod(serving_pod):
    assert len({serving_pod() for _ in range(40)}) == 2

@pytest.mark.under_fault("rolling-update", app="NAMESPACE/web")
def test_the_address_outlasts_every_pod(serving_pod):
    assert serving_pod().startswith("web-")

def test_a_headless_service_leads_to_the_port_of_a_pod(chaos):
    subprocess.run(["curl", "--fail", "--noproxy", "*", chaos.url("members:http")], check=True)

@pytest.mark.parametrize("service", ["absent", "members", "web:81", "http://web"])
def test_an_unclear_service_has_no_address(chaos, service):
    with pytest.raises(pytest.fail.Exception):
        chaos.url(service)

def test_an_outage_of_the_service_counts(chaos, serving_pod):
    with chaos.client(serving_pod) as calls:
        with chaos.patched("service/web", {"spec": {"selector": {"app": "none"}}}, app="NAMESPACE/web"):
            eventually(lambda: calls.failed > 0, within_s=30)
        eventually(calls.succeeding, within_s=30)

def test_a_deleted_relay_is_replaced_and_does_not_count(chaos, serving_pod):
    pods = client.CoreV1Api(config.new_client_from_config(str(chaos.kubeconfig), chaos.context))
    own = {"namespace": "NAMESPACE", "label_selector": "app.kubernetes.io/managed-by=evenkeel"}
    with chaos.client(serving_pod) as calls:
        pods.delete_collection_namespaced_pod(**own)
        eventually(lambda: "not measured" in repr(calls), within_s=30)
        eventually(calls.succeeding, within_s=90)
    with pytest.raises(pytest.fail.Exception, match="relay"):
        calls.failed
"""

KILLED = """
import os, signal

def test_dies(serving_pod):
    assert serving_pod()
    os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.parametrize(("tests", "code"), [(TESTS, 0), (KILLED, -signal.SIGKILL)], ids=["ended", "killed"])
def test_addresses_work_and_leave_nothing_behind(staging: Staging, tests: str, code: int) -> None:
    staging.deploy(*yaml.safe_load_all(APPLICATION))
    staging.use_role("edit")
    (staging.directory / "policy.yaml").write_text(f"extends: kubeadm\naddresses: {{WEB_URL: {staging.name}/web}}")
    (staging.directory / "conftest.py").write_text(CONFTEST)
    (staging.directory / "test_web.py").write_text(tests.replace("NAMESPACE", staging.name))
    options = [f"--namespace={staging.name}", "--policy=policy.yaml", "--allow-disruption", "--accept-outage"]
    command = [sys.executable, "-m", "pytest", "-pno:locust", "--durations=5", *staging.options, *options]
    assert subprocess.call(command, cwd=staging.directory, timeout=600) == code
    own = ("get", "pods,configmaps", "--selector=app.kubernetes.io/managed-by=evenkeel", "-oname")
    wait("the relay is removed", lambda: not staging.kubectl(*own), 60)
