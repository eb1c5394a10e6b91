"""Operations on the processes, clocks, links and services of a node, using only its shell."""

from __future__ import annotations

import platform
import sys
import time
from pathlib import Path

import pytest

from evenkeel.kube.clusters import vdso
from evenkeel.kube.clusters.cluster import ClusterError, Netem
from evenkeel.kube.clusters.nodes import clock, impairment, processes, services
from evenkeel.kube.clusters.nodes.machine import Machine
from tests.kube.clusters.nodes.namespaces import ADDRESSES, Machines

pytestmark = pytest.mark.integration


START_SLEEPING_PROCESS = (
    "cp /bin/sleep /run/kube-controller-manager && cd /run && ./kube-controller-manager 60 > /dev/null 2>&1 & sleep 0.3"
)
PROCESS_NAME = "kube-controller-manager"
PRINT_TIME_SCRIPT = """
import time
last = 0
while True:
    if time.time() - last > 0.01 or time.time() < last:
        last = time.time()
        print(last, time.monotonic(), flush=True)
"""


def test_process_is_killed_by_full_name_although_the_kernel_truncates_it(node_one: Machine) -> None:
    node_one.check_output(START_SLEEPING_PROCESS)
    assert processes.kill(node_one, "kube-controller", "KILL") == []
    [pid] = processes.kill(node_one, PROCESS_NAME, "KILL")
    assert pid > 1
    assert processes.kill(node_one, PROCESS_NAME, "KILL") == []


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the injected machine code is for x86-64")
def test_clock_skew_is_applied_and_removed(node_one: Machine) -> None:
    node_one.check_output(START_SLEEPING_PROCESS)
    clock.skew(node_one, PROCESS_NAME, -600)
    assert list(clock.read_offsets(node_one, PROCESS_NAME).values()) == [-600]
    clock.skew(node_one, PROCESS_NAME, 0)
    assert list(clock.read_offsets(node_one, PROCESS_NAME).values()) == [0]
    assert node_one.check_output("cat /proc/$(pgrep kube)/stat").split()[2] == "S", "the process was left stopped"


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the injected machine code is for x86-64")
def test_clock_skew_affects_only_the_wall_clock_and_a_busy_process_survives_it(node_one: Machine) -> None:
    program = Path(sys.executable).resolve()
    node_one.check_output(f"{program} -c '{PRINT_TIME_SCRIPT}' > /run/output 2>&1 < /dev/null & sleep 0.5")

    def clock_offsets() -> tuple[float, float]:
        """Return the offsets of the process's wall clock and monotonic clock from ours, in seconds."""
        wall_clock, monotonic = map(
            float, node_one.check_output("sleep 0.1; tail -n 2 /run/output | head -n 1").split()
        )
        return wall_clock - time.time(), monotonic - time.monotonic()

    for seconds in (3600, -90, 600, 0, 0):
        clock.skew(node_one, program.name, seconds)
        assert clock_offsets() == pytest.approx((seconds, 0), abs=5)
    assert list(clock.read_offsets(node_one, program.name).values()) == [0]


def test_vdso_without_clock_gettime_is_an_error() -> None:
    with pytest.raises(ClusterError, match="no function __vdso_clock_gettime"):
        vdso.find_clock_gettime(bytes(64))


def test_random_packet_loss_is_applied_and_counted(machines: Machines, node_one: Machine) -> None:
    node_one.check_output(impairment.inject_script(node_one, Netem(loss_percent=50)))
    while impairment.packet_counters(node_one)["met"] < 40:
        machines.reachable("one")
    counters = impairment.packet_counters(node_one)
    assert 0.1 < counters["lost"] / counters["met"] < 0.9
    node_one.check_output(impairment.rollback_script(node_one.node))
    assert impairment.packet_counters(node_one) == {}


@pytest.mark.parametrize("mtu", [1500, 9001])
def test_a_bandwidth_limit_delays_the_second_frame_and_drops_none(
    machines: Machines, node_one: Machine, mtu: int
) -> None:
    assert machines.reachable("one")  # the neighbour's address is resolved now
    node_one.check_output(f"ip link set eth0 mtu {mtu}")
    node_one.check_output(impairment.inject_script(node_one, Netem(rate_kbit=4000)))
    node_one.check_output(f"bash -c 'dd if=/dev/zero bs={mtu + 1000} count=1 > /dev/udp/{ADDRESSES['two']}/9'")
    counters = impairment.packet_counters(node_one)
    assert (counters["held back"] > 0, counters["dropped"]) == (True, 0)


def test_service_without_a_unit_is_an_error(node_one: Machine) -> None:
    with pytest.raises(ClusterError, match="no service unit for its kubelet"):
        services.require(node_one, "kubelet")


def test_exec_passes_stdin_and_arguments_unchanged(node_one: Machine) -> None:
    result = node_one.exec(["sh", "-c", 'cat; printf "%s|" "$@"; exit 7', "-", "it's", "a b", "$HOME"], 10, "input\n")
    assert (result.returncode, result.stdout) == (7, "input\nit's|a b|$HOME|")
