"""The documented roles suffice: kube-apiserver forbids none of the requests that a run really makes."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.base.result.plan import Omission, Stage
from evenkeel.chaos.prove.plan.scope import NODES_NOT_REQUESTED
from tests.lab import team
from tests.lab.test_disruptor_on_the_lab import BINDING
from tests.staging.applications import service
from tests.staging.namespace import Staging

CONSENT = "--allow-disruption", "--accept-outage"
RECORDER = """
import os, urllib3

def urlopen(pool, method, url, *arguments, send=urllib3.HTTPConnectionPool.urlopen, **options):
    response = send(pool, method, url, *arguments, **options)
    with open(os.environ["REQUEST_LOG"], "a") as log:
        print(response.status, method, url, file=log)
    return response

urllib3.HTTPConnectionPool.urlopen = urlopen
"""
OWN_TESTS = """
import pytest

@pytest.mark.parametrize("fault", ["pod-kill", "rolling-update"])
def test_a_fault(chaos, fault):
    with chaos.fault(fault, app="statefulset/{0}/api") as block:
        block.wait_for_recovery()

def test_a_patch(chaos):
    with chaos.patched("deployment/{0}/web", dict(spec=dict(template=dict(metadata=dict(labels=dict(a="b")))))):
        pass
"""


@pytest.fixture
def request_log(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A file with the status, method and path of each API request of the processes that the test starts."""
    (tmp_path / "sitecustomize.py").write_text(RECORDER)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setenv("REQUEST_LOG", str(tmp_path / "requests.log"))
    return tmp_path / "requests.log"


def forbidden(log: Path) -> set[str]:
    """Return the forbidden requests. Listing Secrets is optional, and only a pulled safety lever may be read."""
    lines = log.read_text().splitlines()
    assert any(line.startswith("200 DELETE") for line in lines), "the run's requests were not recorded"
    requests = {line.removeprefix("403 ").partition("?")[0] for line in lines if line.startswith("403 ")}
    return {request for request in requests if not re.fullmatch("GET .*/(secrets|kube-public/.*)", request)}


@pytest.fixture
def shop(staging: Staging) -> Staging:
    """A restricted namespace with a Deployment, a StatefulSet and a broken workload, for a team with `edit`."""
    staging.kubectl("label", "namespace", staging.name, "pod-security.kubernetes.io/enforce=restricted")
    staging.cleanup.enter_context(team.broken_workload(staging.cluster, staging.name))
    staging.deploy(*service("web", calls="api"), *service("api", kind="StatefulSet"))
    staging.use_role()
    return staging


def test_the_role_for_one_namespace_allows_every_request_in_it(shop: Staging, request_log: Path) -> None:
    shop.use_printed_role(f"--fault api -n {shop.name}")
    done = shop.prove(f"-n{shop.name}", *CONSENT, policy={"probes": {f"{shop.name}/web": [{"path": "/orders"}]}})
    assert {request for request in forbidden(request_log) if f"/namespaces/{shop.name}/" in request} == set()
    assert done.code == 0, done.output
    assert len(done.plan.tested) == 5, done.output  # two kills, two rollouts, and a start without the dependency
    reasons = {left.reason for left in done.plan.untested if left.omission is Omission.NOT_APPLICABLE}
    assert len(reasons - {NODES_NOT_REQUESTED}) == 1


def test_the_role_that_edit_is_told_to_ask_for_allows_every_request(shop: Staging, request_log: Path) -> None:
    planned = shop.prove(f"-n{shop.name}", "--accept-outage", "--dry-run")
    assert planned.code == 0, planned.output
    [options] = re.findall("`evenkeel cluster role (.*?)`", planned.output)
    shop.use_printed_role(options)
    request_log.unlink()
    assert "cluster role" not in shop.prove(f"-n{shop.name}", "--accept-outage", "--dry-run").output
    done = shop.prove(f"-n{shop.name}", "--scenario=dependency,crash,dns", *CONSENT, policy={"nodes": {"shell": "pod"}})
    assert forbidden(request_log) == set()
    stages = set(Stage) - {Stage.RESTARTED, Stage.PROCESS}
    assert {test.test.stage for test in done.plan.tested} == stages, done.output


def test_the_shipped_roles_allow_every_request_of_a_single_fault(shop: Staging, request_log: Path) -> None:
    web = f"{shop.name}/web"
    shop.use_printed_role("")  # the auditor's
    shop.use_printed_role(f"--fault api --app {web}")
    shop.apply(BINDING, cluster_wide=True)
    done = shop.prove("--fault=pod-kill", f"--app={web}", *CONSENT, policy={"probes": {web: [{"path": "/orders"}]}})
    assert forbidden(request_log) == set()
    assert done.code == 0, done.output


def test_a_teams_own_tests_need_only_edit(shop: Staging) -> None:
    (shop.directory / "test_own.py").write_text(OWN_TESTS.format(shop.name))
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-pevenkeel.testing",
        *shop.options,
        f"--namespace={shop.name}",
        *CONSENT,
    ]
    done = subprocess.run(command, cwd=shop.directory, capture_output=True, text=True, timeout=900, check=False)
    assert (done.returncode, "3 passed" in done.stdout) == (0, True), done.stdout + done.stderr
