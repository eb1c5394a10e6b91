"""`evenkeel run --allow-disruption` reports once, before any control runs, what would refuse every experiment."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.chaos.conftest import saved_histories_give_the_live_result  # noqa: F401 - an autouse fixture
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def run(api: FakeApi, folder: Path, *options: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "evenkeel", "run", "--cluster=kubeconfig", "--controls=REC-01"]
    command += ["--kubeconfig", str(api.kubeconfig(folder)), "--allow-disruption", *options]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ((), "disruption is not permitted in this context; name it with --context"),
        (("--context=fake", "--app=shop/cart"), "Deployment shop/cart: does not exist"),
    ],
)
def test_run_that_cannot_inject_any_fault_exits_at_once_without_a_report(
    tmp_path: Path, options: tuple[str, ...], message: str
) -> None:
    with FakeApi() as api:
        process = run(api, tmp_path, *options)
    assert process.returncode == 4, process.stdout + process.stderr
    assert (process.stdout + process.stderr).count(message) == 1
    assert not list(tmp_path.rglob("run.json"))
