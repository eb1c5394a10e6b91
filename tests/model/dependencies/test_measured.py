"""Measured dependencies are kept in a file, join the graph, and expire when their caller changes."""

from __future__ import annotations

import datetime
import os
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.base.profile import ProfileError, measurements
from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Impairment, Recovery, Response
from evenkeel.model.dependencies.graph import DependencyGraph, build_graph
from evenkeel.model.dependencies.inventory import Inventory
from evenkeel.model.dependencies.workload_digest import workload_digest
from tests.model.dependencies.objects import Manifest, deployment, service, snapshot

DATE = datetime.date(2026, 1, 31)
WEB = deployment("web", {"DB_HOST": "db"})
CHANGED_WEB = deployment("web", {"DB_HOST": "db"}, image="app:2")


def digest(workload: Manifest) -> str:
    return workload_digest(Inventory(snapshot(workload)).components[0].spec)


def outcome(response: Response, dependency: str = "Service shop/db", **fields: Any) -> DependencyOutcome:
    values = {"caller": "Deployment shop/web", "recovers": Recovery.YES, "workload_digest": digest(WEB)} | fields
    return DependencyOutcome(dependency=dependency, response=response, **values)


def graph(measured: DependencyOutcome, *objects: Manifest, declared: str = "") -> DependencyGraph:
    declarations: Any = {"shop/web": {"shop/db": declared}} if declared else {}
    entries = tuple(measurements.merge([], [measured], DATE))
    selected = replace(profile.load("kubeadm"), dependencies=declarations, measured_dependencies=entries)
    return build_graph(snapshot(*objects), selected)


@pytest.mark.parametrize(
    ("response", "web", "declared", "expected"),
    [
        (Response.DEGRADES, WEB, "", ["soft"]),
        (Response.DEGRADES, WEB, "hard", ["hard"]),
        (Response.DEGRADES, CHANGED_WEB, "", ["inferred"]),
        (Response.DEGRADES, CHANGED_WEB, "soft", ["soft"]),
        (Response.HANGS, WEB, "", ["hard"]),
        (Response.FAILS, WEB, "soft", ["hard"]),
        (Response.FAILS, WEB, "none", ["hard"]),
        (Response.FAILS, CHANGED_WEB, "", ["inferred"]),
        (Response.FAILS, CHANGED_WEB, "none", []),
    ],
)
def test_the_stronger_of_a_measurement_and_a_declaration_counts_until_the_caller_changes(
    response: Response, web: Manifest, declared: str, expected: list[str]
) -> None:
    result = graph(outcome(response), web, service("web"), service("db"), declared=declared)
    assert [edge.strength for edge in result.edges] == expected
    assert any("expired" in gap for gap in result.gaps) == (web is CHANGED_WEB)


def test_a_dependency_that_no_manifest_shows_joins_the_graph_with_its_date_and_outlives_its_expiry() -> None:
    measured = outcome(Response.UNAFFECTED, "Service shop/tax", recovers=Recovery.NO)
    [edge] = graph(measured, WEB, service("tax")).edges
    assert edge.evidence == "measured on 2026-01-31: Deployment shop/web is unaffected without it, and does not recover"
    assert [edge.strength for edge in graph(measured, CHANGED_WEB, service("tax")).edges] == ["inferred"]


def test_a_hard_dependency_that_is_missing_is_unresolved_unless_its_caller_is_missing_too() -> None:
    assert [edge.target for edge in graph(outcome(Response.FAILS), WEB).unresolved] == ["Service shop/db"]
    assert not graph(outcome(Response.FAILS), deployment("other")).gaps


def test_the_digest_changes_with_what_runs_but_not_with_passwords_or_resources() -> None:
    variants = [
        deployment("web"),
        deployment("web", image="app:2"),
        deployment("web", command=["serve"]),
        deployment("web", args=["x" * 3000 + "1"]),
        deployment("web", args=["x" * 3000 + "2"]),
        deployment("web", {"URL": "http://db?timeout=1"}),
        deployment("web", {"URL": "http://db?timeout=0"}),
        deployment("web", envFrom=[{"configMapRef": {"name": "settings"}}]),
    ]
    assert len(set(map(digest, variants))) == len(variants)
    assert digest(deployment("web", resources={"requests": {"cpu": 1}})) == digest(deployment("web"))
    with_passwords = [
        deployment("web", {"DB_PASSWORD": word, "URL": f"postgres://app:{word}@db"}, args=[f"--password={word}"])
        for word in ("one", "two")
    ]
    assert len(set(map(digest, with_passwords))) == 1


def test_the_file_is_sorted_and_keeps_what_a_later_run_could_not_tell(tmp_path: Path) -> None:
    path = tmp_path / measurements.FILE_NAME
    first = [outcome(Response.FAILS), outcome(Response.DEGRADES, "[fd00::1]:443", recovers=Recovery.NO)]
    assert measurements.record(path, first, DATE)
    text = path.read_text()
    assert measurements.record(path, first[::-1], DATE)
    assert not measurements.record(
        path, [outcome(Response.UNKNOWN), outcome(Response.UNAFFECTED, impairment=Impairment.DELAY)]
    )
    assert path.read_text() == text
    measurements.record(path, [outcome(Response.UNAFFECTED)])
    assert [(entry.strength, entry.recovers) for entry in measurements.read(path)] == [("soft", "yes"), ("soft", "no")]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("strength: hard", "strength: soft", r"strength soft contradicts response fails - at \$.dependencies\[0\]"),
        ("version: 1", "version: 2", r"\$.version"),
        ("'2026-01-31'", "2026-13-45", "month"),
        ("Deployment shop/web", '"Deployment shop/web\\e[2J"', r"\$.dependencies\[0\].caller"),
        ("recovers:", "recover:", "unknown field recover"),
        ("Service shop/tax", "Service shop/db", "two entries for Service shop/db"),
        ("dependencies:", "dependencies: [", r"yaml:\d+: broken YAML"),
        ("version: 1", "#" * 2**20, "larger than 1 MiB"),
    ],
    ids=range(8),
)
def test_an_invalid_file_is_an_error_and_is_not_overwritten(tmp_path: Path, old: str, new: str, message: str) -> None:
    path = tmp_path / measurements.FILE_NAME
    measurements.record(path, [outcome(Response.FAILS), outcome(Response.FAILS, "Service shop/tax")], DATE)
    path.write_text(path.read_text().replace(old, new))
    with pytest.raises(ProfileError, match=message):
        measurements.record(path, [outcome(Response.FAILS)])


def test_a_pipe_or_a_link_out_of_the_directory_is_not_read(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "link").symlink_to("/etc/passwd")
    for name, message in (("pipe", "not a regular file"), ("link", "leaves its directory")):
        with pytest.raises(ProfileError, match=message):
            measurements.read(tmp_path / name)


def test_the_file_is_found_beside_the_profile_then_in_the_audited_and_the_working_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    for directory in map(Path, (".", "deploy", "settings")):
        directory.mkdir(exist_ok=True)
        (directory / measurements.FILE_NAME).touch()
        assert measurements.locate("", Path("settings/evenkeel.yaml"), [Path("deploy")]).parent == directory
    with pytest.raises(ProfileError, match="no such file"):
        measurements.apply(profile.load("kubeadm"), "absent.yaml", "")
