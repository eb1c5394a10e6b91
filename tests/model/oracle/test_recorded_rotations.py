"""The `upgrade` cells predict what the real Karpenter did. benchmarks/oracle/karpenter makes the recordings.

Seeds 4001, 4005, 5007 and 5008 once had a false `ok`, and 4010 has an expiry.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.oracle import recording
from benchmarks.oracle.comparison import Verdict
from benchmarks.oracle.karpenter import comparison, generator
from benchmarks.oracle.karpenter.recording import Rotations, Trigger
from benchmarks.oracle.karpenter.trials import trials
from evenkeel.kube.objects.pod import Pod

RECORDINGS = sorted(Path(__file__).with_name("recorded_rotations").glob(f"*{recording.SUFFIX}"))


@pytest.mark.parametrize("path", RECORDINGS, ids=lambda path: path.name)
def test_no_cell_is_contradicted(path: Path) -> None:
    cells = comparison.compare(recording.load_as(path, Rotations))
    lucky = [compared for compared in cells if compared.estimate.possible and compared.verdict is Verdict.FALSE_ALARM]
    wrong = [compared for compared in cells if compared.verdict is not Verdict.AGREE and compared not in lucky]
    assert not wrong, "\n".join(map(comparison.describe, wrong))
    assert len(lucky) <= len(cells) / 3, "a model that always says 'may' would pass too"


def test_the_search_disrupts_the_nodes_of_each_service_that_was_spared_and_does_not_trust_an_ok() -> None:
    seen = recording.load_as(RECORDINGS[-1], Rotations)
    cluster = generator.generate(int(seen.cluster.name.removeprefix("seed-")))
    pods = seen.cluster.snapshot().list_objects(Pod)
    hosts = {
        f"shop/{app.name}": frozenset(pod.spec.node_name for pod in pods if pod.labels["app"] == app.name)
        for app in cluster.apps
    }
    pools = {"blue": frozenset(pod.spec.node_name for pod in pods)}
    searched = {
        frozenset(trial.order)
        for trial in trials(cluster, pools, hosts, seen, searches=40)
        if trial.is_partial and trial.trigger is Trigger.DRIFT
    }
    unprotected = {f"shop/{app.name}" for app in cluster.apps if not app.is_protected}
    spared = [
        compared for compared in comparison.compare(seen) if compared.cell.service in unprotected and not compared.out_s
    ]
    assert {compared.estimate.effect for compared in spared} == {"ok", "out"}
    assert {hosts[compared.cell.service] for compared in spared} <= searched
