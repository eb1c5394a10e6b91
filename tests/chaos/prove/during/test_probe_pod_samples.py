"""The samples of several probe pods show the service's failures, never a pod's own, and a gap where none counts."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

import pytest

from evenkeel.chaos.checks.series import OutageSeries
from evenkeel.chaos.clients.probes.merging import Merger, Witness
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, Sample

TARGET = Probe(name="service shop/web", url="http://10.0.0.1", interval_s=0.1)
Pod = tuple[Witness, ProbeRecording]


def pod(start: float, end: float, fails: Callable[[float], bool] = lambda at: False, *, lost: bool = False) -> Pod:
    due = [start + seq * TARGET.interval_s for seq in range(round((end - start) / TARGET.interval_s))]
    samples = [
        Sample.of("probe", n, at, at, at + 0.001, ProbeOutcome.REFUSED if fails(at) else ProbeOutcome.OK)
        for n, at in enumerate(due)
    ]
    witness = Witness()
    if lost:
        witness.doubt(end, end + 10)
    return witness, ProbeRecording(probes=[TARGET], samples={TARGET.name: samples})


def merged(*pods: Pod) -> OutageSeries:
    merger, series = Merger([TARGET], 0.0), OutageSeries(TARGET, 1.0)
    for until in range(5, 101, 5):
        for sample in merger.merge(pods, until):
            series.add(sample)
    series.finish(100)
    return series


def seconds(series: OutageSeries) -> tuple[list[int], list[int]]:
    return [round(window.duration) for window in series.windows], [round(hole.length) for hole in series.holes]


def test_an_outage_is_whole_although_each_pod_saw_only_a_part() -> None:
    def out(at: float) -> bool:
        return 20 <= at < 60

    assert seconds(merged(pod(0.03, 40, out, lost=True), pod(10.07, 101, out))) == ([40], [])


def test_failures_that_only_one_healthy_pod_sees_count() -> None:
    assert seconds(merged(pod(0, 101), pod(0.04, 101, lambda at: 20 <= at < 28), pod(0.02, 101))) == ([8], [])


def test_failures_of_a_pod_whose_node_goes_down_are_its_own() -> None:
    assert seconds(merged(pod(0, 40, lambda at: at > 37, lost=True), pod(0.04, 101))) == ([], [])


def test_failures_of_a_pod_that_was_cut_off_for_a_while_are_its_own() -> None:
    cut_off = pod(0, 101, lambda at: 20 <= at < 28)
    cut_off[0].lagged(20, 28)
    assert seconds(merged(cut_off, pod(0.04, 101))) == ([], [])


def test_an_outage_counts_although_the_logs_of_busy_nodes_were_late() -> None:
    pods = [pod(0.01 * n, 101, lambda at: 20 <= at < 40) for n in range(2)]
    for witness, _ in pods:
        witness.lagged(18, 25)
    assert seconds(merged(*pods)) == ([20], [])


def test_failures_of_a_new_pod_before_its_first_success_are_its_own() -> None:
    assert seconds(merged(pod(0, 101), pod(20, 101, lambda at: at < 40))) == ([], [])


def test_time_between_two_pods_is_a_gap() -> None:
    assert seconds(merged(pod(0, 40, lost=True), pod(47, 101))) == ([], [7])


def test_one_doubtful_failure_that_no_other_pod_covers_is_a_gap_and_no_success() -> None:
    assert seconds(merged(pod(0, 40, lambda at: 37 <= at < 37.1, lost=True), pod(40, 101))) == ([], [3])


def test_three_pods_do_not_triple_a_share_of_failures() -> None:
    random = Random(1)
    series = merged(*(pod(0.01 * n, 101, lambda at: random.random() < 0.3) for n in range(3)))
    assert sum(window.failed for window in series.windows) / series.requests == pytest.approx(0.33, abs=0.05)
