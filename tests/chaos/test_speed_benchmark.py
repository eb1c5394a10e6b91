"""benchmarks/speed divides a run's time, compares its weaknesses with the known ones, and leaves nothing behind."""

from __future__ import annotations

from collections import Counter
from pathlib import Path
from unittest.mock import Mock

import pytest

from benchmarks.speed import breakdown, cases, cluster, offline
from benchmarks.speed.__main__ import main
from benchmarks.speed.breakdown import Activity, Span, Step
from benchmarks.speed.commands import Finished, timed
from evenkeel.chaos.history.pod_lives import PodLife
from evenkeel.chaos.safety.interrupt import graceful_shutdown
from evenkeel.kube.clusters.cluster import ClusterError
from tests.chaos.replay.record import CASES, unpack
from tests.lab.incidents import CAUSES, IN_BOTH_VARIANTS


def seconds_by_step(faults: list[Activity], pods: list[PodLife], end: float) -> Counter[Step]:
    seconds = Counter[Step]()
    for span in breakdown.divide(faults, pods, Span(0, end, Step.START)).spans:
        seconds[span.step] += int(span.end - span.start)
    return seconds


def held(service: str, start: float, end: float) -> Activity:
    return Activity("", [Span(start, end, Step.HOLD)], {service})


def test_faults_that_overlap_are_summed_and_a_gap_is_counted_once() -> None:
    faults = [held("a", 5, 45), held("b", 10, 20), held("b", 30, 40), held("a", 50, 60)]
    assert seconds_by_step(faults, [], end=62) == {Step.START: 5, Step.HOLD: 70, Step.BETWEEN: 5, Step.END: 2}


def test_a_restart_is_a_repair_also_during_the_fault_of_another_service() -> None:
    pods = [
        PodLife("victim", services=("a",), deleted=5),
        PodLife("broken", services=("b",), deleted=20),
        PodLife("new", services=("b",), created=20, ready=[23]),
    ]
    assert seconds_by_step([held("a", 0, 40), held("b", 0, 10)], pods, end=40) == {Step.HOLD: 50, Step.RESTART: 3}


@pytest.mark.integration
@pytest.mark.parametrize("recording", ["dependency-broken", "faults", "autoscaling"])
def test_the_breakdown_of_a_recorded_run_has_all_of_its_time(tmp_path: Path, recording: str) -> None:
    unpack(recording, tmp_path)
    divided = breakdown.of_run(tmp_path)
    assert divided is not None
    assert sum(span.end - span.start for span in divided.spans) == pytest.approx(divided.elapsed_s, rel=0.02)


@pytest.mark.integration
def test_a_run_is_right_only_with_exactly_the_known_weaknesses(tmp_path: Path) -> None:
    unpack("rollout-broken", tmp_path)
    first, *others = (CAUSES[case] for case in CASES["rollout"])
    finished = Finished(0, 1, "Plan for shop: 9 faults for 12 of 12 tests, in\n   about 7 min.")

    def outcome(*expected: cases.Cause) -> cases.Outcome:
        return cases.Outcome.read(finished, tmp_path, expected, IN_BOTH_VARIANTS.values())

    assert (outcome(first, *others).is_right, outcome().planned_s) == (True, 420)
    assert not outcome(*others).is_right
    assert not outcome(first, *others, (first[0], "another-service", "")).is_right


@pytest.mark.integration(waits=True)
def test_an_interrupted_command_may_finish_its_rollback(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evenkeel.chaos.safety.interrupt.requests_to_end", [])
    script = """
import os, signal, time
signal.signal(signal.SIGTERM, signal.default_int_handler)
try:
    os.kill(os.getppid(), signal.SIGTERM)
    time.sleep(600)
except KeyboardInterrupt:
    time.sleep(0.5)
    print("rolled back")
"""
    assert timed(["python", "-c", "print('earlier')"], tmp_path, show=True).output == "earlier\n"
    with pytest.raises(KeyboardInterrupt), graceful_shutdown():
        timed(["python", "-c", script], tmp_path)
    assert (tmp_path / "python.log").read_text() == "earlier\nrolled back\n"


def test_a_namespace_that_exists_already_is_not_deleted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster, "kubectl", kubectl := Mock(side_effect=ClusterError("it exists")))
    with pytest.raises(ClusterError), cluster.namespace(Mock(), "incidents"):
        pass
    assert kubectl.call_count == 1


@pytest.mark.parametrize(("listed", "expected"), [("other", ["get"]), ("", ["get", "create", "delete"])])
def test_a_cluster_is_created_only_alone_and_is_deleted_after_a_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listed: str, expected: list[str]
) -> None:
    (tmp_path / "kind").write_text(f'#!/bin/sh\necho $1 >> {tmp_path}/calls\necho {listed}\n[ "$1" != create ]')
    (tmp_path / "kind").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert main(["table", "pytest", "web", f"--runs={tmp_path}/runs"]) == 1
    assert (tmp_path / "calls").read_text().split() == expected
    assert (tmp_path / "runs" / "results.md").read_text().count("failed: ") == 2


@pytest.mark.integration
def test_every_command_without_a_cluster_runs_and_gets_a_figure(tmp_path: Path) -> None:
    assert main(["commands", "--services=2", f"--runs={tmp_path / 'new'}"]) == 0
    assert (tmp_path / "new" / "results.md").read_text().count(" s |") == len(offline.COMMANDS)
