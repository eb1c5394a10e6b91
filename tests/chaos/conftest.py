"""Fixtures for experiments against the fake API server, with shortened waits."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import msgspec
import pytest
import yaml

from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import experiment
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from tests.chaos.fake_api import FakeApi
from tests.chaos.fake_kubelet import FakeKubelet, fake_nodes

SHORT_WAITS = {
    "observe_s": [0.8, 3],
    "healthy_within_s": 4,
    "settle_s": 0.2,
    "reports_s": 0.2,
    "baseline_s": 0.4,
    "cooldown_s": 0.2,
    "preflight_timeout_s": 0.2,
}


@pytest.fixture
def api() -> Iterator[FakeApi]:
    with FakeApi() as running:
        yield running


@pytest.fixture
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the state directory, which holds this test's journals."""
    path = tmp_path / "state"
    monkeypatch.setenv("EVENKEEL_STATE", str(path))
    return path


@cache
def _with_short_waits(folder: Path) -> dict[str, str]:
    texts = {}
    for path in folder.rglob("*.yaml"):
        document = yaml.load(path.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))
        (experiment.extension(document) or document["method"][0]["provider"])["arguments"] |= SHORT_WAITS
        texts[path.name] = json.dumps(document)  # which is YAML
    return texts


@pytest.fixture
def quick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a directory with copies of the shipped experiment files that differ only in their shorter waits."""
    folder = tmp_path / "experiments"
    folder.mkdir()
    for name, text in _with_short_waits(experiment.FOLDER).items():
        (folder / name).write_text(text)
    monkeypatch.setattr(experiment, "FOLDER", folder)
    return folder


@pytest.fixture
def kubelet(api: FakeApi, tmp_path: Path) -> Iterator[FakeKubelet]:
    """Yield the fake kubelet that runs the in-cluster probe pods."""
    with fake_nodes(api, tmp_path) as running:
        yield running


@pytest.fixture
def settings(api: FakeApi, state: Path, quick: Path, tmp_path: Path) -> Iterator[Settings]:
    """Yield settings for the fake API server, with its context named explicitly."""
    run_settings = Settings(
        cluster="kubeconfig",
        kubeconfig=str(api.kubeconfig(tmp_path)),
        context="fake",
        context_named_by_user=True,
        profile="lab",
        allow_disruption=True,
        run_directory=str(tmp_path / "run"),
        app_url=f"{api.url}/healthz",
    )
    yield run_settings
    runner.clean_up(run_settings)


@pytest.fixture(autouse=True)
def saved_histories_give_the_live_result(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make each experiment of these tests also a test of the file format."""
    save = history_file.save

    def without_texts(result: object) -> object:
        return json.loads(msgspec.json.encode(result), object_hook=lambda item: item | {"reason": "", "message": ""})

    def save_and_compare(history: History, path: Path) -> None:
        save(history, path)
        loaded = history_file.load(path, type(history.section))
        if history.section is None:
            live, saved = (judge(copy, copy.policy).result() for copy in (history, loaded))
            assert without_texts(saved) == without_texts(live)

    monkeypatch.setattr(history_file, "save", save_and_compare)
