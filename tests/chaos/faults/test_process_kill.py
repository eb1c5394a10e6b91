"""`process-kill` kills one child of the main process. The API server is a fake; processes and cgroups are real."""

# ruff: noqa: F811 the fixtures are imported

from __future__ import annotations

import time

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults.pods import process_kill, process_signal
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.faults.test_process_signal import processes, start_worker
from tests.chaos.faults.test_unresponsive_pods import RunningPod, chaos, pod  # noqa: F401 fixtures
from tests.kube.clusters.nodes.conftest import machines, node_one, packet_filter  # noqa: F401 fixtures

pytestmark = pytest.mark.integration(waits=True)

Failed = pytest.fail.Exception
# The main process has a small child, whose own child is larger.
FAMILY = """\
if not os.fork():
    if os.fork(): time.sleep(600)
    memory = b"x" * 30_000_000
else: time.sleep(600)"""
LARGEST = "memory = b'x' * 60_000_000"


def test_only_the_largest_descendant_is_killed_and_no_exec(chaos: Chaos, pod: RunningPod) -> None:
    pod.kill()
    start_worker(pod, FAMILY)
    start_worker(pod, LARGEST)
    main, child, _, executed = (process.pid for process in processes(pod))
    with chaos.fault("process-kill"):
        killed = time.monotonic()
    assert time.monotonic() - killed >= process_signal.REACTION_S
    assert [process.pid for process in processes(pod)] == [main, child, executed]


def test_a_main_process_that_exits_has_recovered_only_in_a_new_container(api: FakeApi, chaos: Chaos) -> None:
    with chaos.fault("process-kill") as kill:
        with pytest.raises(Failed, match="no recovery"):
            kill.wait_for_recovery(within_s=4)
        api.objects[f"{PODS}/web-0"]["status"]["containerStatuses"][0]["containerID"] = "containerd://new"


def test_a_container_without_a_child_process_is_refused(chaos: Chaos, pod: RunningPod, settings: Settings) -> None:
    experiment, fault = runner.find_experiment("process-kill")
    context = preparation.open_run(experiment, settings, fault).context
    assert process_kill.has_child_process(context)
    pod.kill()
    start_worker(pod)
    start_worker(pod)
    assert not process_kill.has_child_process(context)
    with pytest.raises(Failed, match="use container-kill"), chaos.fault("process-kill"):
        raise AssertionError
    assert len(processes(pod)) == 2
