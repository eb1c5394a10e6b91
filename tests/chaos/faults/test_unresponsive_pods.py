"""Frozen and cut-off pods, in blocks. The API server is a fake; processes, cgroups, packets and timers are real."""

from __future__ import annotations

import secrets
import shlex
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import sustaining
from evenkeel.kube.clusters.cluster import CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes import access, freezing, pod_filter, timer
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.shells.shell import Shell
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, FakeApi
from tests.kube.clusters.nodes.conftest import machines, node_one, packet_filter  # noqa: F401 fixtures

pytestmark = pytest.mark.integration(waits=True)

Failed = pytest.fail.Exception
both_faults = pytest.mark.parametrize("fault", ["process-freeze", "pod-cut-off"])

NODE_IP, POD_IP = "198.18.251.1", "198.18.251.2"
SERVER = """\
import socket, threading
def echo(connection):
    while data := connection.recv(99): connection.send(data)
server = socket.create_server(("", 80))
while True: threading.Thread(target=echo, args=(server.accept()[0],)).start()
"""
# As in a container, the server is process 1 of its own PID namespace.
START_POD = f"""\
set -e
mkdir /run/cgroup; mount -t cgroup2 none /run/cgroup; mkdir $cgroup
ip netns add pod; ip link add veth type veth peer eth0 netns pod
ip address add {NODE_IP}/24 dev veth; ip link set veth up
ip -n pod address add {POD_IP}/24 dev eth0; ip -n pod link set eth0 up; ip -n pod link set lo up
echo 0 > $cgroup/cgroup.procs
nsenter --net=/run/netns/pod unshare --pid --fork {sys.executable} -Sc {shlex.quote(SERVER)} > /dev/null 2>&1 &
"""


@dataclass
class OneNode(Shell):
    """A shell that runs the scripts for all nodes on one machine."""

    description = "namespaces"
    machine: Machine

    def run(self, node: ProviderNode, script: str, timeout_s: float = 30.0) -> CommandResult:
        return self.machine.shell.run(self.machine.node, script, timeout_s)


@dataclass
class RunningPod:
    node: Machine
    cgroup: str

    def responds(self, timeout_s: float = 5, *, from_inside: bool = False) -> bool:
        enter = "nsenter --net=/run/netns/pod" if from_inside else ""
        request = f"exec 3<> /dev/tcp/{POD_IP}/80 && echo >&3 && read <&3"
        return self.node.run(f"{enter} timeout {timeout_s} bash -c '{request}'").returncode == 0

    def start(self, script: str) -> None:
        self.node.check_output(f"echo 0 > {self.cgroup}/cgroup.procs; sh -c {shlex.quote(script)} > /dev/null 2>&1 &")

    def kill(self) -> None:
        procs = f"{self.cgroup}/cgroup.procs"
        self.node.run(f"while grep -q . {procs}; do kill -KILL $(cat {procs}); sleep 0.05; done")

    def processes(self) -> str:
        """Return the PID, name, state and parent of each process of the pod. State T means stopped."""
        return self.node.run(
            f"for pid in $(cat {self.cgroup}/cgroup.procs); do cut -d' ' -f-4 /proc/$pid/stat; done"
        ).stdout

    def has_leftovers(self) -> bool:
        return bool(self.node.run(f"ls -d {timer.STATE_DIR}; nsenter --net=/run/netns/pod nft list tables").stdout)


def soon(condition: Callable[[], object]) -> bool:
    return any(condition() for _ in attempts(30, 0.1))


@pytest.fixture
def pod(api: FakeApi, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[RunningPod]:
    """Run the application's first pod."""
    node: Machine = request.getfixturevalue("node_one")
    monkeypatch.setattr(access, "detect", lambda *_: access.NodeAccess(shell=OneNode(node)))
    manifest = api.objects[f"{PODS}/web-0"]
    container = secrets.token_hex(32)
    statuses = [{"name": "web", "containerID": f"containerd://{container}"}]
    manifest["status"] |= {"podIP": POD_IP, "hostIP": NODE_IP, "containerStatuses": statuses}
    running = RunningPod(node, f"/run/cgroup/pod{manifest['metadata']['uid']}-{container}")
    try:
        node.check_output(f"cgroup={running.cgroup}\n{START_POD}")
        assert soon(running.responds)
        yield running
    finally:
        running.kill()
        node.run(f"rmdir {running.cgroup}")


@pytest.fixture
def chaos(pod: RunningPod, settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(settings, request)


@both_faults
def test_the_pod_is_silent_for_a_block_that_outlasts_the_timer(
    chaos: Chaos, pod: RunningPod, fault: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(timer, "ROLLBACK_TIMEOUT_S", 6)
    monkeypatch.setattr(sustaining, "RENEW_INTERVAL_S", 0.5)
    with chaos.fault(fault):
        time.sleep(6)
        assert not pod.responds(1)
    assert pod.responds()
    assert not pod.has_leftovers()


@both_faults
def test_the_node_ends_a_fault_that_is_not_renewed_and_the_block_does_not_pass(
    chaos: Chaos, pod: RunningPod, fault: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(timer, "ROLLBACK_TIMEOUT_S", 8)
    with pytest.raises(Failed, match="no longer in place"), chaos.fault(fault):
        assert soon(lambda: pod.responds(1) and not pod.has_leftovers())


@both_faults
def test_a_block_does_not_pass_if_somebody_else_undoes_its_fault(chaos: Chaos, pod: RunningPod, fault: str) -> None:
    undo = f"kill -CONT $(cat {pod.cgroup}/cgroup.procs); nsenter --net=/run/netns/pod nft flush ruleset"
    with pytest.raises(Failed, match="no longer in place"), chaos.fault(fault):
        pod.node.check_output(undo)


@both_faults
def test_a_pod_may_be_killed_during_the_fault(chaos: Chaos, pod: RunningPod, fault: str) -> None:
    with chaos.fault(fault):
        pod.kill()
    assert not pod.has_leftovers()


def test_a_frozen_container_may_be_probed_and_restarted(chaos: Chaos, pod: RunningPod) -> None:
    with chaos.fault("process-freeze"):
        pod.start("touch /run/probed")
        assert soon(lambda: pod.node.run("test -e /run/probed").returncode == 0)
        pod.kill()
        pod.start("sleep 600")


def test_processes_that_fork_meanwhile_are_frozen_too(chaos: Chaos, pod: RunningPod) -> None:
    with chaos.fault("process-freeze", start=False) as freeze:
        pod.start("while :; do (sleep 0.2; echo >> /run/work) & sleep 0.02; done")
        assert soon(lambda: pod.node.run("cat /run/work").stdout)
        freeze.start()
        assert pod.node.check_output(": > /run/work; sleep 1; cat /run/work") == ""
    assert soon(lambda: pod.node.check_output("cat /run/work")), pod.processes()


def test_the_rollback_spares_another_process_with_the_same_pid(chaos: Chaos, pod: RunningPod) -> None:
    pid = pod.node.check_output("setsid sh -c 'kill -STOP $$' > /dev/null 2>&1 & echo $!").strip()
    with chaos.fault("process-freeze"):
        pod.node.check_output(f"echo {pid} 1 >> $(ls {timer.STATE_DIR}/*.stopped)")
    assert "(stopped)" in pod.node.check_output(f"cat /proc/{pid}/status")


def test_a_cut_stalls_established_connections_but_not_those_within_the_pod(chaos: Chaos, pod: RunningPod) -> None:
    client = f"exec 3<> /dev/tcp/{POD_IP}/80; while echo >&3 && read <&3; do echo >> /run/replies; sleep 0.1; done"
    pod.node.check_output(f"bash -c '{client}' > /dev/null 2>&1 &")
    assert soon(lambda: pod.node.run("cat /run/replies").stdout)
    with chaos.fault("pod-cut-off"):
        pod.node.check_output(pod_filter.reconnect_script("another-pod-that-is-gone"))
        assert pod.node.check_output(": > /run/replies; sleep 1; cat /run/replies") == ""
        assert pod.responds(from_inside=True)
    assert soon(lambda: pod.node.check_output("cat /run/replies"))


def test_a_pod_in_the_network_of_its_node_is_not_cut_off(api: FakeApi, chaos: Chaos) -> None:
    api.objects[f"{PODS}/web-0"]["spec"]["hostNetwork"] = True
    with pytest.raises(Failed, match="hostNetwork"), chaos.fault("pod-cut-off"):
        raise AssertionError


@both_faults
def test_an_exhausted_budget_refuses_the_fault(api: FakeApi, chaos: Chaos, fault: str) -> None:
    api.disruptions_allowed = 0
    with pytest.raises(Failed, match="PodDisruptionBudget"), chaos.fault(fault):
        raise AssertionError


def test_a_fault_that_ends_by_itself_is_refused_as_a_block(chaos: Chaos) -> None:
    with pytest.raises(Failed, match="assert_survives"), chaos.fault("endpoint-failure"):
        raise AssertionError


@both_faults
@pytest.mark.rerun_if_cpu_starved(reason="expects a PASS, which needs outages within their limits")
def test_the_fault_runs_as_an_experiment(pod: RunningPod, settings: Settings, fault: str) -> None:
    result = runner.run(fault, settings)
    assert result.verdict == "pass", result.reason
    assert pod.responds()


def test_a_parent_that_stops_with_its_child_continues_although_the_pids_have_wrapped(
    chaos: Chaos, pod: RunningPod
) -> None:
    program = """
import os, signal, time
with open("/proc/sys/kernel/ns_last_pid", "w") as last_pid: last_pid.write("5000")
if not (child := os.fork()): time.sleep(600)
open("/run/forked", "w")
while os.waitpid(child, os.WUNTRACED): os.kill(os.getpid(), signal.SIGSTOP)
"""
    pod.node.check_output("echo 20000 > /proc/sys/kernel/ns_last_pid")
    pod.start(f"{sys.executable} -Sc {shlex.quote(program)}")
    assert soon(lambda: pod.node.run("test -e /run/forked").returncode == 0)
    with chaos.fault("process-freeze"):
        pass
    assert ") T " not in pod.processes()


def test_a_thaw_fails_if_a_process_stays_stopped(pod: RunningPod) -> None:
    pod.start("trap 'kill -STOP $$' CONT; : > /run/trapped; while :; do sleep 600 & wait; done")
    assert soon(lambda: pod.node.run("test -e /run/trapped").returncode == 0)
    pod.node.check_output(f"mkdir {timer.STATE_DIR}\n{freezing.freeze_script('test', [pod.cgroup[-64:]])}")
    assert pod.node.run(freezing.rollback_script("test")).returncode == 1


def test_a_call_that_hangs_for_an_empty_block_is_no_success(chaos: Chaos, pod: RunningPod) -> None:
    with chaos.client(lambda: pod.responds(30), timeout_s=30) as calls, chaos.fault("process-freeze") as freeze:
        pass
    with pytest.raises(Failed, match="still waiting"):
        assert calls.during(freeze).failed == 0
