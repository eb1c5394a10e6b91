"""`evenkeel prove --during` observes real drains and rollouts, from outside and with probe pods."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
import yaml

from evenkeel.base.result import model
from evenkeel.base.result.matrix import Basis, Effect, Scenario
from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL
from evenkeel.chaos.history import follower
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.lab.lab import Lab
from tests import programs
from tests.lab.curl import approximately, outages_in_report, outages_seen_by_curl
from tests.lab.fragile_apps import DeployedApp, FragileApp, deployed
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="observation"), pytest.mark.usefixtures("broken_workload")]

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


def drain_variables(lab: Lab, app: DeployedApp, directory: Path) -> dict[str, str]:
    return os.environ | {
        "KUBECTL": f"{programs.kubernetes_binaries() / 'kubectl'} --kubeconfig={lab.kubeconfig}",
        "NAMESPACE": app.app.partition("/")[0],
        "HOSTS": str(directory / "hosts"),
    }


def restart_api_servers(lab: Lab) -> None:
    """They hang first, because a restart alone can be so quick that an observer which polls sees no gap."""
    nodes = [node.name for node in lab.nodes() if node.role == "control-plane"]
    try:
        for node in nodes:
            assert lab.kill(node, "kube-apiserver", "STOP")
        time.sleep(follower.POLL_S + follower.SLOW_LIST_S)
    finally:
        for node in nodes:
            lab.kill(node, "kube-apiserver")


def with_probe_pods(directory: Path) -> list[str]:
    (directory / "policy.yaml").write_text("extends: lab\ninside: [service]")
    return ["--probe-pods", f"--policy={directory / 'policy.yaml'}"]


def test_draining_every_worker_shows_the_outages_that_curl_sees_with_their_nodes(lab: Lab, tmp_path: Path) -> None:
    workers = sorted(node.name for node in lab.nodes() if node.role == "worker")
    with deployed(lab, FragileApp(replicas=1, node=workers[0], start_s=4)) as app:
        policy = tmp_path / "policy.yaml"
        policy.write_text(f"extends: lab\nprobes: {{{app.app}: [{{url: '{app.app_url}'}}]}}")
        options = ["--cluster=lab", f"--policy={policy}", f"--run-dir={tmp_path}", "--during", DRAIN_EVERY_WORKER]
        with outages_seen_by_curl(app.app_url) as by_curl:
            command = [sys.executable, "-m", "evenkeel", "prove", *options]
            finished = subprocess.run(command, env=drain_variables(lab, app, tmp_path), capture_output=True, text=True)
    assert "The command ended with exit code 0" in finished.stderr, finished.stderr
    run = model.decode((tmp_path / "run.json").read_bytes())
    observed = outages_in_report(run, f"app {app.app}")
    hosts = (tmp_path / "hosts").read_text().splitlines()
    assert hosts
    assert [cause for cause, _ in observed] == [f"node-drain {host}" for host in hosts]
    assert [times for _, times in observed] == approximately(by_curl, run)

    assert run.matrix is not None
    cells = {(row.name, cell.scenario): cell for row in run.matrix.rows for cell in row.cells}
    drain = cells[app.app, Scenario.DRAIN]
    assert (drain.basis, drain.effect, drain.estimate.basis) == (Basis.MEASURED, Effect.OUT, Basis.ESTIMATED)
    assert {name for (name, _), cell in cells.items() if cell.basis is Basis.MEASURED} == {app.app}
    assert "reference/web" in run.experiments[-1].unprobed


def test_probe_pods_let_their_nodes_be_drained_and_still_see_every_outage(lab: Lab, tmp_path: Path) -> None:
    workers = sorted(node.name for node in lab.nodes() if node.role == "worker")
    with deployed(lab, FragileApp(replicas=1, node=workers[0], start_s=4)) as app:
        options = ["--cluster=lab", f"--run-dir={tmp_path}", *with_probe_pods(tmp_path), "--during", DRAIN_EVERY_WORKER]
        with outages_seen_by_curl(app.app_url) as by_curl:
            command = [sys.executable, "-m", "evenkeel", "prove", app.app, *options]
            finished = subprocess.run(command, env=drain_variables(lab, app, tmp_path), capture_output=True, text=True)
    assert "The command ended with exit code 0" in finished.stderr, finished.stderr
    assert "evicting pod evenkeel/client-" in finished.stdout
    run = model.decode((tmp_path / "run.json").read_bytes())
    observed = outages_in_report(run, f"service {app.app}")
    assert [cause for cause, _ in observed] == [
        f"node-drain {h}" for h in (tmp_path / "hosts").read_text().splitlines()
    ]
    assert [times for _, times in observed] == approximately(by_curl, run)
    assert not any(request.probe_gaps for request in run.experiments[-1].targets)
    assert kubectl(lab, f"get pods,configmaps -A -o name -l {RUN_ID_LABEL}") == ""


def test_a_chosen_service_that_gets_no_request_is_no_pass(lab: Lab, tmp_path: Path) -> None:
    with deployed(lab, FragileApp(replicas=1)) as app:
        namespace = app.app.partition("/")[0]
        kubectl(lab, f"-n {namespace} create deployment other --image={IMAGES['agnhost']} -- /agnhost netexec")
        kubectl(lab, f"-n {namespace} expose deployment other --port=8080")
        kubectl(lab, f"-n {namespace} rollout status deployment/other --timeout=90s")
        policy = tmp_path / "policy.yaml"
        policy.write_text(f"inside: [service]\nprobes: {{{app.app}: [{{url: '{app.app_url}'}}]}}")
        options = ["--cluster=lab", f"--policy={policy}", f"--run-dir={tmp_path}", "--during=true"]
        runs = [
            subprocess.run([sys.executable, "-m", "evenkeel", "prove", *options, *more], capture_output=True, text=True)
            for more in ([], ["-n", namespace], ["-n", namespace, "--probe-pods"])
        ]
    assert [process.returncode for process in runs] == [0, 5, 0], [process.stdout + process.stderr for process in runs]


def kubectl(lab: Lab, line: str, *, check: bool = True) -> str:
    command = [str(programs.kubernetes_binaries() / "kubectl"), f"--kubeconfig={lab.kubeconfig}", *line.split()]
    return subprocess.run(command, capture_output=True, text=True, check=check).stdout


@pytest.mark.parametrize("verbs", ["get,list,watch", "get,list", "*"], ids=["watches", "lists", "probe pods"])
def test_an_observer_sees_a_rollout_after_a_new_token_and_an_api_restart_and_ctrl_c_writes_the_report(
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
        options = [f"--kubeconfig={kubeconfig}", f"--run-dir={tmp_path}", f"--app-url={app.app_url}"]
        options += with_probe_pods(tmp_path) if verbs == "*" else []
        command = ["env", "--default-signal=INT"]  # a test run in the background ignores Ctrl-C, and would pass that on
        command += [sys.executable, "-m", "evenkeel", "prove", app.app, *options, "--during=sleep 3600"]
        with subprocess.Popen(
            command, process_group=0, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        ) as process:
            assert process.stderr is not None
            try:
                assert process.stderr.readline().startswith("Observing")
                log_in("second")
                kubectl(lab, f"-n {namespace} delete serviceaccount first")
                restart_api_servers(lab)
                wait("the API is back", lambda: kubectl(lab, "get --raw /readyz", check=False) == "ok", 120)
                kubectl(lab, f"-n {namespace} rollout restart deployment/web")
                kubectl(lab, f"-n {namespace} rollout status deployment/web --timeout=180s")
                time.sleep(15)
            finally:
                os.killpg(process.pid, signal.SIGINT)  # as a terminal does
                output, news = process.communicate(timeout=60)
                kubectl(lab, f"delete clusterrole,clusterrolebinding {namespace}", check=False)
    run = model.decode((tmp_path / "run.json").read_bytes())
    assert (process.returncode, run.state) == (2, model.State.INTERRUPTED)
    assert (tmp_path / "report.html").is_file()
    assert "nodes could not be read" in output
    assert "no probe pod observed" not in output
    assert f"{app.app} lost Pod" in news
    assert kubectl(lab, f"get pods,configmaps -A -o name -l {RUN_ID_LABEL}") == ""
    [rollout] = [experiment for experiment in run.experiments if experiment.name == "rollout"]
    assert rollout.target == app.app
    assert (f"service {app.app}" in [request.name for request in rollout.targets]) == (verbs == "*")
    assert all(request.requests for request in rollout.targets)
