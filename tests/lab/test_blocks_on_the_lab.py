"""Blocks keep their promises on a real cluster: the moment, the blast radius, and the rollback after SIGKILL."""

from __future__ import annotations

import random
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.lab.lab import Lab
from evenkeel.testing import Chaos
from tests.lab import killing

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("broken_workload")]

NIGHTLY = pytest.mark.nightly(part="experiments")
KILLED_RUNS = 30
KILL_WITHIN_S = 7.0  # of the first journal entry: the inner block has then been left and entered again
RESTORED_WITHIN_S = 60.0
LABEL = '{"metadata": {"labels": {"example.com/patched": "yes"}}}'
BLOCKS = [
    ('fault("process-freeze")', 'fault("pod-cut-off", app="kube-system/coredns")'),
    (f'patched("deployment/reference/web", {LABEL})', 'fault("process-freeze")'),
    ('fault("pod-cut-off")', f'patched("deployment/reference/web", {LABEL})'),
    ('fault("process-freeze", app="kube-system/coredns")', 'fault("rolling-update")'),
    ('fault("pod-cut-off", app="kube-system/coredns")', 'fault("node-drain")'),
    (f'patched("deployment/reference/web", {LABEL})', 'fault("node-power-cut")'),
]
TEST = """
import time

def test_nested(chaos):
    with chaos.{}:
        for _ in range(10):
            with chaos.{}:
                time.sleep(2)
"""
# These look at every process of a node, independently of how the faults find their pods.
TRACES = """
grep -l '^State:.T' /proc/[0-9]*/status 2> /dev/null
for path in $(stat -Lc '%i %n' /proc/[0-9]*/ns/net 2> /dev/null | sort -uk1,1 | cut -d' ' -f2); do
  nsenter --net=$path nft list tables 2> /dev/null | grep evenkeel
done
"""


@pytest.fixture
def chaos(lab: Lab, request: pytest.FixtureRequest) -> Iterator[Chaos]:
    settings = runner.settings_for(lab, allow_disruption=True)
    yield Chaos(settings, request)
    runner.clean_up(settings)


def traces(lab: Lab) -> list[str]:
    return [lab.exec(node.name, ["sh", "-c", TRACES]).stdout for node in lab.nodes()]


@NIGHTLY
def test_a_prepared_pod_kill_starts_within_half_a_second(editor: Settings, request: pytest.FixtureRequest) -> None:
    with Chaos(editor, request).fault("pod-kill", start=False) as kill:
        called = time.monotonic()
        kill.start()
    assert kill.times.injection_finished - called < 0.5


@NIGHTLY
def test_nested_power_cuts_keep_the_quorum_although_both_nodes_look_ready(lab: Lab, chaos: Chaos) -> None:
    first, second = lab.control_planes()[:2]
    with chaos.fault("master-power-cut", on=f"node/{first}", start=False) as outer:
        with pytest.raises(pytest.fail.Exception, match="quorum"), chaos.fault("master-power-cut", on=f"node/{second}"):
            pass
        outer.start()
        assert [lab.is_off(first), lab.is_off(second)] == [True, False]


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=NIGHTLY) for seed in range(1, KILLED_RUNS))])
def test_the_watchdog_leaves_nothing_of_nested_blocks_that_are_killed(lab: Lab, tmp_path: Path, seed: int) -> None:
    test = tmp_path / "test_nested.py"
    test.write_text(TEST.format(*BLOCKS[seed % len(BLOCKS)]))
    options = ("-p", "evenkeel.testing", "--cluster=lab", "--allow-disruption", "--accept-outage")
    after_s = random.Random(seed).uniform(0, KILL_WITHIN_S)
    plan = killing.Plan(
        "nested blocks", "", True, after_s, command=(sys.executable, "-m", "pytest", str(test), *options)
    )
    before = killing.steady(lab)
    traces_before = traces(lab)

    kill = killing.kill(lab, plan, tmp_path / "state", before)

    assert not kill.ended, (tmp_path / "state" / "runner.log").read_text()
    assert kill.undone
    assert kill.good(RESTORED_WITHIN_S), kill
    assert traces(lab) == traces_before
    assert b"example.com/patched" not in Rest.for_cluster(lab).request(
        "GET", resource_path("apps/v1/deployments", "reference")
    )
