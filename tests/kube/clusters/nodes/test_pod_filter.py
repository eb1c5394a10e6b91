"""A filter in a pod's network namespace hits its destinations and nothing else. Packets, rules and sockets are real."""

from __future__ import annotations

import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes import pod_filter, timer
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.pod_filter import Destination, PodState
from tests.kube.clusters.nodes.namespaces import ADDRESSES, Machines

pytestmark = pytest.mark.integration

UID = "0a1b-2c3d"
TAG = "1f"
SERVER = ADDRESSES["two"]
SERVER_IPV6 = "fd00::2"
PODS = {UID: {0: [Destination(SERVER, 80), Destination(SERVER_IPV6, 80)], 1: [Destination(SERVER, 82)]}}
# The pod takes over the node's link. Its cgroup is named as by the systemd driver.
START_POD = f"""\
set -e
unshare --net sleep 600 > /dev/null 2>&1 &
while [ "$(readlink /proc/$!/ns/net)" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
echo 0::/kubepods-pod{UID.replace("-", "_")}.slice > /run/cgroup
mount --bind /run/cgroup /proc/$!/cgroup
ip link set eth0 netns $!
nsenter -t $! -n sh -ec 'ip link set lo up; ip link set eth0 up
ip address add {ADDRESSES["one"]}/24 dev eth0; ip address add fd00::1/64 dev eth0 nodad'
echo $!
"""
ECHO_SERVER = """\
import socket, threading, time
def echo(connection):
    while data := connection.recv(99):
        connection.send(data)
        while connection.getsockname()[1] == 82:  # it keeps sending, as to a watch
            time.sleep(0.1)
            connection.send(data)
def serve(server):
    while True: threading.Thread(target=echo, args=(server.accept()[0],)).start()
for port in (80, 81, 82):
    server = socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
    threading.Thread(target=serve, args=(server,)).start()
print(flush=True)
"""
# Each line names a connection, which is opened on first use, and a timeout. The reply is the result and the seconds.
CLIENT = """\
import socket, sys, time
connections = {}
for line in sys.stdin:
    name, host, port, timeout = line.split()
    start = time.monotonic()
    try:
        if name not in connections: connections[name] = socket.create_connection((host, port), float(timeout))
        connections[name].settimeout(float(timeout))
        connections[name].send(b"x")
        result = "ok" if connections[name].recv(9) else "closed"
    except OSError as error: result = type(error).__name__
    print(result, time.monotonic() - start, flush=True)
"""
Call = Callable[..., tuple[str, float]]


@pytest.fixture
def call(machines: Machines, node_one: Machine, node_two: Machine) -> Iterator[Call]:
    """Return a function that sends a request from the pod, and returns the result and its seconds."""
    pod = node_one.check_output(START_POD).strip()
    node_two.check_output(f"ip address add {SERVER_IPV6}/64 dev eth0 nodad")

    def start(node: str, prefix: str, program: str) -> subprocess.Popen[str]:
        command = shlex.split(f"nsenter -t {machines.pids[node]} -m -n -p {prefix} {sys.executable} -S -c")
        pipe = subprocess.PIPE
        return subprocess.Popen([*command, program], stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL, text=True)

    with start("two", "", ECHO_SERVER) as server, start("one", f"nsenter -t {pod} -n", CLIENT) as client:

        def request(name: str, host: str = SERVER, port: int = 80, timeout_s: float = 3) -> tuple[str, float]:
            print(name, host, port, timeout_s, file=client.stdin, flush=True)
            assert client.stdout is not None
            result, seconds = client.stdout.readline().split()
            return result, float(seconds)

        assert server.stdout is not None
        server.stdout.readline()
        yield request
        server.kill()  # the program itself ends with its node


def state(node: Machine) -> PodState:
    return pod_filter.parse_states(node.check_output(pod_filter.state_script(PODS, TAG)))[UID]


@pytest.mark.parametrize("host", [SERVER, f"::ffff:{SERVER}", SERVER_IPV6])
def test_block_silences_new_and_established_connections_until_the_rollback(
    call: Call, node_one: Machine, host: str
) -> None:
    assert call("old", host)[0] == "ok"
    node_one.check_output(pod_filter.block_script(PODS, TAG))
    assert call("old", host, timeout_s=0.2)[0] == "TimeoutError"
    assert call("new", host, timeout_s=0.2)[0] == "TimeoutError"
    assert call("other-port", host, port=81)[0] == "ok"
    assert state(node_one).hit_packets[0] >= 2
    assert state(node_one).hit_packets[1] == 0
    assert state(node_one).responders == {Destination(host.removeprefix("::ffff:"), 81)}
    assert [
        connection.peer in PODS[UID][0] for connection in state(node_one).connections if connection.established
    ] == [True]
    for _ in range(2):
        node_one.check_output(pod_filter.rollback_script([UID], TAG))
    assert state(node_one).hit_packets == {}
    assert call("later", host)[0] == "ok"


@pytest.mark.parametrize("host", [SERVER, f"::ffff:{SERVER}", SERVER_IPV6])
def test_reset_breaks_an_idle_connection_and_refuses_new_ones(call: Call, node_one: Machine, host: str) -> None:
    assert call("idle", host)[0] == call("other-port", host, port=81)[0] == "ok"
    node_one.check_output(pod_filter.block_script(PODS, TAG))
    node_one.check_output(pod_filter.reset_script(PODS, TAG))
    assert state(node_one).connection_attempts[0] == 0
    assert call("new", host)[0] == "ConnectionRefusedError"
    assert state(node_one).connection_attempts[0] > 0
    node_one.check_output(pod_filter.rollback_script([UID], TAG))
    assert call("idle", host)[0] == "ConnectionAbortedError"
    assert call("other-port", host, port=81)[0] == "ok"


def test_block_counts_the_data_that_a_pod_would_only_have_received(call: Call, node_one: Machine) -> None:
    assert call("watch", port=82)[0] == call("idle")[0] == "ok"
    node_one.check_output(pod_filter.block_script(PODS, TAG))
    assert any(state(node_one).hit_packets[1] for _ in attempts(10, 0.1))
    assert state(node_one).hit_packets[0] == 0


def test_delay_holds_back_every_request_and_loses_none(call: Call, node_one: Machine) -> None:
    assert call("old")[0] == "ok"
    node_one.check_output(pod_filter.delay_script(PODS, TAG))
    replies = [call("old"), call("old"), call("new")]
    assert {result for result, _ in replies} == {"ok"}
    assert min(seconds for _, seconds in replies) >= pod_filter.HOLD_MS / 1000 - 0.01  # the kernel counts in ticks
    assert call("other-port", port=81)[0] == "ok"
    assert state(node_one).hit_packets == {0: 3, 1: 0}


@pytest.mark.parametrize("host", [SERVER, f"::ffff:{SERVER}", SERVER_IPV6])
def test_only_connections_that_lost_a_response_stay_dead_and_are_reset(
    call: Call, node_one: Machine, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pod_filter, "LOSS_S", 3)
    assert call("old", host)[0] == call("idle", host)[0] == "ok"
    node_one.check_output(pod_filter.response_loss_script(PODS, TAG))
    assert state(node_one).hit_packets == {0: 0, 1: 0}
    assert call("old", host, timeout_s=0.2)[0] == call("new", host, timeout_s=0.2)[0] == "TimeoutError"
    assert call("other-port", host, port=81)[0] == "ok"
    time.sleep(3)
    assert call("idle", host)[0] == call("later", host)[0] == "ok"
    assert call("old", host, timeout_s=1)[0] == "TimeoutError"
    assert state(node_one).hit_packets == {0: 2, 1: 0}
    for _ in range(2):
        node_one.check_output(pod_filter.rollback_script([UID], TAG))
    assert state(node_one).hit_packets == {}
    assert call("old", host)[0] == call("new", host)[0] == "ConnectionAbortedError"
    assert call("idle", host)[0] == call("later", host)[0] == call("other-port", host, port=81)[0] == "ok"


def test_a_request_whose_response_is_lost_has_arrived(call: Call, node_one: Machine, node_two: Machine) -> None:
    node_one.check_output(pod_filter.response_loss_script(PODS, TAG))
    assert call("new", timeout_s=0.5)[0] == "TimeoutError"
    assert "bytes_received:1 " in node_two.check_output("ss -tin 'sport = :80'")


def test_a_rollback_without_dead_connections_resets_none(call: Call, node_one: Machine) -> None:
    assert call("idle")[0] == "ok"
    node_one.check_output(pod_filter.response_loss_script(PODS, TAG))
    node_one.check_output(pod_filter.rollback_script([UID], TAG))
    assert call("idle")[0] == "ok"


def test_a_new_connection_works_on_the_port_of_a_dead_one(
    call: Call, node_one: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pod_filter, "LOSS_S", 2)
    one_port = "echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range"
    node_one.check_output(pod_filter.in_pod_script(UID, one_port))
    node_one.check_output(pod_filter.response_loss_script(PODS, TAG))
    assert call("dead", timeout_s=0.2)[0] == "TimeoutError"
    node_one.check_output(pod_filter.in_pod_script(UID, "ss --kill -tn 'sport = :40000'"))
    time.sleep(2)
    assert call("new")[0] == "ok"
    assert [connection.local_port for connection in state(node_one).connections] == [40000]


def test_timer_on_the_node_removes_the_filter(call: Call, node_one: Machine) -> None:
    timer.start(node_one, "edge", pod_filter.rollback_script([UID], TAG), timeout_s=3)
    node_one.check_output(pod_filter.block_script(PODS, TAG))
    assert state(node_one).hit_packets
    assert any(not state(node_one).hit_packets for _ in attempts(20, 0.2))


def test_timer_for_other_pods_removes_the_filter_that_a_killed_run_left(call: Call, node_one: Machine) -> None:
    timer.start(node_one, "edge", pod_filter.rollback_script([UID], TAG))
    node_one.check_output(pod_filter.block_script(PODS, TAG))
    timer.start(node_one, "edge", pod_filter.rollback_script([UID], TAG))
    assert state(node_one).hit_packets
    timer.start(node_one, "edge", "true", timeout_s=1)
    assert not state(node_one).hit_packets


def test_pod_that_is_gone_fails_the_injection_but_not_the_rollback(node_one: Machine) -> None:
    with pytest.raises(ClusterError, match=f"no process of the pod with UID {UID}"):
        node_one.check_output(pod_filter.block_script(PODS, TAG))
    node_one.check_output(pod_filter.rollback_script([UID], TAG))
    assert node_one.check_output("nft list ruleset") == ""


def test_values_from_the_cluster_cannot_become_commands() -> None:
    with pytest.raises(ValueError, match="not the UID"):
        pod_filter.rollback_script(["a; reboot"], TAG)
    for address in ("1.2.3.4; reboot", "fe80::1%'; reboot"):
        with pytest.raises(ValueError, match="reboot"):
            Destination(address, 80)
