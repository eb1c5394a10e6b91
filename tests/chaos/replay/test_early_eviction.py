"""A wait for an eviction is skipped only if it shows nothing, and the verdict is that of the whole wait."""

from __future__ import annotations

from math import inf
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import Window
from evenkeel.chaos.checks.early_eviction import allow_for
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.history import History
from evenkeel.chaos.prove.run.eviction_wait import UNREACHABLE, EvictionWait
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Verdict
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from tests.chaos.replay.record import unpack

TAINT = {"key": UNREACHABLE, "effect": "NoExecute"}
TAINTED_AT = 50


@pytest.mark.parametrize(
    ("steady_from", "tolerations_s", "skipped_s"),
    [(0, [300, None], 280), (100, [300], 230), (inf, [300], 0), (0, [300, 600], 0), (0, [120], 0)],
)
def test_pods_are_evicted_early_only_without_an_outage_or_a_toleration_of_their_own(
    manual_clock, steady_from: float, tolerations_s: list[int | None], skipped_s: float
) -> None:
    def nodes() -> list[Node]:
        taints = [TAINT] if manual_clock.time >= TAINTED_AT else []
        return [msgspec.convert({"metadata": {"name": "a"}, "spec": {"taints": taints}}, Node)]

    def pod(seconds: int | None) -> Pod:
        spec = {"tolerations": [{**TAINT, "operator": "Exists", "tolerationSeconds": seconds}]}
        return msgspec.convert({"metadata": {"name": "web", "namespace": "shop"}, "spec": spec}, Pod)

    rest = Mock(items=lambda *_: map(pod, tolerations_s))
    run = Mock(times=FaultTimes(), victim=Mock(nodes=["a"]), context=Mock(nodes=nodes, rest=rest))
    wait = EvictionWait(run, lambda: manual_clock.time >= steady_from)
    for second in range(400):
        manual_clock.time = second
        wait.poll()
    assert (run.times.skipped_s, rest.delete_by_uid.call_count) == (skipped_s, bool(skipped_s))


def evicted_early(directory: Path, evicted_after_s: float) -> History:
    """Return the recorded power cut as if its pods had been evicted early, so long after the injection."""
    unpack("faults", directory)
    [file] = directory.glob(f"node-power-cut*{history_file.SUFFIX}")
    history: History = history_file.load(file)
    times = replace(history.times, evicted_early=history.times.injected + evicted_after_s, skipped_s=280)
    history_file.save(replace(history, times=times), file)
    saved: History = history_file.load(file)
    return saved


def test_a_step_after_an_early_eviction_counts_the_skipped_seconds(tmp_path: Path) -> None:
    histories = evicted_early(tmp_path / "late", 1000), evicted_early(tmp_path / "early", 1)
    before, after = (judge(history, history.policy).result() for history in histories)
    real, counted = (
        check for result in (before, after) for check in result.checks if check.name == "replacement-ready"
    )
    assert (before.verdict, counted.verdict) == (PASS, FAIL)
    assert counted.seconds == pytest.approx((real.seconds or 0) + 280)


@pytest.mark.parametrize(("evicted_after_s", "verdict"), [(1, UNKNOWN), (4, PASS)])
def test_an_outage_that_the_early_eviction_may_have_ended_is_unknown(
    tmp_path: Path, evicted_after_s: float, verdict: Verdict
) -> None:
    history = evicted_early(tmp_path, evicted_after_s)
    start, end = (history.clock.format_timestamp(history.times.injected + seconds) for seconds in (0, 3))
    request = next(request for request in judge(history, history.policy).measured.targets if request.kind == "app")
    request = replace(request, outage_windows=[Window(start=start, end=end, duration_s=3, failed=60)])
    assert allow_for(history, request).verdict is verdict
