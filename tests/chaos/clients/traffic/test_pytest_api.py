"""The fixture `chaos` in a project of its own, against the fake API server."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path

import psutil
import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.traffic.locustfile import SCRIPT
from tests.chaos.clients.traffic.shop import Shop, write_locustfile
from tests.chaos.fake_api import RUN_LEASE, FakeApi
from tests.chaos.run_process import INTERRUPTIBLE, ROOT, RUN_OBJECT_PATHS
from tests.chaos.short_waits import SHORTEN_WAITS

pytestmark = pytest.mark.integration(waits=True)

EXAMPLE = ROOT / "examples" / "pytest"
PROGRAM = (
    SHORTEN_WAITS
    + """
import sys, pytest
from evenkeel.chaos.history import locust_recording as recording
from evenkeel.chaos.clients.traffic import user_traffic
user_traffic.MIN_BASELINE_S = 0.5
recording.MAX_TIMER_LAG_S = 60
sys.exit(pytest.main(sys.argv[1:]))
"""
)
DRAIN = """
import signal, time, pytest
from pathlib import Path

@pytest.fixture
def slow_teardown(chaos):
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("Timeout"))  # as pytest-timeout does
    yield
    while Path("hold").exists():
        time.sleep(0.05)

def test_drain(chaos, slow_teardown):
    chaos.assert_survives("node-drain", locustfile="theirs.py", users=2)

def test_next():
    Path("next").touch()
"""
Start = Callable[..., subprocess.Popen[str]]


@pytest.fixture
def project(tmp_path: Path) -> Path:
    directory = tmp_path / "project"
    directory.mkdir()
    shutil.copy(EXAMPLE / "conftest.py", directory)
    write_locustfile(directory)
    return directory


@pytest.fixture
def start(project: Path, api: FakeApi, shop: Shop, state: Path) -> Iterator[Start]:
    processes: list[subprocess.Popen[str]] = []
    policy = project / "policy.yaml"
    policy.write_text("extends: lab\nbudgets: {F-01: {app: 5}}\n")
    cluster = ["--kubeconfig", str(api.kubeconfig(project)), "--context", "fake", f"--policy={policy}"]
    traffic = ["--app-url", f"{api.url}/orders", "--locust-host", shop.url]

    def start_pytest(tests: str, *options: str) -> subprocess.Popen[str]:
        (project / "test_it.py").write_text(tests)
        command = [sys.executable, "-c", INTERRUPTIBLE + PROGRAM, "test_it.py", "-rs"]
        environment = {**os.environ, "PYTHONPATH": str(ROOT)}
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        processes.append(
            subprocess.Popen([*command, *cluster, *traffic, *options], cwd=project, env=environment, **output)
        )
        return processes[-1]

    yield start_pytest
    for process in processes:
        process.kill()
        process.communicate()


def eventually(condition: Callable[[], object], within_s: float = 45) -> bool:
    return any(condition() for _ in attempts(within_s, 0.05))


def has_ended(process: psutil.Process) -> bool:
    try:
        return not process.is_running() or process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


def test_the_documented_example_is_skipped_without_permission(start: Start, api: FakeApi) -> None:
    example = (EXAMPLE / "test_checkout.py").read_text()
    assert example in (ROOT / "docs" / "how-to" / "pytest.md").read_text()
    output, _ = start(example).communicate(timeout=120)
    assert "1 skipped" in output
    assert "permit that with --allow-disruption" in output
    assert api.changed == []


def test_a_run_is_refused_before_it_writes_a_file_while_another_disrupts_the_cluster(
    start: Start, api: FakeApi, project: Path
) -> None:
    now = datetime.now(UTC).isoformat()
    spec = {"holderIdentity": "somebody else", "leaseDurationSeconds": 600, "acquireTime": now, "renewTime": now}
    api.objects[f"{RUN_LEASE}/evenkeel-run"] = {"metadata": {"name": "evenkeel-run"}, "spec": spec}
    process = start(DRAIN, "--allow-disruption", "--run-dir=out")
    assert "another run is in progress in this cluster: somebody else" in process.communicate(timeout=120)[0]
    assert (process.returncode, api.changed, (project / "out").exists()) == (4, [], False)


def test_an_unsupported_data_store_is_refused(start: Start, api: FakeApi) -> None:
    process = start(DRAIN, "--allow-disruption", "--data=oracle://db")
    assert "is not the URL of a supported data store" in process.communicate(timeout=120)[0]
    assert (process.returncode, api.changed) == (4, [])


def test_xdist_is_refused(start: Start, api: FakeApi) -> None:
    process = start(DRAIN, "--allow-disruption", "-n", "2")
    assert "add -n 0" in process.communicate(timeout=120)[0]
    assert (process.returncode, api.changed) == (4, [])


@pytest.mark.timed
def test_only_a_pass_passes_and_every_failure_explains_itself(start: Start, project: Path, api: FakeApi) -> None:
    tests = """
def test_passes(chaos):
    outcome = chaos.assert_survives("pod-kill", locustfile="theirs.py", users=3)
    assert outcome.request("GET checkout").failed == 0
    outcome.request("GET misspelt")

def test_unknown(chaos):
    chaos.assert_survives("pod-kill", locustfile="missing.py")

def test_unsupported(chaos):
    chaos.assert_survives("zone-outage")
"""
    output, _ = start(tests, "--allow-disruption", "--run-dir", "report").communicate(timeout=180)
    assert "3 failed" in output
    assert "could not be tested on this cluster with zone-outage" in output
    assert "no request 'GET misspelt' was sent; the locustfile sent: GET /products/{id}, GET checkout" in output
    assert "reference/web is not known to survive pod-kill" in output
    assert "missing.py: there is no such file" in output
    experiments = json.loads((project / "report" / "run.json").read_text())["experiments"]
    assert [experiment["verdict"] for experiment in experiments] == ["pass", "unknown", "not-applicable"]
    assert "GET checkout" in (project / "report" / "report.html").read_text()
    assert not [path for path in api.objects if path.startswith(RUN_OBJECT_PATHS)]


@pytest.mark.parametrize("number", [signal.SIGALRM, signal.SIGINT, signal.SIGKILL], ids=["timeout", "ctrl-c", "kill"])
def test_the_fault_is_rolled_back_and_locust_ends_however_the_test_ends(
    start: Start, project: Path, api: FakeApi, number: signal.Signals
) -> None:
    api.ignores_pod_deletion = True  # the drain would take minutes
    (project / "hold").touch()  # the rollback must not depend on the fixtures' teardown
    process = start(DRAIN, "--allow-disruption")
    assert eventually(lambda: api.cordoned() or process.poll() is not None, within_s=240)
    assert process.poll() is None, process.communicate()[0]
    [locust] = [child for child in psutil.Process(process.pid).children() if str(SCRIPT) in child.cmdline()]
    process.send_signal(number)
    assert eventually(lambda: not api.cordoned())
    assert eventually(lambda: has_ended(locust))
    (project / "hold").unlink()
    output, _ = process.communicate(timeout=240)
    assert process.returncode == {signal.SIGALRM: 1, signal.SIGINT: 2, signal.SIGKILL: -9}[number], output
    assert eventually(lambda: not [path for path in list(api.objects) if path.startswith(RUN_OBJECT_PATHS)])
    assert (project / "next").exists() == (number == signal.SIGALRM)
