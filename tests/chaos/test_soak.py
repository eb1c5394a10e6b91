"""A soak test draws faults reproducibly from its seed, and stops on timeout, on a signal or if the cluster is
unhealthy.
"""

from __future__ import annotations

import os
import signal
from collections import Counter
from pathlib import Path
from typing import Any

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.chaos.faults import catalogue, experiment
from evenkeel.chaos.prove import soak
from evenkeel.chaos.prove.soak import Candidate
from evenkeel.chaos.result import Result, Target
from evenkeel.chaos.safety import interrupt
from evenkeel.cli.prove import app
from evenkeel.kube.clusters.cluster import Capability
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


ALL_CANDIDATES = soak.candidates(frozenset(Capability))
PASSED = Result(name="x", verdict="pass", injected="1", healthy="2")


def draws(count: int, seed: int, candidates: list[Candidate]) -> list[Candidate]:
    return [soak.pick_experiment(seed, n, candidates) for n in range(count)]


def test_draws_depend_on_the_seed() -> None:
    assert draws(50, 7, ALL_CANDIDATES) == draws(50, 7, list(ALL_CANDIDATES))
    assert draws(50, 7, ALL_CANDIDATES) != draws(50, 8, ALL_CANDIDATES)


def test_draws_of_a_seed_are_stable() -> None:
    """A draw depends only on the seed, its index and the candidates, not on the interpreter or the clock."""
    candidates = [Candidate("F-01", "pod-kill", t) for t in "abcde"]
    assert "".join(p.target for p in draws(12, 42, candidates)) == "cabbdbadedda"


def test_candidates_are_drawn_about_equally_often() -> None:
    counts = Counter(draws(100 * len(ALL_CANDIDATES), 1, ALL_CANDIDATES))
    assert set(counts) == set(ALL_CANDIDATES)
    assert max(counts.values()) < 2 * min(counts.values())


def test_only_soak_safe_faults_without_total_loss_are_candidates() -> None:
    faults = catalogue.all_faults()
    assert all(
        faults[p.fault].disruption.soak_safe and not faults[p.fault].disruption.total_loss for p in ALL_CANDIDATES
    )
    assert {"F-30", "F-15"}.isdisjoint(p.fault for p in ALL_CANDIDATES)
    assert {("F-01", "kill"), ("F-29", "pair"), ("F-21", "inodes")} <= {(p.fault, p.target) for p in ALL_CANDIDATES}


def test_faults_that_need_a_missing_capability_are_not_candidates() -> None:
    api_only = soak.candidates(frozenset())
    assert all(not catalogue.fault(p.fault).requirements.capabilities for p in api_only)
    assert "inodes" not in {p.target for p in api_only}
    assert {"cpu", "memory", "disk"} <= {p.target for p in api_only}


def run(*results: Result, max_experiments: int = 100) -> tuple[list[Result], str]:
    """Run a soak test whose experiments return `results` in order and then repeat the last."""
    remaining = list(results)
    started: list[Candidate] = []

    def run_experiment(pick: Candidate) -> Result:
        started.append(pick)
        return remaining.pop(0) if len(remaining) > 1 else remaining[0]

    return soak.soak(
        ALL_CANDIDATES, 3, run_experiment, lambda: soak.TIME_IS_UP if len(started) >= max_experiments else ""
    )


def test_a_soak_ends_when_its_time_is_up() -> None:
    results, ended = run(PASSED, max_experiments=4)
    assert (len(results), ended) == (4, "time is up")


def test_soak_stops_when_the_cluster_does_not_recover() -> None:
    unhealthy = msgspec.structs.replace(PASSED, verdict="fail", healthy=None)
    results, ended = run(PASSED, unhealthy)
    assert [r.verdict for r in results] == ["pass", "fail"]
    assert ended == f"the cluster did not recover after {soak.pick_experiment(3, 1, ALL_CANDIDATES)}"


def test_refused_experiment_does_not_stop_the_soak() -> None:
    refused = msgspec.structs.replace(PASSED, verdict="unknown", injected=None, healthy=None)
    assert len(run(refused, max_experiments=3)[0]) == 3


def test_soak_without_candidates_runs_nothing() -> None:
    assert soak.soak([], 1, lambda pick: PASSED, lambda: "") == ([], soak.NO_CANDIDATES)


def test_the_summary_has_the_worst_of_each_kind_and_names_what_did_not_pass() -> None:
    def result(fault: str, verdict: str, seconds: float, budget: float | None = 5.0) -> Result:
        target = Target(name="app-x", kind="app", budget_s=budget, verdict="pass", longest_outage_s=seconds)
        return Result(name="n", fault=fault, verdict=verdict, reason="why", targets=[target])

    results = [result("F-01", "pass", 0.2), result("F-04", "fail", 1.5), result("F-05", "pass", 9.0, None)]
    summary = soak.summary(5, ALL_CANDIDATES, results, soak.TIME_IS_UP)
    assert (summary.experiment_count, summary.verdicts) == (3, {"pass": 2, "fail": 1})
    assert {kind: (w.seconds, w.experiment) for kind, w in summary.longest_outages.items()} == {"app": (1.5, "F-04 n")}
    assert summary.not_passed == ["F-04 n: fail: why"]
    assert "longest outage of app: 1.50 s, in F-04 n" in soak.format_summary(summary)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_signal_that_an_experiment_handled_is_still_tracked(number: signal.Signals) -> None:
    before = signal.signal(number, lambda *_: None)
    try:
        with interrupt.track_signals() as was_signalled:
            assert not was_signalled()
            os.kill(os.getpid(), number)
            assert was_signalled()
            assert was_signalled(), "reading the flag must not reset it"
    finally:
        signal.signal(number, before)


def invoke_soak(api: FakeApi, folder: Path, *options: str) -> Any:
    cluster_options = ["--kubeconfig", str(api.kubeconfig(folder)), "--context", "fake", "--profile", "lab"]
    soak_options = ["--app-url", f"{api.url}/healthz", "--soak", "0.6s", "--seed", "5"]
    return CliRunner().invoke(app, [*cluster_options, *soak_options, *options])


def test_soak_needs_allow_disruption(api: FakeApi, state: Path, quick: Path, tmp_path: Path) -> None:
    result = invoke_soak(api, tmp_path)
    assert result.exit_code == 4
    assert "--allow-disruption" in result.output
    assert api.changed == []


def test_one_summary_and_every_result_come_out_as_json(
    api: FakeApi, state: Path, quick: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    only = [p for p in ALL_CANDIDATES if p.fault in ("F-01", "F-03")]
    monkeypatch.setattr(soak, "candidates", lambda capabilities: only)
    result = invoke_soak(api, tmp_path, "--allow-disruption", "--output", "json")
    document = msgspec.json.decode(result.stdout)
    assert result.exit_code == {"pass": 0, "fail": 1, "unknown": 5}[document["experiments"][0]["verdict"]]
    assert (document["soak"]["seed"], document["soak"]["ran"], document["soak"]["ended"]) == (5, 1, "time is up")
    assert document["experiments"][0]["fault"] == soak.pick_experiment(5, 0, only).fault
    assert quick == experiment.FOLDER
