"""Signals to one process, in blocks. The API server is a fake; processes, cgroups and timers are real."""

# ruff: noqa: F811 the fixtures are imported

from __future__ import annotations

import shlex
import signal
import sys
from typing import Any

import pytest

from evenkeel.chaos.faults.fault import Timing
from evenkeel.chaos.faults.pods import process_signal
from evenkeel.kube.clusters.nodes import signals
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.faults.test_unresponsive_pods import RunningPod, chaos, pod, soon  # noqa: F401 fixtures
from tests.kube.clusters.nodes.conftest import machines, node_one, packet_filter  # noqa: F401 fixtures

pytestmark = pytest.mark.integration(waits=True)

Failed = pytest.fail.Exception
INIT: dict[str, Any] = {"process": "create_server", "nth": -1}  # the server, and not the `unshare` that started it


def start_worker(pod: RunningPod, setup: str = "", work: str = "time.sleep(600)") -> None:
    program = f"import os, time\nfrom signal import *\n{setup}\nopen('/run/worker', 'w')\n{work}"
    pod.start(f"exec {sys.executable} -Sc {shlex.quote(program)}")
    assert soon(lambda: pod.node.run("rm /run/worker").returncode == 0)


def processes(pod: RunningPod) -> list[signals.Process]:
    return signals.parse(pod.node.check_output(signals.list_script(pod.cgroup[-64:])))


def test_only_the_chosen_process_is_killed(chaos: Chaos, pod: RunningPod) -> None:
    start_worker(pod)
    survivors = pod.node.check_output(f"sort {pod.cgroup}/cgroup.procs")
    start_worker(pod)
    with chaos.signal(signal.SIGKILL, process="worker", nth=-1):
        assert pod.node.check_output(f"sort {pod.cgroup}/cgroup.procs") == survivors


def test_process_1_is_stopped_until_the_rollback(chaos: Chaos, pod: RunningPod) -> None:
    with chaos.signal("SIGSTOP", **INIT):
        assert not pod.responds(0.5)
    assert pod.responds()
    assert not pod.has_leftovers()


def test_a_parent_that_stops_with_its_child_continues_too(chaos: Chaos, pod: RunningPod) -> None:
    follow = "while os.waitpid(-1, os.WUNTRACED): raise_signal(SIGSTOP)"
    start_worker(pod, "os.fork() or time.sleep(600)", follow)
    with chaos.signal("STOP", process="worker", nth=-1):
        assert soon(lambda: pod.processes().count(") T ") == 2)
    assert ") T " not in pod.processes()


def test_a_stop_that_ends_early_does_not_pass(chaos: Chaos, pod: RunningPod) -> None:
    with pytest.raises(Failed, match="no longer in place"), chaos.signal("SIGSTOP", **INIT):
        pod.node.check_output(f"kill -CONT $(cat {pod.cgroup}/cgroup.procs)")


def test_the_block_outlasts_a_slow_shutdown(chaos: Chaos, pod: RunningPod, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(process_signal, "REACTION_S", 0)
    start_worker(pod, "signal(SIGTERM, lambda *_: (time.sleep(6), os._exit(0)))")
    with chaos.signal("SIGTERM", process="worker"):
        assert len(processes(pod)) == 3
    assert len(processes(pod)) == 2


def test_a_stale_ready_status_is_no_recovery(api: FakeApi, chaos: Chaos) -> None:
    with chaos.signal("SIGKILL") as kill:
        with pytest.raises(Failed, match="no recovery"):
            kill.wait_for_recovery(within_s=3)
        api.objects[f"{PODS}/web-0"]["status"]["containerStatuses"][0]["containerID"] = "containerd://new"


def test_a_signal_that_stays_blocked_is_not_proven(
    chaos: Chaos, pod: RunningPod, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(process_signal, "Timing", lambda **_: Timing(verify_timeout_s=1))
    start_worker(pod, "signal(SIGHUP, SIG_DFL); pthread_sigmask(SIG_BLOCK, [SIGHUP])")  # nohup leaves it ignored
    with pytest.raises(Failed, match="pending"), chaos.signal("SIGHUP", process="worker"):
        raise AssertionError


@pytest.mark.parametrize(
    ("name", "arguments", "message"),
    [
        ("SIGTERM", INIT, "process 1"),
        ("SIGPIPE", INIT, "ignores"),
        ("SIGKILL", {"process": "create_server"}, "several"),
        ("SIGKILL", {"process": "'; true #"}, "no such process"),
        ("SIGKILL", {"container": "absent"}, "no container"),
    ],
)
def test_a_signal_without_one_receiver_is_refused(
    chaos: Chaos, pod: RunningPod, name: str, arguments: dict[str, Any], message: str
) -> None:
    with pytest.raises(Failed, match=message), chaos.signal(name, **arguments):
        raise AssertionError
    assert pod.responds()
