"""The text of logs and exceptions is in one private file, unless the policy or a disposable cluster allows quotes."""

from __future__ import annotations

import dataclasses
import gzip
import logging
import math
import os
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
import requests
from msgspec.structs import replace

from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile.fields import Traffic
from evenkeel.base.result.plan import Stage, Weakness
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.data.store import call_within
from evenkeel.chaos.clients.data.system import DataError, RefusedWriteError
from evenkeel.chaos.clients.functions.journeys import Journey, JourneyError
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.files import execution
from evenkeel.chaos.prove.judge import reproducers
from evenkeel.chaos.prove.judge.confirmation import Weaknesses
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.judge.trial import Occurrence
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.run.output import OutputReader
from evenkeel.cli.prove_runner import execute
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest
from evenkeel.report import runs
from evenkeel.testing import eventually
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.own_files import python, write
from tests.chaos.prove import trials
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.test_prove import plan_run_with
from tests.testing.test_pytest_plugin import ALLOW, Run, run

__all__ = ["run"]

pytestmark = [pytest.mark.integration(simulated=True), pytest.mark.usefixtures("state")]

SECRET = "hunter2"
LOG = f'start --password {SECRET}\n{{"pass": "{SECRET}"}}\nmysql -p{SECRET}'  # no pattern finds these
WEB = "reference/web"
JOURNEYS = """
import logging, os
TEXT = f"login=('shop', '{os.environ['SECRET']}')"
print("imported", TEXT)

def broken():
    logging.getLogger("driver").warning("retrying %s", TEXT)
    raise RuntimeError(TEXT)

def order():
    def check():
        print(TEXT)
        assert False, TEXT
    return check

def test_broken():
    assert not TEXT
"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("SECRET", SECRET)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")  # they take seconds to import
    monkeypatch.setattr(sys, "path", sys.path[:])
    Path("journeys.py").write_text(JOURNEYS)


def files_with_the_secret() -> list[Path]:
    """Search the project, its runs and the state directory, also in compressed files."""
    contents = {file: file.read_bytes() for file in Path.cwd().rglob("*") if file.is_file() and file.suffix != ".pyc"}
    unpacked = {file: gzip.decompress(data) if file.suffix == ".gz" else data for file, data in contents.items()}
    return [file for file, data in unpacked.items() if SECRET.encode() in data and file.name != "test_it.py"]


def private_text() -> str:
    """Return the content of the private file, which must be the only file with the secret."""
    file = Path(free_text.location()).expanduser()
    assert files_with_the_secret() == [file]
    assert (file.stat().st_mode & 0o777, file.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    return file.read_text()


def log_the_secret(api: FakeApi) -> None:
    """Let the pods log the secret, and fail a probe with it, once `web-0` is deleted."""
    events: list[object] = []
    api.objects["/api/v1/namespaces/reference/events"] = {"items": events}
    api.kubelet = SimpleNamespace(log=lambda *_: (200, LOG if events else "started"))
    failed = {"involvedObject": {"uid": f"{WEB}-old"}, "reason": "Unhealthy", "message": f"probe failed: {SECRET}"}
    api.before_request[f"DELETE {PODS}/web-0"] = lambda: events.append(
        failed | {"eventTime": datetime.fromtimestamp(clock.unix_time(), UTC).isoformat()}
    )


def test_a_test_asserts_on_messages_and_no_report_has_them(run: Run, api: FakeApi) -> None:
    log_the_secret(api)
    api.app_outage_s = 1.0
    tests = """
TEXT = os.environ["SECRET"]

def login():
    if clock.now() < api.app_recovers_at:
        raise PermissionError(f"refused {TEXT}")

def test_it(chaos):
    with chaos.client(login) as calls, chaos.journey("journeys.py::order") as orders:
        with chaos.fault("pod-kill", on="pod/reference/web-0"):
            pass
    seen.append(list(calls.errors))
    assert orders.lost == 0 or calls.errors == {}

def test_errors(chaos):
    with chaos.client(login, rate=50) as calls:
        api.app_recovers_at = clock.now() + 0.3
        clock.sleep(0.5)
    assert calls.errors == {}
"""
    Path("evenkeel.yaml").write_text("redelivery_s: 0.2")
    session = run(tests, f"{ALLOW} --run-dir=out --pod-logs -pallure_pytest --alluredir=allure --junitxml=own.xml")
    assert session.outcomes == {"it": "failed", "errors": "failed"}
    assert session.seen == [[f"PermissionError: refused {SECRET}"]]
    text = private_text()
    assert [line for line in (*LOG.splitlines(), "probe failed", "refused", "login=") if line not in text] == []
    for shown in (session.output, *(Path("out", name).read_text() for name in ("run.json", "report.html"))):
        assert "AssertionError" in shown
        assert free_text.location() in shown
    assert "PermissionError: (private)" in session.failures["errors"]
    assert "Unhealthy" in Path("out/report.html").read_text()


def test_reports_give_the_type_and_the_statement_of_a_tests_own_exception(run: Run) -> None:
    tests = """
def test_it(chaos):
    with chaos.fault("pod-kill"):
        raise KeyError(os.environ["SECRET"])
"""
    run(tests, f"{ALLOW} --run-dir=out -pallure_pytest --alluredir=allure")
    Path("output.txt").unlink()  # pytest's own traceback
    private_text()
    [control] = runs.read_run(Path("out/run.json")).controls
    assert control.findings[0].message == 'failed: KeyError at `raise KeyError(os.environ["SECRET"])`'


@pytest.mark.parametrize(("name", "kind"), [("broken", "RuntimeError"), ("test_broken", "AssertionError")])
def test_a_journey_that_fails_from_the_start_is_refused_with_the_type_of_its_exception(
    name: str, kind: str, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logging.root, "handlers", [logging.StreamHandler()])  # as in a command
    with pytest.raises(JourneyError, match=rf"\({kind}\)") as refusal:
        Journey(f"journeys.py::{name}").require_address()
    assert SECRET not in f"{refusal.value} {capfd.readouterr()}"
    assert "login=" in private_text()


def test_a_weakness_and_its_generated_test_quote_neither_a_check_nor_a_log(
    api: FakeApi, settings: Settings, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    log_the_secret(api)
    shop = application(service(WEB, replicas=2))
    cluster = settings.open_cluster()
    reader = OutputReader(ExperimentContext(cluster, Rest.for_cluster(cluster), []), {})
    crash = trials.trial(trials.fault(Stage.CRASH, WEB), pods=[trials.old_pod(WEB)])
    reader.note_baseline(shop, crash.fault)
    api.before_request[f"DELETE {PODS}/web-0"]()
    output = reader.read(shop, dataclasses.replace(crash, injected=clock.now()))
    journey = Journey("journeys.py::order")
    journey.start()
    eventually(journey.accepted, within_s=30)
    journey.stop()
    fields = {"work": {"buy": journey.settle(math.inf, 0)}, "output": output}

    def with_test(application: Application, occurrence: Occurrence) -> Weakness:
        test = reproducers.source(application, occurrence, settings)
        return replace(
            occurrence.weakness, test_file=reproducers.file_name(application, occurrence.weakness), test=test
        )

    rehearsal = trials.Rehearsal(shop, findings=Findings(Weaknesses(with_test))).run(
        lambda fault: trials.trial(fault, trials.requests(WEB), trials.journey(), **fields)
    )
    [weakness] = rehearsal.findings.weaknesses.confirmed
    assert weakness.evidence.count("(AssertionError)") == 1
    assert weakness.output == [f"see {free_text.location()}"]
    assert execute(plan_run_with(rehearsal.findings, tmp_path / "run")) == 1
    Path("terminal.txt").write_text("".join(capfd.readouterr()))
    assert [line for line in (*LOG.splitlines(), "probe failed", "login=") if line not in private_text()] == []
    assert "(AssertionError)" in Path("run", weakness.test_file).read_text()
    reports = ("run.json", "report.html", "summary.md", "junit.xml", "allure-results/environment.properties")
    assert [name for name in reports if Path(free_text.location()).stem not in Path("run", name).read_text()] == []


def test_an_activity_of_a_users_file_fails_with_the_type_of_its_exception(settings: Settings, tmp_path: Path) -> None:
    Path("theirs.py").write_text("import os\ndef login():\n    raise KeyError('-p' + os.environ['SECRET'])")
    sys.path.append(str(tmp_path))
    document = {"title": "own", "description": "own", "method": [python("theirs.login")]}
    failures = execution.start(document, Path(write(tmp_path)), settings.open_cluster(), tmp_path / "pending")
    check = execution.finish(tmp_path / "pending")
    assert failures == [check.message] == [f"login: KeyError: see {free_text.location()}"]
    private_text()


def test_a_locustfile_that_cannot_be_imported_is_refused_with_the_line_of_its_exception() -> None:
    Path("users.py").write_text("import os\nopen(os.environ['SECRET'])")
    with pytest.raises(locustfile.LocustfileError, match=r"FileNotFoundError at users\.py:2: see "):
        locustfile.check(Traffic(locustfile="users.py"), "")
    private_text()


def test_the_message_of_a_database_is_private() -> None:
    def insert() -> None:
        raise RefusedWriteError(f"duplicate key ({SECRET})")

    with pytest.raises(DataError, match=r"^RefusedWriteError: see "):
        call_within(30, insert)
    private_text()


def test_an_exception_is_shown_with_its_status_or_exit_code() -> None:
    response = requests.Response()
    response.status_code = 503
    errors = [
        requests.HTTPError(SECRET, response=response),
        subprocess.CalledProcessError(2, ["mysql", f"-p{SECRET}"]),
    ]
    assert list(map(free_text.describe, errors)) == ["HTTPError (status 503)", "CalledProcessError (exit code 2)"]


@pytest.mark.parametrize(
    ("policy", "disposable", "is_quoted"),
    [("{}", False, False), ("{}", True, True), ("quote_logs: true", False, True), ("quote_logs: false", True, False)],
)
def test_the_policy_decides_and_else_whether_evenkeel_created_the_cluster(
    settings: Settings, monkeypatch: pytest.MonkeyPatch, policy: str, disposable: bool, is_quoted: bool
) -> None:
    monkeypatch.setattr(Cluster, "disposable", disposable)
    Path("policy.yaml").write_text(policy)
    replace(settings, policy="policy.yaml").load_profile()
    shown = free_text.describe(OSError("refused, token=abc"))
    assert shown == ("OSError: refused, token=(hidden)" if is_quoted else "OSError")


def test_text_that_cannot_be_saved_is_not_shown_instead(state: Path) -> None:
    state.write_text("no directory")
    assert SECRET not in free_text.explain(OSError(SECRET))
    assert free_text.note() == ""


def test_only_old_private_files_are_removed(state: Path) -> None:
    free_text.keep("recent", "a log")
    old, foreign = state / "private/20200101T000000Z-abcd.txt", state / "private/notes.txt"
    for file in (old, foreign):
        file.touch()
        os.utime(file, (0, 0))
    free_text.reset()
    free_text.keep("new", "a log")
    assert (old.exists(), foreign.exists(), len(list(old.parent.iterdir()))) == (False, True, 3)
