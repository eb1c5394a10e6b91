"""Lab nodes behave like real machines when their power, network link or services fail."""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.timer_slack import TIMER_SLACK_NS
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.lab.timings import FAST

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="lab")]

ROOT = Path(__file__).resolve().parents[2]
KILLED_WHILE_CUTTING = """
import os, signal, sys
from evenkeel.lab.machines import power
from evenkeel.lab.lab import Lab
power.wait_for_exit = lambda *_, **__: os.kill(os.getpid(), signal.SIGKILL)
Lab.open().power_off(sys.argv[1])
"""


@pytest.fixture
def rest(lab: Lab) -> Rest:
    return Rest.for_cluster(lab)


@pytest.fixture
def worker(lab: Lab, rest: Rest) -> Iterator[str]:
    """A worker, which is on, connected and Ready again when the test is over."""
    name = "worker-3"
    yield name
    lab.power_on(name)
    lab.link_up(name)
    for service in ("containerd", "kubelet"):
        lab.start_service(name, service)
    eventually(lambda: ready(rest, name) == "True", 60)


def ready(rest: Rest, node: str) -> str:
    conditions = rest.get(f"/api/v1/nodes/{node}", dict)["status"]["conditions"]
    return str(next(c["status"] for c in conditions if c["type"] == "Ready"))


def eventually(holds: Callable[[], bool], timeout_s: float) -> None:
    deadline = time.monotonic() + timeout_s
    while not holds():
        assert time.monotonic() < deadline, f"not within {timeout_s:g} s"
        time.sleep(0.2)


def test_timing_sysctls_are_set_on_nodes_but_not_on_the_host(lab: Lab) -> None:
    here = {name: (Path("/proc/sys") / name).read_text().strip() for name in FAST.kernel if known(name)}
    for node in lab.nodes():
        there = {name: lab.exec(node.name, ["cat", f"/proc/sys/{name}"]).stdout.strip() for name in here}
        assert there == {name: FAST.kernel[name] for name in here}, node.name
    assert all(value != FAST.kernel[name] for name, value in here.items())


def test_the_programs_of_a_node_inherit_its_timer_slack(lab: Lab) -> None:
    for node in lab.nodes():
        slack = lab.exec(node.name, ["sh", "-c", "cat /proc/$(pidof kubelet)/timerslack_ns"])
        assert slack.stdout.strip() == str(TIMER_SLACK_NS), (node.name, slack)


def known(setting: str) -> bool:
    """Return whether the host's kernel has this sysctl. The lab skips those that are missing."""
    return (Path("/proc/sys") / setting).exists()


def test_every_node_is_ready_and_in_its_zone(lab: Lab, rest: Rest) -> None:
    nodes = {n["metadata"]["name"]: n for n in rest.get("/api/v1/nodes", dict)["items"]}
    assert set(nodes) == {n.name for n in lab.nodes()}
    for node in lab.nodes():
        assert ready(rest, node.name) == "True"
        assert nodes[node.name]["metadata"]["labels"]["topology.kubernetes.io/zone"] == node.zone


def test_a_power_cut_ends_every_process_of_the_node_and_no_other(lab: Lab, worker: str) -> None:
    before = {n.name: lab.boot_id(n.name) for n in lab.nodes()}
    lab.power_off(worker)
    now = {n.name: n for n in lab.nodes()}
    assert (now[worker].power, now[worker].processes, lab.boot_id(worker)) == ("off", 0, "")
    assert all(n.power == "on" and lab.boot_id(n.name) == before[n.name] for n in now.values() if n.name != worker)


def test_node_powers_on_after_an_interrupted_power_off(lab: Lab, worker: str) -> None:
    """The kernel is still ending its processes then: it is neither on nor off."""
    before = lab.boot_id(worker)
    done = subprocess.run([sys.executable, "-c", KILLED_WHILE_CUTTING, worker], cwd=ROOT, check=False)
    assert done.returncode == -signal.SIGKILL
    lab.power_on(worker)
    assert lab.boot_id(worker) not in ("", before)


def test_a_node_that_lost_power_is_noticed_and_returns_as_a_new_boot(lab: Lab, rest: Rest, worker: str) -> None:
    before = lab.boot_id(worker)
    lab.power_off(worker)
    eventually(lambda: ready(rest, worker) != "True", 30)
    lab.power_on(worker)
    assert lab.boot_id(worker) not in ("", before)
    eventually(lambda: ready(rest, worker) == "True", 60)


def test_reboot_clears_the_nodes_nftables_rules(lab: Lab, worker: str) -> None:
    lab.exec(worker, ["nft", "add", "table", "ip", "left_over"])
    assert "left_over" in lab.exec(worker, ["nft", "list", "tables"]).stdout
    lab.reboot(worker)
    assert "left_over" not in lab.exec(worker, ["nft", "list", "tables"]).stdout


def test_link_down_isolates_the_node_without_rebooting_it(lab: Lab, rest: Rest, worker: str) -> None:
    boot = lab.boot_id(worker)
    lab.link_down(worker)
    eventually(lambda: ready(rest, worker) != "True", 30)
    assert lab.boot_id(worker) == boot
    lab.link_up(worker)
    eventually(lambda: ready(rest, worker) == "True", 60)


def test_a_stopped_kubelet_stays_stopped_and_its_containers_go_on(lab: Lab, rest: Rest, worker: str) -> None:
    eventually(lambda: lab.exec(worker, ["pgrep", "-x", "kube-proxy"]).returncode == 0, 60)
    lab.stop_service(worker, "kubelet")
    eventually(lambda: ready(rest, worker) != "True", 30)
    assert lab.kill(worker, "kubelet") == []
    assert lab.exec(worker, ["pgrep", "-x", "kube-proxy"]).returncode == 0
    lab.start_service(worker, "kubelet")
    eventually(lambda: ready(rest, worker) == "True", 60)


def test_a_killed_kubelet_is_started_again_by_its_supervisor(lab: Lab, rest: Rest, worker: str) -> None:
    eventually(lambda: lab.exec(worker, ["pgrep", "-x", "kubelet"]).returncode == 0, 20)
    killed = lab.kill(worker, "kubelet")
    assert len(killed) == 1
    eventually(lambda: lab.exec(worker, ["pgrep", "-x", "kubelet"]).stdout.strip() not in ("", str(killed[0])), 20)


def test_writes_to_a_nodes_root_filesystem_never_reach_the_host(lab: Lab, worker: str) -> None:
    from pathlib import Path

    marker = "/usr/evenkeel-was-here"
    assert lab.exec(worker, ["touch", marker, "/etc/evenkeel-was-here"]).returncode == 0
    assert not Path(marker).exists()
    assert not Path("/etc/evenkeel-was-here").exists()


def test_nodes_have_no_default_route(lab: Lab) -> None:
    routes = lab.exec("worker-1", ["ip", "route", "show", "default"]).stdout
    assert routes == ""


def test_error_for_an_unknown_node_lists_the_existing_nodes(lab: Lab) -> None:
    with pytest.raises(ClusterError, match=r"worker-9.*master-1"):
        lab.power_off("worker-9")


def test_exec_on_a_powered_off_node_raises_an_error(lab: Lab, worker: str) -> None:
    lab.power_off(worker)
    with pytest.raises(ClusterError, match="is off"):
        lab.exec(worker, ["true"])
