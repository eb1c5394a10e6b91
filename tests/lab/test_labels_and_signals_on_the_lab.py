"""Victims by label and signals to one process, with a real API server, kubelet and container runtime."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.lab.lab import Lab
from evenkeel.testing import Chaos, all_pods, consistently, one_pod
from tests.lab.test_unresponsive_pods_on_the_lab import CURL_TIMED_OUT, curl, ready_pods

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults"), pytest.mark.usefixtures("broken_workload")]

ALL_WEB = all_pods("app in (web)", namespace="reference")


@pytest.fixture
def chaos(lab: Lab, request: pytest.FixtureRequest) -> Iterator[Chaos]:
    settings = runner.settings_for(lab, allow_disruption=True, accept_outage=True)
    yield Chaos(settings, request)
    runner.clean_up(settings)


def restarts(lab: Lab) -> dict[str, int]:
    return {pod.name: pod.restarts for pod in ready_pods(lab)}


def test_all_containers_crash_and_restart(lab: Lab, chaos: Chaos) -> None:
    before = restarts(lab)
    with chaos.fault("container-kill", on=ALL_WEB) as crash:
        crash.wait_for_recovery()
    assert restarts(lab) == {name: count + 1 for name, count in before.items()}


def test_an_editor_kills_all_pods_only_with_consent(lab: Lab, editor: Settings, request: pytest.FixtureRequest) -> None:
    before = set(restarts(lab))
    cautious, consenting = (Chaos(replace(editor, accept_outage=accepts), request) for accepts in (False, True))
    with pytest.raises(pytest.fail.Exception, match="--accept-outage"), cautious.fault("pod-kill", on=ALL_WEB):
        raise AssertionError
    with consenting.fault("pod-kill", on=ALL_WEB) as kill:
        kill.wait_for_recovery()
    assert set(kill.pods) == before
    assert len(restarts(lab).keys() - before) == len(before)


def test_a_stopped_process_is_silent_until_the_rollback(lab: Lab, chaos: Chaos) -> None:
    addresses = {pod.name: pod.status.pod_ip for pod in ready_pods(lab)}
    with chaos.signal("SIGSTOP", on=one_pod("app=web", namespace="reference"), process="netexec") as stop:
        address = addresses[stop.pods[0]]
        consistently(lambda: curl(lab, address) == CURL_TIMED_OUT, for_s=1, timeout_s=10)
    assert curl(lab, address) == 0


@pytest.mark.parametrize("signal", ["SIGKILL", "SIGTERM"])
def test_the_block_lasts_until_process_1_is_back(lab: Lab, chaos: Chaos, signal: str) -> None:
    before = restarts(lab)
    with chaos.signal(signal, app="reference/web") as fault:
        [name] = fault.pods
    assert restarts(lab) == before | {name: before[name] + 1}
