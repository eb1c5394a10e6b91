"""`evenkeel prove --during` and `--watch` observe real drains and rollouts, with read access only."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from evenkeel.base.result import model
from evenkeel.base.result.matrix import Basis, Effect, Scenario
from evenkeel.chaos.result import parse_timestamp
from evenkeel.lab.lab import Lab
from tests import programs
from tests.lab.fragile_apps import FragileApp, deployed
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="prove")]

TOLERANCE_S = 1.5  # curl waits for up to a second before it asks again
DRAIN_EVERY_WORKER = """
set -e
for node in $($KUBECTL get nodes -l '!node-role.kubernetes.io/control-plane' -o name); do
    if $KUBECTL get pods -n $NAMESPACE --field-selector spec.nodeName=${node#node/} -o name | grep -q .; then
        echo "Node ${node#node/}" >> $HOSTS
    fi
    trap "$KUBECTL uncordon $node" EXIT
    $KUBECTL drain $node --ignore-daemonsets --delete-emptydir-data --timeout=90s
    $KUBECTL rollout status -n $NAMESPACE deployment/web --timeout=90s
    $KUBECTL uncordon $node
    sleep 3
done
"""


@contextmanager
def outages_seen_by_curl(url: str) -> Iterator[list[list[float]]]:
    """Yield a list that gets the Unix times of the start and the end of each outage."""
    outages: list[list[float]] = []
    done = threading.Event()

    def ask() -> None:
        while not done.wait(0.1):
            sent = time.time()
            if subprocess.run(["curl", "-fs", "--noproxy", "*", "-m", "1", url], capture_output=True).returncode:
                if not outages or sent - outages[-1][1] > 1:
                    outages.append([sent, sent])
                outages[-1][1] = time.time()

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield outages
    finally:
        done.set()
        thread.join()


def test_draining_every_worker_shows_the_outages_that_curl_sees_with_their_nodes(lab: Lab, tmp_path: Path) -> None:
    workers = sorted(node.name for node in lab.nodes() if node.role == "worker")
    with deployed(lab, FragileApp(replicas=1, node=workers[0], start_s=4)) as app:
        policy = tmp_path / "policy.yaml"
        policy.write_text(f"extends: lab\nprobes: {{{app.app}: [{{url: '{app.app_url}'}}]}}")
        environment = os.environ | {
            "KUBECTL": f"{programs.kubernetes_binaries() / 'kubectl'} --kubeconfig={lab.kubeconfig}",
            "NAMESPACE": app.app.partition("/")[0],
            "HOSTS": str(tmp_path / "hosts"),
        }
        options = ["--cluster=lab", f"--policy={policy}", f"--run-dir={tmp_path}", "--during", DRAIN_EVERY_WORKER]
        with outages_seen_by_curl(app.app_url) as by_curl:
            command = [sys.executable, "-m", "evenkeel", "prove", *options]
            finished = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert "The command ended with exit code 0" in finished.stderr, finished.stderr
    run = model.decode((tmp_path / "run.json").read_bytes())
    observed = [
        (experiment, [parse_timestamp(window.start), parse_timestamp(window.end)])
        for experiment in run.experiments
        for target in experiment.targets
        for window in target.outage_windows
        if window.duration_s > TOLERANCE_S
    ]
    hosts = (tmp_path / "hosts").read_text().splitlines()
    assert hosts
    assert [(experiment.name, experiment.target) for experiment, _ in observed] == [("node-drain", h) for h in hosts]
    expected = [pytest.approx(each, abs=TOLERANCE_S, rel=0) for each in by_curl if each[1] - each[0] > TOLERANCE_S]
    assert [times for _, times in observed] == expected

    assert run.matrix is not None
    cells = {(row.name, cell.scenario): cell for row in run.matrix.rows for cell in row.cells}
    drain = cells[app.app, Scenario.DRAIN]
    assert (drain.basis, drain.effect, drain.estimate.basis) == (Basis.MEASURED, Effect.OUT, Basis.ESTIMATED)
    assert {name for (name, _), cell in cells.items() if cell.basis is Basis.MEASURED} == {app.app}
    assert "reference/web" in run.experiments[-1].unprobed


def kubectl(lab: Lab, line: str, *, check: bool = True) -> str:
    command = [str(programs.kubernetes_binaries() / "kubectl"), f"--kubeconfig={lab.kubeconfig}", *line.split()]
    return subprocess.run(command, capture_output=True, text=True, check=check).stdout


@pytest.mark.parametrize("verbs", ["get,list,watch", "get,list"])
def test_a_viewer_sees_a_rollout_after_a_new_token_and_an_api_restart_and_ctrl_c_writes_the_report(
    lab: Lab, tmp_path: Path, verbs: str
) -> None:
    token, kubeconfig = tmp_path / "token", tmp_path / "kubeconfig"
    config = yaml.safe_load(lab.kubeconfig.read_text())
    config["users"][0]["user"] = {"tokenFile": str(token)}
    kubeconfig.write_text(yaml.safe_dump(config))
    with deployed(lab, FragileApp(replicas=2, grace_s=3)) as app:
        namespace = app.app.partition("/")[0]

        def log_in(account: str) -> None:
            kubectl(lab, f"-n {namespace} create serviceaccount {account}")
            token.write_text(kubectl(lab, f"-n {namespace} create token {account}"))

        kubectl(lab, f"create clusterrole {namespace} --verb={verbs} --resource=*.*")
        group = f"system:serviceaccounts:{namespace}"
        kubectl(lab, f"create clusterrolebinding {namespace} --clusterrole={namespace} --group={group}")
        log_in("first")
        options = [f"--kubeconfig={kubeconfig}", f"--run-dir={tmp_path}", f"--app-url={app.app_url}", "--watch=1h"]
        command = [sys.executable, "-m", "evenkeel", "prove", app.app, *options]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr is not None
            try:
                assert process.stderr.readline().startswith("Observing")
                log_in("second")
                kubectl(lab, f"-n {namespace} delete serviceaccount first")
                for node in lab.nodes():
                    if node.role == "control-plane":
                        assert lab.kill(node.name, "kube-apiserver")
                wait("the API is back", lambda: kubectl(lab, "get --raw /readyz", check=False) == "ok", 120)
                kubectl(lab, f"-n {namespace} rollout restart deployment/web")
                kubectl(lab, f"-n {namespace} rollout status deployment/web --timeout=180s")
                time.sleep(15)
            finally:
                process.send_signal(signal.SIGINT)
                output, _ = process.communicate(timeout=60)
                kubectl(lab, f"delete clusterrole,clusterrolebinding {namespace}", check=False)
    run = model.decode((tmp_path / "run.json").read_bytes())
    assert (process.returncode, run.state) == (2, model.State.INTERRUPTED)
    assert (tmp_path / "report.html").is_file()
    assert "nodes could not be read" in output
    [rollout] = [each for each in run.experiments if each.name == "rollout"]
    assert rollout.target == app.app
    assert all(target.requests for target in rollout.targets)
