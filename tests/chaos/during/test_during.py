"""`evenkeel prove --during` on a real API server, without any consent. A local server stands for the application."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result import model
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import observed_block
from evenkeel.chaos.history import follower
from evenkeel.cli import prove
from tests import programs
from tests.chaos.prober.servers import http_server, response
from tests.chaos.test_own_changes import Shop, cluster, shop  # noqa: F401

pytestmark = pytest.mark.integration(waits=True)

During = Callable[[str], tuple[int, model.Run]]


@pytest.fixture
def during(cluster: Settings, shop: Shop, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[During]:  # noqa: F811
    """Yield a function that observes a command. Requests fail while the file `down` exists."""
    monkeypatch.setattr(follower, "SETTLE_S", 1.0)
    monkeypatch.chdir(tmp_path)
    kubectl = programs.kubernetes_binaries() / "kubectl"
    monkeypatch.setenv("KUBECTL", f"{kubectl} --kubeconfig={cluster.kubeconfig} -n {shop.namespace}")

    def run(command: str) -> tuple[int, model.Run]:
        options = [f"--kubeconfig={cluster.kubeconfig}", f"--app-url=http://127.0.0.1:{port}", "--run-dir=run"]
        result = CliRunner().invoke(prove.app, [shop.app, *options, "--during", command], catch_exceptions=False)
        assert Path("run/run.json").exists(), result.output
        return result.exit_code, model.decode(Path("run/run.json").read_bytes())

    with http_server(lambda _: response(503 if (tmp_path / "down").exists() else 200)) as (port, _):
        yield run


@pytest.mark.parametrize(("command", "code"), [("true", 0), ("false", 1), ("touch down", 5), ("kill -TERM $PPID", 2)])
def test_only_a_command_that_succeeds_and_leaves_the_service_up_passes(during: During, command: str, code: int) -> None:
    Path("evenkeel.yaml").write_text("tiers: {critical: {match: ['*/web'], max_outage: 60s}}")
    status, run = during(command)
    assert (status, [each.name for each in run.experiments]) == (code, ["observation"])


def test_an_outage_over_its_limit_fails_and_is_attributed(during: During) -> None:
    Path("evenkeel.yaml").write_text("tiers: {critical: {match: ['*/web'], max_outage: 0s}}")
    delete = "$KUBECTL delete --force --wait=false $($KUBECTL get pods -o name | head -1)"
    status, run = during(f"{delete}; touch down; sleep 2; rm down")
    assert (status, [each.name for each in run.experiments if each.verdict == "fail"]) == (1, ["pod-deletion"])


def test_the_command_is_not_run_while_requests_fail(during: During, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(observed_block, "BASELINE_TIMEOUT_S", 0.0)
    Path("down").touch()
    status, _ = during("touch ran")
    assert (status, Path("ran").exists(), list(Path("run").glob("*.samples.jsonl"))) == (4, False, [])
