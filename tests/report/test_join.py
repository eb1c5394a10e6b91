"""Several runs of one cluster are joined into one report, which keeps the worst result of each."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest
from typer.testing import CliRunner

from evenkeel.base.result.matrix import Matrix, Row
from evenkeel.base.result.model import Cluster, Control, Experiment, Finding, RequestResult, Run, State, Verdict
from evenkeel.base.result.verdict import summarize
from evenkeel.cli.main import build_app
from evenkeel.report import runs
from evenkeel.report.merge import JoinError, join


def partial_run(hour: int, *controls: Control, code: int | None = 0, name: str = "shop") -> Run:
    run = Run(
        id=f"2026013{hour}T093000Z-4f1c",
        state=State.RUNNING if code is None else State.FINISHED,
        started=f"2026-01-31T0{hour}:00:00.000Z",
        finished=None if code is None else f"2026-01-31T0{hour}:30:00.000Z",
        cluster=Cluster(provider="lab", name=name),
        controls=list(controls),
        matrix=Matrix(rows=[Row(name="shop/cart"), Row(name=f"shop/{hour}")]),
    )
    summarize(run, code)
    return run


def control(verdict: Verdict, *objects: str) -> Control:
    findings = [Finding(object=name) for name in objects]
    return Control(id="LCM-01", title="", verdict=verdict, findings=findings, checked={"Pod": len(objects) + 1})


def test_the_worst_verdict_counts_and_no_finding_is_lost() -> None:
    parts = [
        partial_run(1, control(Verdict.ADVICE, "a")),
        partial_run(2, control(Verdict.FAIL, "b"), code=1),
        partial_run(3),
    ]
    run = join(parts, "all")
    assert [(c.verdict, [f.object for f in c.findings], c.checked) for c in run.controls] == [
        (Verdict.FAIL, ["b", "a"], {"Pod": 2})
    ]
    assert (run.id, run.started, run.finished) == ("all", parts[0].started, parts[2].finished)
    assert (run.summary.verdict, run.summary.exit_code) == (Verdict.FAIL, 1)
    assert run.matrix is not None
    assert [row.name for row in run.matrix.rows] == ["shop/cart", "shop/1", "shop/2", "shop/3"]


def test_joining_an_unfinished_run_gives_verdict_unknown() -> None:
    run = join([partial_run(1, control(Verdict.PASS)), partial_run(2, code=None)], "all")
    assert (run.state, run.finished, run.summary.verdict) == (State.INTERRUPTED, None, Verdict.UNKNOWN)
    assert run.summary.exit_code is None


@pytest.mark.parametrize(("codes", "worst"), [((0, 1, 5), 1), ((0, 2), 2), ((5, 0), 0), ((5, 5), 5)])
def test_the_worst_exit_code_counts(codes: tuple[int, ...], worst: int) -> None:
    parts = [partial_run(hour, code=code) for hour, code in enumerate(codes, 1)]
    assert join(parts, "all").summary.exit_code == worst


def test_runs_of_different_clusters_are_refused() -> None:
    with pytest.raises(JoinError, match=r"different clusters: .* \(shop\), .* \(store\)"):
        join([partial_run(1), partial_run(2, name="store")], "all")


def test_join_writes_one_report_and_copies_the_sample_files(tmp_path: Path) -> None:
    for hour in (1, 2):
        folder = tmp_path / str(hour)
        folder.mkdir()
        request = RequestResult(name="app", verdict=Verdict.PASS, samples=f"{hour}.samples")
        leader_kill = Experiment(name=f"leader-kill-{hour}", verdict=Verdict.PASS, targets=[request])
        runs.write_run(
            msgspec.structs.replace(partial_run(hour, control(Verdict.PASS)), experiments=[leader_kill]), folder
        )
        (folder / f"{hour}.samples").write_text("probed")
    result = CliRunner().invoke(
        build_app([]), ["report", "join", str(tmp_path / "1"), str(tmp_path / "2"), "--out", str(tmp_path / "all")]
    )
    assert result.exit_code == 0, result.output
    assert [experiment.name for experiment in runs.read_run(tmp_path / "all" / "run.json").experiments] == [
        "leader-kill-1",
        "leader-kill-2",
    ]
    assert sorted(path.name for path in (tmp_path / "all").glob("*.samples")) == ["1.samples", "2.samples"]
    assert "leader-kill-2" in (tmp_path / "all" / "report.html").read_text()


def test_only_regular_sample_files_inside_the_run_directory_are_copied(tmp_path: Path) -> None:
    folder = tmp_path / "run"
    folder.mkdir()
    (tmp_path / "secret").write_text("a key")
    (folder / "link").symlink_to(tmp_path / "secret")
    (folder / "own").write_text("probed")
    sample_paths = ["../secret", "../run/own", str(tmp_path / "secret"), "link", "own", "gone"]
    request_results = [RequestResult(name="app", verdict=Verdict.PASS, samples=name) for name in sample_paths]
    run = msgspec.structs.replace(
        partial_run(1), experiments=[Experiment(name="x", verdict=Verdict.PASS, targets=request_results)]
    )
    assert runs.sample_files(run, folder) == ["own"]
