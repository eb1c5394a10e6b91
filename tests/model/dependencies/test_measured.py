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
from evenkeel.model.dependencies.workload_digest import digest_in
from tests.model.dependencies.objects import Manifest, deployment, manifest, mounting, service, snapshot

DATE = datetime.date(2026, 1, 31)
WEB = deployment("web", {"DB_HOST": "db"})
CHANGED_WEB = deployment("web", {"DB_HOST": "db"}, image="app:2")


def digest(*objects: Manifest, source: str = "live") -> str:
    state = snapshot(*objects, source=source)
    return digest_in(state, "shop", Inventory(state).components[0].spec)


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


def config_map(name="settings", **data):
    return manifest("ConfigMap", name, data={"fallback": "on", **data})


def strengths(response, recorded, *objects):
    measured = outcome(response, workload_digest=recorded)
    return [edge.strength for edge in graph(measured, *objects, service("db")).edges]


FROM_SETTINGS = [{"configMapRef": {"name": "settings"}}]
PROJECTED = {"volumes": [{"name": "config", "projected": {"sources": [{"configMap": {"name": "settings"}}]}}]}
ONE_KEY = {"name": "FALLBACK", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "fallback"}}}
READERS = {
    "envFrom": deployment("web", envFrom=FROM_SETTINGS),
    "key": deployment("web", env=[ONE_KEY]),
    "volume": deployment("web", **mounting("settings")),
    "projected": deployment("web", **mounting("settings") | {"pod": PROJECTED}),
    "init": deployment("web", pod={"initContainers": [{"name": "init", "image": "init:1", "envFrom": FROM_SETTINGS}]}),
}


@pytest.mark.parametrize("web", READERS.values(), ids=READERS)
@pytest.mark.parametrize(("response", "measured"), [(Response.UNAFFECTED, "soft"), (Response.FAILS, "hard")])
def test_a_measurement_expires_when_a_config_map_of_the_caller_is_edited(web, response, measured):
    recorded = digest(web, config_map())
    assert recorded == digest(web, config_map(), source="manifests")
    assert strengths(response, recorded, web, config_map(), config_map("other", fallback="off")) == [measured]
    assert strengths(response, recorded, web, config_map(fallback="off")) == ["inferred"]


def test_the_digest_leaves_out_passwords_unused_keys_and_the_order_of_keys():
    def with_password(word):
        file = f"db:\n  password: {word}\n  url: postgres://app:{word}@db/shop\n"
        return digest(READERS["volume"], config_map(file=file, DB_PASSWORD=word))

    assert with_password("hunter2") == with_password("swordfish")
    assert digest(READERS["key"], config_map()) == digest(READERS["key"], config_map(unused="1"))
    assert digest(READERS["volume"], config_map(a="1", b="2")) == digest(READERS["volume"], config_map(b="2", a="1"))


def test_an_edit_at_the_end_of_a_long_file_changes_the_digest():
    web, start = READERS["volume"], "password: x\n" + "key: value\n" * 10_000
    assert digest(web, config_map(file=f"{start}retry: 1")) != digest(web, config_map(file=f"{start}retry: 0"))


def test_a_measurement_expires_when_an_optional_config_map_appears():
    web = deployment("web", **mounting("settings", optional=True))
    assert strengths(Response.UNAFFECTED, digest(web), web) == ["soft"]
    assert strengths(Response.UNAFFECTED, digest(web), web, config_map()) == ["inferred"]


@pytest.mark.parametrize(
    ("then", "now"),
    [([config_map()], []), ([], [config_map()]), ([], []), ([config_map()], [config_map(fallback="hidden0123456789")])],
    ids=["missing now", "missing then", "always missing", "redacted"],
)
def test_only_a_hard_measurement_holds_if_the_config_maps_can_not_be_compared(then, now):
    web = READERS["volume"]
    assert strengths(Response.UNAFFECTED, digest(web, *then), web, *now) == ["inferred"]
    assert strengths(Response.FAILS, digest(web, *then), web, *now) == ["hard"]


@pytest.mark.parametrize(
    ("web", "strength", "expected"),
    [(deployment("web"), "soft", "soft"), (READERS["volume"], "soft", "inferred"), (READERS["volume"], "hard", "hard")],
)
def test_a_file_of_an_earlier_release_opens_and_vouches_for_no_config_map(tmp_path, web, strength, expected):
    path = tmp_path / measurements.FILE_NAME
    response = "fails" if strength == "hard" else "degrades"
    path.write_text(
        "version: 1\ndependencies:\n- {caller: Deployment shop/web, dependency: Service shop/db,\n"
        f"   response: {response}, strength: {strength},\n"
        f"   recovers: 'yes', date: 2026-01-31, workload_digest: 77264faafbcf}}\n"
    )
    selected = measurements.add_to_profile(profile.load("kubeadm"), path)
    [edge] = build_graph(snapshot(web, config_map(), service("db")), selected).edges
    assert edge.strength == expected
