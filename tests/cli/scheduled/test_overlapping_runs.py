"""A disruptive run waits while another one is active in the cluster, and is then refused."""

from __future__ import annotations

import os
import re
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import ROOT, Run
from tests.chaos.short_waits import EVENKEEL_WITH_SHORT_WAITS
from tests.cli.scheduled.test_adverse_conditions import last_line

pytestmark = pytest.mark.integration


DISRUPTIVE_COMMANDS = {
    "one fault": ("prove", "--fault", "pod-kill"),
    "everything": ("run", "--cluster=kubeconfig"),
}


@pytest.fixture
def first(api: FakeApi, tmp_path: Path) -> Iterator[Run]:
    """A night with more faults than there is time for."""
    night = Run(api, tmp_path, options=["--fault=pod-kill"] * 50)
    night.wait_for_injection()
    yield night
    night.close()


@pytest.mark.parametrize("command", DISRUPTIVE_COMMANDS.values(), ids=DISRUPTIVE_COMMANDS)
def test_second_run_is_refused_and_names_the_active_run(
    command: tuple[str, ...],
    first: Run,
    api: FakeApi,
    tmp_path: Path,
) -> None:
    where = ("--kubeconfig", api.kubeconfig(tmp_path), "--context=fake", "--run-dir", tmp_path / "second")
    second = subprocess.run(
        [sys.executable, "-c", EVENKEEL_WITH_SHORT_WAITS, *command, *map(str, where), "--allow-disruption"],
        env=os.environ | {"EVENKEEL_STATE": str(tmp_path / "second-state")},
        capture_output=True,
        text=True,
        cwd=ROOT,
        timeout=120,
    )
    assert second.returncode == 4, second.stdout + second.stderr
    who = rf"run-\S+ on {re.escape(socket.gethostname())}, since \d{{4}}-\d\d-\d\dT\d\d:\d\d:\d\d UTC"
    output = rf"another run is in progress in this cluster: {who}\. Retry when it has ended"
    assert re.search(output, last_line(second))
    assert re.search(r"waiting up to \d+ min for run-", second.stderr)
    assert not list(tmp_path.glob("second/*"))
    assert not (tmp_path / "second-state").exists(), "the second night has changed nothing that it would undo"
