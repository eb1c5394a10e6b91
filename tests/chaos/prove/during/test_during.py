"""`evenkeel prove --during` on a real API server, without any consent. A local server stands for the application."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result import model
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import observation
from evenkeel.chaos.history import follower
from evenkeel.cli import prove, report
from tests.chaos.clients.prober.servers import http_server, response
from tests.testing.test_own_changes import Shop, cluster, shop  # noqa: F401

pytestmark = pytest.mark.integration(waits=True)

During = Callable[..., tuple[int, model.Run]]


@pytest.fixture
def during(cluster: Settings, shop: Shop, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[During]:  # noqa: F811
    """Yield a function that observes a command. Requests fail while the file `down` exists."""
    monkeypatch.setattr(follower, "SETTLE_S", 1.0)
    monkeypatch.chdir(tmp_path)

    def run(command: str, max_outage: str = "60s") -> tuple[int, model.Run]:
        Path("policy.yaml").write_text(f"tiers: {{standard: {{max_outage: {max_outage}}}}}")
        options = [f"--kubeconfig={cluster.kubeconfig}", f"--app-url=http://127.0.0.1:{port}", "--run-dir=run"]
        options.append(f"--policy={tmp_path}/policy.yaml")
        result = CliRunner().invoke(prove.app, [shop.app, *options, "--during", command], catch_exceptions=False)
        assert Path("run/run.json").exists(), result.output
        assert CliRunner().invoke(report.app, ["judge", "run"]).exit_code == result.exit_code
        return result.exit_code, model.decode(Path("run/run.json").read_bytes())

    with http_server(lambda _: response(503 if (tmp_path / "down").exists() else 200)) as (port, _):
        yield run


@pytest.mark.parametrize(("command", "code"), [("true", 0), ("false", 1), ("touch down", 5), ("kill -TERM $PPID", 2)])
def test_only_a_command_that_succeeds_and_leaves_the_service_up_passes(during: During, command: str, code: int) -> None:
    status, run = during(command)
    assert (status, [experiment.name for experiment in run.experiments]) == (code, ["observation"])


def test_an_outage_over_its_limit_fails_and_is_attributed(during: During, shop: Shop) -> None:  # noqa: F811

    def delete_pod() -> None:
        assert wait_until(Path("started").exists, 60)
        try:
            shop.rest.delete(shop.pods()[0], body={"gracePeriodSeconds": 0})
        finally:
            Path("down").touch()

    with ThreadPoolExecutor() as pool:
        pool.submit(delete_pod)
        status, run = during("touch started; until [ -e down ]; do sleep 0.1; done; sleep 2; rm down", "0s")
    assert (status, [experiment.name for experiment in run.experiments if experiment.verdict == "fail"]) == (
        1,
        ["pod-deletion"],
    )
    Path("lenient.yaml").write_text("tiers: {standard: {max_outage: 60s}}")
    assert CliRunner().invoke(report.app, ["judge", "run", "--policy=lenient.yaml"]).exit_code == 0
    Path("more.yaml").write_text(Path("lenient.yaml").read_text() + "\nobjectives: [{name: new, query: up, min: 1}]")
    assert CliRunner().invoke(report.app, ["judge", "run", "--policy=more.yaml"]).exit_code == 5


def test_the_command_is_not_run_while_requests_fail(during: During, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(observation, "BASELINE_TIMEOUT_S", 0.0)
    Path("down").touch()
    status, _ = during("touch ran")
    assert (status, Path("ran").exists(), list(Path("run").glob("*.samples.jsonl"))) == (4, False, [])
