"""Fixtures for experiments against the fake API server, with shortened waits."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from tests.chaos.fake_api import FakeApi
from tests.chaos.fake_kubelet import FakeKubelet, fake_nodes
from tests.chaos.short_waits import SHORT_WAITS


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


@pytest.fixture
def quick(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the waits of the built-in faults."""
    default = catalogue.default_experiment
    monkeypatch.setattr(catalogue, "default_experiment", lambda fault: replace(default(fault), **SHORT_WAITS))


@pytest.fixture
def kubelet(api: FakeApi, tmp_path: Path) -> Iterator[FakeKubelet]:
    """Yield the fake kubelet that runs the in-cluster probe pods."""
    with fake_nodes(api, tmp_path) as running:
        yield running


@pytest.fixture
def settings(api: FakeApi, state: Path, quick: None, tmp_path: Path) -> Iterator[Settings]:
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
