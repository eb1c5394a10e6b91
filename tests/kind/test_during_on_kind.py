"""`evenkeel prove --during` observes the drain and restart of every worker, from outside and with probe pods."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from evenkeel.base.result import model
from evenkeel.base.result.matrix import Basis, Effect, Scenario
from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from tests.lab.curl import approximately, outages_in_report, outages_seen_by_curl
from tests.lab.fragile_apps import FragileApp, deployed_on

pytestmark = [pytest.mark.kind, pytest.mark.skipif(sys.platform != "linux", reason="it needs a route to the nodes")]

RESTART_EVERY_WORKER = """
set -e
engine=$(command -v docker || command -v podman)
k="kubectl --context=$CONTEXT"
for node in $WORKERS; do
    if $k get pods -n $NAMESPACE --field-selector spec.nodeName=$node -o name | grep -q .; then
        echo "node-drain Node $node" >> $CAUSES
    fi
    trap "$k uncordon $node" EXIT
    $k drain $node --ignore-daemonsets --delete-emptydir-data --timeout=180s
    $engine restart $node
    sleep 10
    until $k get --raw /api/v1/nodes/$node/proxy/healthz > /dev/null 2>&1; do sleep 1; done
    $k wait --for=condition=Ready node/$node --timeout=180s
    $k rollout status -n $NAMESPACE deployment/web --timeout=180s
    $k uncordon $node
done
"""


def test_restarting_every_worker_shows_the_outages_that_curl_sees(bare_kind: Cluster, tmp_path: Path) -> None:
    rest = Rest.for_cluster(bare_kind)
    nodes = rest.items("/api/v1/nodes", Node)
    workers = sorted(node.name for node in nodes if not node.control_plane)
    address = next(node.address for node in nodes if node.control_plane)  # a worker's node ports go down with it
    single = FragileApp(replicas=1, node=workers[0], start_s=4, node_port=30088)
    well_built = FragileApp(replicas=3, grace_s=5, max_unavailable=1, node_port=30089)
    with (
        deployed_on(rest, single, f"http://{address}:{single.node_port}") as fragile,
        deployed_on(rest, well_built, f"http://{address}:{well_built.node_port}") as robust,
    ):
        probes = {
            deployment.app: [{"url": deployment.app_url}, {"path": "/hostname"}] for deployment in (fragile, robust)
        }
        (tmp_path / "policy.yaml").write_text(yaml.safe_dump({"inside": ["service"], "probes": probes}))
        environment = os.environ | {
            "CONTEXT": str(bare_kind.context),
            "WORKERS": " ".join(workers),
            "NAMESPACE": fragile.app.partition("/")[0],
            "CAUSES": str(tmp_path / "causes"),
        }
        options = [f"--context={bare_kind.context}", f"--policy={tmp_path}/policy.yaml", f"--run-dir={tmp_path}"]
        command = [
            sys.executable,
            "-m",
            "evenkeel",
            "prove",
            *options,
            "--probe-pods",
            "--during",
            RESTART_EVERY_WORKER,
        ]
        with outages_seen_by_curl(fragile.app_url) as by_curl, outages_seen_by_curl(robust.app_url) as robust_by_curl:
            finished = subprocess.run(command, env=environment, capture_output=True, text=True)
    sys.stdout.write(f"{finished.stderr}{finished.stdout}curl: {by_curl} and {robust_by_curl}\n")
    assert "The command ended with exit code 0" in finished.stderr
    assert "evicting pod evenkeel/client-" in finished.stdout
    assert rest.items("/api/v1/pods", Pod, {"labelSelector": RUN_ID_LABEL}) == []

    run = model.decode((tmp_path / "run.json").read_bytes())
    causes = (tmp_path / "causes").read_text().splitlines()
    for probe in ("app {} #1", "service {} #2"):
        observed = outages_in_report(run, probe.format(fragile.app))
        assert [cause for cause, _ in observed] == causes
        assert [times for _, times in observed] == approximately(by_curl, run)
        observed = outages_in_report(run, probe.format(robust.app))
        assert [times for _, times in observed] == approximately(robust_by_curl, run)
    assert "no probe pod observed" not in finished.stdout
    assert run.matrix is not None
    cells = {(row.name, cell.scenario): cell for row in run.matrix.rows for cell in row.cells}
    drain = cells[fragile.app, Scenario.DRAIN]
    assert (drain.basis, drain.effect) == (Basis.MEASURED, Effect.OUT)


def test_probe_pods_see_an_outage_of_cluster_dns(bare_kind: Cluster, tmp_path: Path) -> None:
    kubectl = f"kubectl --context={bare_kind.context} -n kube-system"
    scale = f"{kubectl} scale deployment/coredns --replicas"
    script = f"{scale}=0; sleep 20; {scale}=2; {kubectl} rollout status deployment/coredns"
    with deployed_on(Rest.for_cluster(bare_kind), FragileApp(replicas=1, node_port=30088), "") as app:
        options = [f"--context={bare_kind.context}", f"--run-dir={tmp_path}", "--probe-pods", "--during", script]
        command = [sys.executable, "-m", "evenkeel", "prove", app.app, *options]
        finished = subprocess.run(command, capture_output=True, text=True)
    sys.stdout.write(finished.stderr + finished.stdout)
    run = model.decode((tmp_path / "run.json").read_bytes())
    [(experiment, request)] = [
        (candidate, request) for candidate in run.experiments for request in candidate.targets if request.failed
    ]
    assert (request.service, "coredns" in experiment.target) == ("DNS", True)
    assert request.longest_outage_s > 10
