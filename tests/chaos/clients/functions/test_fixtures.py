"""A journey's fixtures are set up once before its calls, and cleaned up after them however the run ends."""

from __future__ import annotations

import signal
import sys
from contextlib import ExitStack, closing
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from evenkeel.base import progress
from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.functions import fixtures, pytest_process
from evenkeel.chaos.clients.functions.journeys import Journey, JourneyError
from evenkeel.chaos.prove.run import traffic
from evenkeel.chaos.safety import interrupt
from evenkeel.testing import Chaos, eventually

pytestmark = pytest.mark.integration(waits=True)

HEAD = """
import asyncio, os, pathlib, signal, time, pytest
def log(word, path=os.path.abspath("log")):
    with open(path, "a") as file:
        print(word, file=file)
"""
CONFTEST = """
@pytest.fixture(scope="session")
def shop():
    log("open")
    yield "shop"
    log("close")
"""
ACCOUNT = """
@pytest.fixture
def account(shop):
    {before}
    log("create")
    yield pathlib.Path("account")
    {after}
    log("delete")

def buy(account, optional=1):
    account.touch()
    return account.exists

def browse(account): ...
def test_buy(account): ...
"""
WHOLE = ["open", "create", "delete", "close"]
BOTH_KINDS = pytest.mark.parametrize("name", ["buy", "test_buy"])


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", sys.path[:])
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")  # they take seconds to import
    Path("evenkeel.yaml").write_text("redelivery_s: 0.5")
    Path("pytest.ini").touch()
    Path("conftest.py").write_text(HEAD + CONFTEST)
    Path("own").mkdir()


def journey(name: str = "buy", *, before: str = "", after: str = "", more: str = "") -> Journey:
    Path("own/steps.py").write_text(HEAD + ACCOUNT.format(before=before, after=after) + more)
    return Journey(f"own/steps.py::{name}", rate=50)


def log() -> list[str]:
    return Path("log").read_text().split()


def await_calls(started: Journey) -> None:
    eventually(lambda: sum(call.ok for call in started.history(0).calls) > 2, within_s=30)


@BOTH_KINDS
def test_fixtures_of_the_file_and_a_conftest_surround_all_calls(name: str) -> None:
    with running(journey(name)) as started:
        await_calls(started)
        assert log() == WHOLE[:2]
    started.stop()
    assert log() == WHOLE


def test_journeys_share_only_a_fixture_with_a_wider_scope() -> None:
    with running(journey("buy")), running(journey("browse")):
        pass
    assert log() == ["open", "create", "create", "delete", "delete", "close"]


def test_an_async_fixture_has_the_loop_of_its_journey_and_may_override_another() -> None:
    more = """
@pytest.fixture(name="shop")
async def own_shop(shop):
    yield asyncio.get_running_loop()
    log("disconnect")
async def visit(shop):
    assert shop is asyncio.get_running_loop()
"""
    with running(journey("visit", more=more)) as started:
        await_calls(started)
    assert log() == ["open", "disconnect", "close"]


def test_the_clean_up_waits_for_a_call_in_flight() -> None:
    with running(journey("slow", more="def slow(account): log('call'); time.sleep(1); log('written')")):
        eventually(lambda: "call" in log(), within_s=30)
    assert log()[-3:] == ["written", "delete", "close"]


@BOTH_KINDS
@pytest.mark.parametrize(("place", "phase"), [("before", "set-up"), ("after", "clean-up")])
def test_a_failure_is_an_error_without_secrets_and_the_other_fixtures_are_cleaned_up(
    name: str, place: str, phase: str, capfd: pytest.CaptureFixture[str]
) -> None:
    failing = journey(name, **{place: "print('secret-word'); raise KeyError('secret-word')"})
    with pytest.raises(JourneyError, match=f"{phase} .*fails.*KeyError") as raised, running(failing):
        pass
    assert "secret-word" not in f"{raised.value}{capfd.readouterr()}"
    assert "secret-word" in Path(free_text.location()).expanduser().read_text()
    assert log()[-1] == "close"


@BOTH_KINDS
def test_a_clean_up_that_hangs_is_given_up(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (fixtures, pytest_process):
        monkeypatch.setattr(module, "CLEAN_UP_TIMEOUT_S", 1)
    with pytest.raises(JourneyError, match=r"clean-up .* 1 s"), running(journey(name, after="time.sleep(5)")):
        pass


def test_a_failing_clean_up_is_reported_without_hiding_an_interruption() -> None:
    lines: list[str] = []
    with progress.reporting_to(lines.append), pytest.raises(KeyboardInterrupt), running(journey(after="1 / 0")):
        raise KeyboardInterrupt
    assert "the clean-up of fixture account fails (ZeroDivisionError" in lines[-1]


@pytest.mark.parametrize("place", ["before", "after"])
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_within_a_fixture_ends_the_run_after_the_whole_clean_up(
    place: str, number: signal.Signals, request: pytest.FixtureRequest
) -> None:
    previous = signal.signal(number, signal.default_int_handler)  # a background job ignores SIGINT
    request.addfinalizer(lambda: signal.signal(number, previous))
    signalling = journey(**{place: f"time.sleep(0.2); os.kill(os.getpid(), {number:d}); time.sleep(0.5)"})
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(interrupt, "requests_to_end", [])
        with pytest.raises(interrupt.Interrupted), interrupt.graceful_shutdown(), running(signalling):
            pass
    assert log() == WHOLE


@pytest.mark.parametrize(
    ("definition", "message"),
    [
        ("@pytest.fixture\ndef odd(tmp_path): ...", "there is no fixture tmp_path"),
        ("@pytest.fixture\ndef odd(odd): ...", "depends on itself"),
        ("@pytest.fixture(params=[1, 2])\ndef odd(): ...", "has `params`"),
        ("@pytest.fixture(scope='module')\ndef odd(account): ...", "narrower scope"),
        ("@pytest.fixture\ndef odd(): yield; yield", "more than one `yield`"),
        ("@pytest.fixture\ndef odd(): pytest.skip()", "set-up of fixture odd fails"),
    ],
)
def test_a_fixture_that_cannot_be_used_is_explained(definition: str, message: str) -> None:
    with pytest.raises(JourneyError, match=message), running(journey("visit", more=f"{definition}\ndef visit(odd): 0")):
        pass


def test_a_run_sets_up_once_when_the_addresses_work_and_cleans_up_after_a_later_failure(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(traffic, "Follower", MagicMock())
    monkeypatch.setattr(
        "evenkeel.chaos.clients.addresses.relay.connect_policy", lambda _: Path("log").write_text("connect\n")
    )
    journeys = [journey(), Journey("own/steps.py::absent")]
    run = MagicMock(_journeys=journeys, _services={}, _stack=ExitStack())
    with pytest.raises(JourneyError, match="no function absent"), closing(run._stack):
        traffic.PlanTraffic.start(run)
    assert log() == ["connect", *WHOLE]


def test_work_that_the_clean_up_has_deleted_is_not_lost(chaos: Chaos) -> None:
    own = journey(after="os.remove('account')")
    with chaos.journey(str(Path(own.reference).absolute())) as client:
        assert client.lost == 0
    with pytest.raises(pytest.fail.Exception, match="read this within the journey's block"):
        assert client.lost == 0


def test_a_failing_clean_up_fails_the_test(chaos: Chaos) -> None:
    reference = str(Path(journey(after="1 / 0").reference).absolute())
    with pytest.raises(pytest.fail.Exception, match="clean-up of fixture account fails"), chaos.journey(reference):
        pass
