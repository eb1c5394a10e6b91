"""Faults on the edges of the sample store find its weaknesses, agree with curl, and leave no rule behind."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety.journal import Journal
from evenkeel.kube.clusters.nodes import pod_filter, timer
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import deploy, store, store_fixed
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies"), pytest.mark.usefixtures("broken_workload")]

WEAK_EDGES = ("store/checkout=tax", "store/frontend=recommendations", "store/cart=sessions")
CURL_TIMEOUT_S = 8
REFERENCE_RATE = 2.0  # at the default rate, probes of the unrelated reference application starve the store on two CPUs
# Looks into the network namespace of every process, independently of how the fault finds its pods.
COUNT_FILTERS = f"""\
for path in $(stat -Lc '%i %n' /proc/[0-9]*/ns/net 2> /dev/null | sort -uk1,1 | cut -d' ' -f2); do
  nsenter --net=$path nft list tables 2> /dev/null
done | grep -c '{pod_filter.NFT_TABLE}'
"""


@pytest.fixture(autouse=True, scope="module")
def remove_store(lab: Lab) -> Iterator[None]:
    was_deployed = Rest.for_cluster(lab).find(resource_path("services", "store", "tax"), Service) is not None
    yield
    if not was_deployed:
        deploy.remove(lab, store.SYSTEM)


def filtered_pods(lab: Lab) -> int:
    return sum(int(lab.exec(node.name, ["sh", "-c", COUNT_FILTERS]).stdout) for node in lab.nodes())


def curl(lab: Lab, service: str) -> str:
    """Return the status of a request from a node to a service of the store, or "timeout"."""
    address = Rest.for_cluster(lab).get(resource_path("services", "store", service), Service).spec.cluster_ip
    options = ["-s", "-o", "/dev/null", "-w", "%{http_code}", "-m", str(CURL_TIMEOUT_S)]
    result = lab.exec(lab.control_planes()[0], ["curl", *options, f"http://{address}/api"])
    return "timeout" if result.returncode == 28 else result.stdout


def run_beside_curl(lab: Lab, experiment: str, edges: tuple[str, ...]) -> tuple[Result, dict[str, str]]:
    """Return the result of the experiment, and what curl got from each caller and dependency during the fault."""
    settings = runner.settings_for(
        lab, policy=str(store.POLICY), edges=edges, allow_disruption=True, accept_outage=True, app_rate=REFERENCE_RATE
    )
    services = [name for edge in edges for name in edge.removeprefix("store/").split("=")]

    def during_fault() -> dict[str, str]:
        wait("every caller's two pods have a filter", lambda: filtered_pods(lab) == 2 * len(edges), 90)
        return dict(zip(services, pool.map(lambda name: curl(lab, name), services), strict=True))

    with ThreadPoolExecutor(len(services) + 1) as pool:
        statuses = pool.submit(during_fault)
        try:
            result = runner.run(experiment, settings)
        finally:
            runner.clean_up(settings)
        assert result.dependencies, result.reason
        return result, statuses.result()


def behaviors(result: Result) -> list[str]:
    return [f"{outcome.response} {outcome.recovers}" for outcome in result.dependencies]


def test_the_three_weaknesses_are_found_and_are_gone_once_fixed(lab: Lab) -> None:
    dependencies = {"tax": "200", "recommendations": "200", "sessions": "200"}
    deploy.add(lab, store.SYSTEM, lambda _: None)
    try:
        result, statuses = run_beside_curl(lab, "dependency-block", WEAK_EDGES)
        assert behaviors(result) == ["fails yes", "hangs yes", "fails no"], result.reason
        assert statuses == {"checkout": "503", "frontend": "timeout", "cart": "503", **dependencies}
        assert result.verdict == "fail"
        assert "kubectl -n store rollout restart deployment/cart" in result.reason
        assert [curl(lab, name) for name in ("checkout", "frontend", "cart")] == ["200", "200", "503"]
    finally:
        deploy.add(lab, store_fixed.SYSTEM, lambda _: None)
    result, statuses = run_beside_curl(lab, "dependency-block", WEAK_EDGES)
    assert behaviors(result) == ["degrades yes", "degrades yes", "fails yes"], result.reason
    assert statuses == {"checkout": "200", "frontend": "200", "cart": "503", **dependencies}
    assert result.verdict == "pass", result.reason
    assert filtered_pods(lab) == 0


def test_a_delay_slows_the_caller_down_and_says_nothing_about_hard_or_soft(lab: Lab) -> None:
    deploy.add(lab, store_fixed.SYSTEM, lambda _: None)
    result, statuses = run_beside_curl(lab, "dependency-delay", ("store/checkout=payments",))
    assert behaviors(result) == ["degrades yes"], result.reason
    assert result.dependencies[0].strength is None
    assert statuses == {"checkout": "200", "payments": "200"}


def test_a_run_that_is_killed_during_the_fault_leaves_no_rule_behind(lab: Lab, tmp_path: Path) -> None:
    deploy.add(lab, store_fixed.SYSTEM, lambda _: None)
    command = [
        sys.executable,
        "-m",
        "evenkeel",
        "prove",
        "--fault",
        "dependency-block",
        "--edge=store/checkout=payments",
    ]
    command += [f"--policy={store.POLICY}", "--allow-disruption", "--accept-outage"]
    with subprocess.Popen(command, env={**os.environ, "EVENKEEL_STATE": str(tmp_path)}) as process:
        try:
            wait("both pods have a filter", lambda: filtered_pods(lab) == 2, 90)
            assert curl(lab, "checkout") == "503"
            assert filtered_pods(lab) == 2
        finally:
            process.send_signal(signal.SIGKILL)
    wait("no pod has a filter", lambda: filtered_pods(lab) == 0, 60)
    assert curl(lab, "checkout") == "200"
    journals = [Journal(path) for path in (tmp_path / "undo").glob("*.jsonl")]
    wait("the watchdog has finished", lambda: not any(journal.pending() for journal in journals), 90)
    assert all(lab.exec(node.name, ["test", "-e", timer.STATE_DIR]).returncode for node in lab.nodes())
