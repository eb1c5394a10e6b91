"""`chaos` and `under_fault` in a project of its own, against the fake API server."""

from __future__ import annotations

import gzip
import json
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.cli.custom_suites import imported_afresh
from evenkeel.kube import kubeconfig
from evenkeel.kube.clusters.kind import kind
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)

ALLOW = "--allow-disruption --context=fake"
HEADER = """
import os, shutil, time, unittest, pytest
from evenkeel.base.timing import clock
from shared_with_project import api, seen

def ping():
    if clock.now() < api.app_recovers_at:
        raise ConnectionError("refused by postgres://app:" + "hunter2@db")
"""


@dataclass(eq=False)
class Session:
    """A pytest plugin that keeps each test's outcome and failure."""

    outcomes: dict[str, str] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)
    seen: list[object] = field(default_factory=list)  # for the project's tests to fill
    output: str = ""

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        name = report.nodeid.rpartition("::test_")[2]
        if report.when == "call" or not report.passed:
            self.outcomes[name], self.failures[name] = report.outcome, report.longreprtext


Run = Callable[..., Session]


@pytest.fixture
def run(
    api: FakeApi,
    state: Path,
    quick: None,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capfd: pytest.CaptureFixture[str],
) -> Run:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(api.kubeconfig(tmp_path)))
    monkeypatch.setattr("kubernetes.client.Configuration._default", None)
    Path("conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]\n')

    def run_pytest(tests: str, arguments: str = ALLOW) -> Session:
        session = Session()
        monkeypatch.setitem(sys.modules, "shared_with_project", SimpleNamespace(api=api, seen=session.seen))
        Path("test_it.py").write_text(HEADER + tests)
        isolated = ["--disable-plugin-autoload", "--import-mode=importlib", "--strict-markers", "-pevenkeel.plugin"]
        with imported_afresh([str(tmp_path)]):
            pytest.main([*isolated, "--profile=lab", *arguments.split()], [session])
        session.output = "".join(capfd.readouterr())
        Path("output.txt").write_text(session.output)
        return session

    return run_pytest


def experiments() -> Any:
    return json.loads(Path("out/run.json").read_text())["experiments"]


def test_a_failure_after_the_block_explains_itself_in_every_report(run: Run, api: FakeApi) -> None:
    events = [{"involvedObject": {}, "reason": "LongAgo", "lastTimestamp": "2020-01-01T00:00:00Z"}]
    api.objects["/api/v1/namespaces/reference/events"] = {"items": events}
    killing = {"involvedObject": {"kind": "Pod", "name": "web-0"}, "reason": "Killing", "message": "token=hunter2"}
    api.before_request[f"DELETE {PODS}/web-0"] = lambda: events.append(
        killing | {"eventTime": datetime.fromtimestamp(clock.unix_time(), UTC).isoformat()}
    )
    api.kubelet = SimpleNamespace(log=lambda *_: (200, "<started>\n" * 400 + "password: hunter2\nlast words"))
    api.app_outage_s = 1.0
    tests = """
def test_it(chaos):
    with chaos.client(ping) as calls, chaos.fault("pod-kill", on="pod/reference/web-0"):
        pass
    assert calls.max_outage_s < 0.5
"""
    Path("evenkeel.yaml").write_text("quote_logs: true")
    session = run(tests, f"{ALLOW} --run-dir=out --pod-logs -pallure_pytest --alluredir=allure")
    assertion, timeline = session.failures["it"].split(" Timeline ")
    assert ">       assert calls.max_outage_s < 0.5" in assertion
    assert {line.split()[2] for line in timeline.splitlines()[1:]} == {"fault", "pod", "client"}
    assert "pod-kill is in place" in session.output.partition("FAILURES")[0]
    [block] = experiments()
    assert (block["verdict"], [target["name"] for target in block["targets"]]) == ("fail", ["ping"])
    html = Path("out/report.html").read_text()
    allure = "".join(file.read_text() for file in Path("allure").iterdir())
    for text in (html, allure, session.output):
        assert {word for word in ("Killing", "last words", "LongAgo", "hunter2") if word in text} == {
            "Killing",
            "last words",
        }
    assert "<started>" not in html
    [result] = Path("allure").glob("*-result.json")
    assert [step["status"] for step in json.loads(result.read_text())["steps"]] == ["failed"]


def test_a_block_passes_only_if_it_was_measured_and_every_test_that_relies_on_it_passes(run: Run, api: FakeApi) -> None:
    tests = """
@pytest.fixture(scope="module")
def killed(chaos):
    with chaos.client(ping), chaos.fault("pod-kill"):
        pass

def test_first(killed): ...

def test_unmeasured(chaos):
    with chaos.fault("pod-kill"):
        pass

def test_measured(chaos):
    with chaos.client(ping), chaos.fault("pod-kill"):
        pass

def test_second(killed):
    assert False

@pytest.fixture(scope="session")
def drained(chaos):
    with chaos.client(ping), chaos.fault("node-drain"):
        yield

def test_within(drained):
    assert not api.cordoned()

def test_last(drained):
    assert api.cordoned()
"""
    session = run(tests, f"{ALLOW} --run-dir=out")
    assert [name for name, outcome in session.outcomes.items() if outcome != "passed"] == ["second", "within"]
    assert [block["verdict"] for block in experiments()] == ["fail", "unknown", "pass", "fail"]
    assert "node-drain begins" in session.failures["within"]
    assert api.cordoned() == []


def test_mistakes_fail_without_a_fault_and_without_frames_of_ours(run: Run, api: FakeApi) -> None:
    tests = """
def test_fault(chaos): chaos.fault("pod-kill")
def test_client(chaos): chaos.client(ping)
def test_observe(chaos): chaos.observe()
def test_innocent(chaos): ...
def test_misspelt(chaos):
    with chaos.fault("pod-kil"): ...
def test_broken_client(chaos):
    with chaos.client(ping) as calls:
        calls.request("nothing").failed

@pytest.mark.under_fault("pod-kill")
def test_before(): assert False
@pytest.mark.under_fault("pod-kil")
def test_name(): ...
@pytest.mark.under_fault("pod-kill", max_outage=1)
def test_argument(): ...
@pytest.mark.under_fault("zone-outage")
def test_unsupported(): ...
@pytest.mark.under_fault("pod-kill")
async def test_no_loop(): ...
@pytest.mark.under_fault("pod-kill")
def test_subtests(subtests): ...
@pytest.mark.under_fault("pod-kill")
class TestCase(unittest.TestCase):
    def test_unittest(self): ...
"""
    session = run(tests)
    assert session.outcomes.pop("innocent") == "passed"
    assert (list(session.outcomes.values()), api.changed) == (["failed"] * 12, [])
    assert [name for name, text in session.failures.items() if "contextlib.py" in text or "evenkeel/" in text] == []


def test_a_marked_test_may_fail_only_for_as_long_as_its_marker_says(run: Run, api: FakeApi) -> None:
    api.app_outage_s = 1.0
    tests = """
@pytest.mark.asyncio
@pytest.mark.parametrize(
    "limit", [pytest.param(s, marks=pytest.mark.under_fault("pod-kill", max_outage_s=s)) for s in (0, 60)]
)
async def test_ping(limit):
    ping()

@pytest.mark.under_fault("node-drain", max_outage_s=3)
class TestClass:
    def test_never_recovers(self):
        seen.append(bool(api.cordoned()))
        if any(seen):
            pytest.skip("unreachable")
"""
    session = run(tests, f"{ALLOW} --run-dir=out -pasyncio -oasyncio_default_fixture_loop_scope=function")
    assert session.outcomes == {"ping[0]": "failed", "ping[60]": "passed", "never_recovers": "failed"}
    assert ">           raise ConnectionError" in session.failures["ping[0]"]
    assert (session.seen[0], any(session.seen), session.seen[-1]) == (False, True, False)
    assert [block["verdict"] for block in experiments()] == ["fail", "pass", "fail"]
    assert all(block["targets"][0]["failed"] for block in experiments())


def test_a_block_that_one_thread_has_stopped_is_not_injected_by_another(api: FakeApi, settings: Settings) -> None:
    experiment, fault = runner.find_experiment("node-drain")
    block = Block(preparation.open_run(experiment, settings, fault))
    with block.opened():
        block.prepare()
        block.stop()
        block.start()
    assert (api.cordoned(), collection.conclude(block.history).result().injected) == ([], None)


def test_ctrl_c_in_a_marked_test_rolls_back_and_ends_the_run(run: Run, api: FakeApi) -> None:
    tests = """
@pytest.mark.under_fault("node-drain", max_outage_s=60)
def test_it():
    if api.cordoned():
        seen.append("interrupted")
        raise KeyboardInterrupt
def test_next(): ...
"""
    session = run(tests, f"{ALLOW} --run-dir=out")
    assert (session.seen, session.outcomes, api.cordoned()) == (["interrupted"], {}, [])
    assert [block["verdict"] for block in experiments()] == ["unknown"]


@pytest.mark.parametrize("option", ["", "--policy=evenkeel.yaml"])
def test_a_test_that_changes_its_directory_keeps_the_policy(run: Run, option: str) -> None:
    Path("evenkeel.yaml").write_text("stop: {outage_s: 7}")
    tests = """
def test_it(chaos, monkeypatch):
    os.mkdir("chart")
    monkeypatch.chdir("chart")
    seen.extend([chaos.context, chaos._settings.load_profile().stop.outage_s])
"""
    assert run(tests, f"{ALLOW} {option}").seen == ["fake", 7]


def test_without_permission_a_marked_test_runs_once_and_the_summary_says_so(run: Run, api: FakeApi) -> None:
    session = run('pytestmark = pytest.mark.under_fault("pod-kill")\ndef test_it(): seen.append(1)', "-q")
    assert (session.outcomes, session.seen, api.requests) == ({"it": "passed"}, [1], set())
    assert "No fault was injected for 1 test " in session.output


@pytest.mark.parametrize(
    ("create", "outcome"),
    [
        ("shutil.copy('kubeconfig', 'new')", "passed"),
        ("shutil.copy('kubeconfig', 'new'); os.environ['KUBECONFIG'] = 'other'", "failed"),
        ("pass", "failed"),
    ],
    ids=["created", "ambiguous", "missing"],
)
def test_a_fixture_may_create_the_cluster_that_the_options_name(
    run: Run, tmp_path: Path, create: str, outcome: str
) -> None:
    Path("other").write_text(json.dumps(kubeconfig.document("fake", {"server": "http://127.0.0.1:1"}, {})))
    tests = f"""
@pytest.fixture(scope="session", autouse=True)
def cluster(): {create}
def test_it(chaos): seen.extend([chaos.kubeconfig, chaos.context])
"""
    session = run(tests, f"{ALLOW} --kubeconfig=new --run-dir=out")
    assert session.outcomes == {"it": outcome}
    assert session.seen == ([tmp_path / "new", "fake"] if outcome == "passed" else [])


@pytest.mark.parametrize(("selected", "expected"), [("fault", ["create", "delete"]), ("unit", [])])
def test_a_kind_cluster_is_created_and_deleted_only_for_tests_that_need_it(
    run: Run, api: FakeApi, monkeypatch: pytest.MonkeyPatch, selected: str, expected: list[str]
) -> None:
    commands = []

    def create(*_: object) -> tuple[None, None]:
        commands.append("create")
        Path("kubeconfig").write_text(json.dumps(kubeconfig.document("kind-evenkeel", {"server": api.url}, {})))
        return None, None

    monkeypatch.setattr(kind, "NewCluster", MagicMock())
    monkeypatch.setattr(kind, "require_creatable", lambda: None)
    monkeypatch.setattr(kind, "_create_cluster", create)
    monkeypatch.setattr(kind, "_kind", lambda command, *_: commands.append(command))
    monkeypatch.setattr(kind.engine, "installed", list)
    tests = "def test_unit(): ...\ndef test_fault(chaos): assert chaos.context == 'kind-evenkeel'"
    session = run(tests, f"--allow-disruption --cluster=kind -k test_{selected}")
    assert (session.outcomes, commands) == ({selected: "passed"}, expected)


DRAINED = """
import signal

@pytest.fixture(scope="session")
def installed():
    yield
    seen.append(api.cordoned())

@pytest.fixture(scope="module")
def drained(chaos, installed):
    with chaos.fault("node-drain"):
        yield
"""


def test_a_signal_during_the_block_of_a_fixture_still_tears_down_the_other_fixtures(run: Run) -> None:
    session = run(f"{DRAINED}\ndef test_it(drained): signal.raise_signal(signal.SIGTERM)")
    assert session.seen == [[]]


def test_sigterm_between_two_faults_tears_the_fixtures_down_and_starts_no_further_test(run: Run) -> None:
    tests = "def test_it(installed): signal.raise_signal(signal.SIGTERM)\ndef test_next(): seen.append('next')"
    assert run(f"{DRAINED}\n{tests}").seen == [[]]


def test_a_stop_condition_fails_every_test_that_relies_on_the_block_of_a_fixture(
    run: Run, api: FakeApi, monkeypatch: pytest.MonkeyPatch
) -> None:
    alert = StopCondition("alert", lambda: "firing" if api.app_outage_s else "")
    monkeypatch.setattr("evenkeel.chaos.experiment.steps.stop_conditions.on_prometheus", lambda _: [alert])
    tests = """
def test_interrupted(drained): api.app_outage_s = 1; clock.sleep(30)
def test_later(drained): pass
def test_last(drained): pass
"""
    assert run(DRAINED + tests).outcomes == dict.fromkeys(("interrupted", "later", "last"), "failed")


def test_a_marked_test_that_hangs_until_the_rollback_fails(run: Run) -> None:
    tests = """
@pytest.mark.under_fault("node-drain")
def test_it():
    while api.cordoned():
        clock.sleep(0.1)
"""
    assert "TimeoutError" in run(tests).failures["it"]


def test_a_marked_test_fails_if_only_the_rollback_would_end_its_outage(run: Run) -> None:
    tests = """
@pytest.mark.under_fault("node-drain", max_outage_s=8)
def test_it():
    assert not api.cordoned()
"""
    assert run(tests).outcomes == {"it": "failed"}


def test_a_named_prometheus_must_verify_a_block_after_the_test_has_run(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("evenkeel.prometheus.config_check.check", lambda *_: None)  # it fails after the start
    tests = """
def test_it(chaos):
    with chaos.client(ping), chaos.fault("pod-kill"):
        pass
    seen.append("the end")
"""
    session = run(tests, f"{ALLOW} --run-dir=out --prometheus-url=http://127.0.0.1:1")
    assert (session.outcomes, session.seen) == ({"it": "failed"}, ["the end"])
    [block] = experiments()
    assert (block["verdict"], Path("out", block["history"]).exists()) == ("unknown", True)


def test_a_history_has_no_message_of_an_exception(run: Run, api: FakeApi) -> None:
    api.app_outage_s = 1.0
    tests = """
def get():
    assert clock.now() > api.app_recovers_at, "a private body"

def test_it(chaos):
    with chaos.client(get), chaos.fault("pod-kill"):
        pass
    assert False, "a private body"
"""
    run(tests, f"{ALLOW} --run-dir=out")
    saved = gzip.decompress(Path("out", experiments()[0]["history"]).read_bytes())
    assert (b"AssertionError" in saved, b"private" in saved) == (True, False)
    assert "private" not in str(experiments()[0]["targets"])  # the report of a passing test has these too
