"""Fixtures for load tests: a simulated cluster, and a local server behind its NodePorts."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import clean_up
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.load.simulated import SimulatedCluster


@pytest.fixture
def service(monkeypatch: pytest.MonkeyPatch) -> Iterator[LocalServer]:
    """Yield the server that every NodePort URL of the simulated cluster points to."""
    with LocalServer() as server:
        url = server.url.rstrip("/")
        monkeypatch.setattr(KubeconfigCluster, "node_port_url", lambda self, port: url)
        yield server


@pytest.fixture
def simulated() -> Iterator[SimulatedCluster]:
    with SimulatedCluster() as running:
        yield running


@pytest.fixture
def settings(simulated: SimulatedCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Settings]:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    run_settings = Settings(
        cluster="kubeconfig",
        kubeconfig=str(simulated.kubeconfig(tmp_path)),
        context="fake",
        context_named_by_user=True,
        allow_disruption=True,
        run_directory=str(tmp_path / "run"),
    )
    yield run_settings
    clean_up(run_settings)
