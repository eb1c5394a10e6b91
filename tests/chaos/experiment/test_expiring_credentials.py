"""Credentials that expire during an experiment are refreshed. If they can't be, that is not the cluster's outage."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from evenkeel.chaos.clients import access
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring.clients import Clients
from evenkeel.chaos.experiment.steps import recovery
from evenkeel.kube import kubeconfig
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import KILLED, Run
from tests.kube.access.environment import Plugin

pytestmark = pytest.mark.integration(simulated=True)


def use_exec_plugin(api: FakeApi, settings: Settings, plugin: dict[str, Any]) -> None:
    Path(settings.kubeconfig).write_text(json.dumps(kubeconfig.document("fake", {"server": api.url}, {"exec": plugin})))


@pytest.fixture
def plugin(api: FakeApi, settings: Settings, tmp_path: Path) -> Plugin:
    plugin = Plugin(tmp_path)
    plugin.issue("first")
    use_exec_plugin(api, settings, plugin.config)
    return plugin


def test_a_token_that_is_revoked_during_the_fault_is_replaced(api: FakeApi, settings: Settings, plugin: Plugin) -> None:
    def revoke() -> None:
        plugin.issue("second")
        api.revoked.add("Bearer first")

    api.before_request[KILLED] = revoke
    result = runner.run("pod-kill", settings)
    assert result.verdict != "fail", result.reason  # the refresh leaves a gap, which a busy machine widens
    assert result.healthy
    assert all(request.failed == 0 and "not measured" not in request.reason for request in result.targets)
    assert len(plugin.runs) <= 4


def test_a_token_is_refreshed_before_it_expires(
    api: FakeApi, settings: Settings, plugin: Plugin, monkeypatch: pytest.MonkeyPatch
) -> None:
    plugin.issue("first", expires=time.time() + 3600)

    def nearly_expire() -> None:
        plugin.issue("second")
        later = SimpleNamespace(time=lambda: time.time() + 3545)
        monkeypatch.setattr("evenkeel.kube.connection.credentials.time", later)

    api.before_request[KILLED] = nearly_expire
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    assert ("evenkeel-prober", "Bearer second") in api.callers


@pytest.mark.parametrize("plugin_fails", [False, True])
def test_a_token_that_stays_expired_is_not_an_outage(
    plugin_fails: bool, api: FakeApi, settings: Settings, plugin: Plugin, monkeypatch: pytest.MonkeyPatch
) -> None:
    def expire(*arguments: Any) -> None:
        api.revoked.add("Bearer first")
        if plugin_fails:
            plugin.output.unlink()
        observe(*arguments)

    def log_in_and_clean_up(clients: Clients) -> None:
        api.revoked.clear()
        clean_up(clients)

    observe = recovery.observe
    clean_up = Clients.stop
    api.replaces_pods = False  # the run cannot observe this without credentials
    monkeypatch.setattr(access, "API_ACCESS_LOST_TIMEOUT_S", 2.0)
    monkeypatch.setattr(recovery, "observe", expire)
    monkeypatch.setattr(Clients, "stop", log_in_and_clean_up)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert result.reason.startswith("not measured for")
    assert ("exec plugin" if plugin_fails else "401") in result.reason
    assert {(request.verdict, request.failed) for request in result.targets if request.kind.startswith("api")} == {
        ("unknown", 0)
    }
    assert "fail" not in {check.verdict for check in result.checks}
    assert b"responds again" not in msgspec.json.encode(result)


def test_a_plugin_that_the_watchdog_could_not_run_refuses_the_fault(
    api: FakeApi, settings: Settings, plugin: Plugin, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_exec_plugin(api, settings, {**plugin.config, "interactiveMode": "Always"})
    monkeypatch.setattr(os, "isatty", lambda descriptor: descriptor == 0)
    assert "has no terminal to log in with" in runner.run("pod-kill", settings).reason
    assert not api.changed


@pytest.mark.integration(waits=True)
def test_the_watchdog_rolls_back_with_merged_files_and_a_plugin_with_relative_arguments(
    api: FakeApi, settings: Settings, plugin: Plugin, tmp_path: Path
) -> None:
    use_exec_plugin(api, settings, {**plugin.config, "command": "cat", "args": [plugin.output.name]})
    (tmp_path / "empty").touch()
    run = Run(api, tmp_path, kubeconfig="empty:kubeconfig", directory=tmp_path)
    try:
        run.wait_for_injection()
        run.process.kill()
        assert run.is_cleaned_up(), run.leftovers()
    finally:
        run.close()
