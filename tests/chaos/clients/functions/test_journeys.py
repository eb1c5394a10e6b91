"""A journey finds accepted work that is lost, and repeats an existing test in a real pytest process."""

from __future__ import annotations

import asyncio
import math
import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count
from pathlib import Path

import pytest
import requests

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.functions.journeys import Journey, JourneyError
from evenkeel.chaos.clients.functions.settling import Settlement, settle
from evenkeel.chaos.safety.process import Process, await_end
from evenkeel.testing import Chaos, eventually

pytestmark = pytest.mark.integration(simulated=True)

TESTS = """
import asyncio, os, pathlib, time, unittest, pytest
HERE = pathlib.Path(__file__).parent

@pytest.fixture
def shop():
    with (HERE / "set-up").open("a") as file:
        file.write(str(os.getpid()))
    yield
    (HERE / "torn-down").touch()

@pytest.fixture
def broken():
    raise RuntimeError("no login at http://ann:secret-word@shop")

class TestShop:
    @pytest.mark.parametrize("path", ["a::b", "c"])
    def test_buy(self, shop, path):
        print("noise")
        exec((HERE / "step").read_text())

@pytest.mark.asyncio
async def test_async():
    await asyncio.sleep(0)
    exec((HERE / "step").read_text())

def test_broken(broken): ...

class Old(unittest.TestCase):
    def test_old(self): assert False
"""
BUY = "test_shop.py::TestShop::test_buy[a::b]"


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", sys.path[:])
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")  # they take seconds to import
    Path("evenkeel.yaml").write_text("redelivery_s: 0.5")
    Path("test_shop.py").write_text(TESTS)
    step("")


def step(code: str) -> None:
    Path("next").write_text(code)
    Path("next").replace("step")


@contextmanager
def started(source: str | Callable[[], object], timeout_s: float = 10) -> Iterator[Journey]:
    journey = Journey(source, rate=20, timeout_s=timeout_s)
    journey.start()
    try:
        eventually(lambda: any(call.ok for call in journey.history(0).calls), within_s=30)
        yield journey
    finally:
        journey.stop()


def await_error(journey: Journey, error: str) -> None:
    eventually(lambda: journey.history(0).calls[-1].error == error, within_s=30)


def refused() -> object:
    with socket.socket() as unused, requests.Session() as session:
        unused.bind(("127.0.0.1", 0))
        session.trust_env = False
        return session.get(f"http://127.0.0.1:{unused.getsockname()[1]}", timeout=5)


def test_a_write_whose_check_has_held_is_lost_later_even_after_the_block(chaos: Chaos) -> None:
    rows: list[object] = []

    async def write() -> object:
        rows.append(row := object())
        return lambda: asyncio.sleep(0, row in rows)

    with chaos.journey(write, rate=100) as journey:
        eventually(lambda: journey.succeeded > 3, within_s=30)
        assert journey.lost == 0
    del rows[:2]
    assert (journey.lost, journey.failed) == (2, 0)


def test_a_failed_assertion_on_lost_shows_what_the_check_has_raised(chaos: Chaos) -> None:
    def check() -> None:
        raise AssertionError("charged 3 times")

    with chaos.journey(lambda: check) as journey:
        pass
    with pytest.raises(AssertionError, match="a check: AssertionError>"):
        assert journey.lost == 0
    assert "charged 3 times" in Path(free_text.location()).expanduser().read_text()


@pytest.mark.parametrize(("value", "reason"), [(None, "no call has returned a check"), (refused, "ConnectionError")])
def test_lost_is_not_measured_without_a_check_that_answers(chaos: Chaos, value: object, reason: str) -> None:
    with chaos.journey(lambda: value) as journey:
        pass
    with pytest.raises(pytest.fail.Exception, match=f"not measured: .*{reason}"):
        assert journey.lost == 0


def test_the_path_is_relative_to_the_file_of_the_test(chaos: Chaos) -> None:
    with pytest.raises(pytest.fail.Exception, match=r"functions/conftest\.py::absent: the file has no function"):  # noqa: SIM117
        with chaos.journey("conftest.py::absent"):
            pass


def asserts_without_failing() -> None:
    """A check in the style of a test. A lambda that returns None gives no answer."""


@pytest.mark.parametrize(
    ("check", "lost"),
    [
        (asserts_without_failing, 0),
        (lambda: "done", 0),
        (lambda: 0, 1),
        (list, 1),
        (lambda: subprocess.CompletedProcess([], 1), 1),
        (lambda: pytest.fail("absent"), 1),
        (Path("absent").read_text, 1),
    ],
    ids=["none", "true", "zero", "empty", "failure", "raises", "missing file"],
)
def test_what_holds(check: Callable[[], object], lost: int) -> None:
    assert settle([check], timeout_s=10, patience_s=0)[:3] == (1, lost, "")


def test_checks_that_hold_do_not_vouch_for_one_without_an_answer(never: threading.Event) -> None:
    for silent in (refused, never.wait, lambda: (False for _ in "a")):
        _, lost, problem, *_ = settle([lambda: True, silent], timeout_s=0.3, patience_s=0.2)
        assert (lost, problem[:36]) == (0, "1 of 2 checks could not be evaluated")
    assert settle([lambda: False, refused], timeout_s=10, patience_s=0) == Settlement(2, 1, "")


def test_a_settlement_does_not_quote_what_a_check_has_received() -> None:
    def reset() -> None:
        raise ConnectionResetError("half of a body")

    assert settle([reset], timeout_s=10, patience_s=0).problem.endswith("(ConnectionResetError)")


def test_a_backlog_that_drains_is_no_loss_but_the_wait_is_bounded() -> None:
    def backlog(jobs: int) -> list[Callable[[], object]]:
        now = clock.now()
        return [partial(lambda due: clock.now() > due, now + job / 10) for job in range(jobs)]

    assert settle(backlog(15), timeout_s=10, patience_s=1) == Settlement(15, 0, "")
    assert "still draining" in settle(backlog(60), timeout_s=10, patience_s=0.7).problem


def test_checks_run_at_once() -> None:
    barrier = threading.Barrier(8)
    assert settle([lambda: barrier.wait(5) >= 0] * 8, timeout_s=10, patience_s=0) == Settlement(8, 0, "")


def test_only_calls_that_ended_in_time_and_in_the_period_are_settled() -> None:
    numbers = count()

    def submit() -> object:
        if next(numbers) == 0:
            clock.sleep(0.4)
            return lambda: False
        return lambda: True

    with started(submit, timeout_s=0.3) as journey:
        eventually(lambda: len(journey.history(0).calls) > 6, within_s=30)
    calls = [call for call in journey.history(0).calls if call.ok]
    assert journey.settle(math.inf, 0) == Settlement(len(calls), 0, "")
    assert journey.settle(calls[3].start, 0, since=calls[1].start) == Settlement(2, 0, "")
    journey.forget(calls[1].start)
    assert journey.settle(calls[3].start, 0).accepted == 2


def test_a_function_is_imported_with_its_neighbours_only_at_the_start() -> None:
    journey = Journey("own/steps.py::buy")
    Path("own").mkdir()
    Path("own/journey_neighbour.py").write_text("def check(): return False")
    Path("own/steps.py").write_text("from journey_neighbour import check\ndef buy(): return check")
    with started(journey.reference) as journey:
        accepted, lost, *_ = journey.settle(math.inf, 0)
    assert (journey.name, lost) == ("buy", accepted)
    assert accepted


@pytest.mark.parametrize(
    ("reference", "message"),
    [
        ("test_shop.py", "name a function or a test"),
        ("absent.py::buy", "no such file"),
        ("bad.py::buy", "No module named 'absent'"),
        ("needy.py::buy", "there is no fixture shop"),
        ("bad.py::test_buy", "No module named 'absent'"),
        ("bad/test_a.py::test_a", "KeyError: 'URL'"),
        ("test_shop.py::test_absent", "not found: .*test_absent"),
        ("test_shop.py::TestShop::test_buy", "matches 2 tests"),
        ("test_shop.py::test_broken", "RuntimeError: no login at (?!.*secret-word)"),
        ("test_shop.py::Old::test_old", "unittest.TestCase"),
    ],
)
@pytest.mark.integration(waits=True)
def test_a_journey_that_cannot_be_loaded_is_explained(reference: str, message: str) -> None:
    Path("bad.py").write_text("import absent")
    Path("needy.py").write_text("def buy(shop): ...")
    Path("bad").mkdir()
    Path("bad/conftest.py").write_text("{}['URL']")
    Path("bad/test_a.py").write_text("def test_a(): ...")
    free_text.choose(True, disposable=False)
    with pytest.raises(JourneyError, match=message):
        Journey(reference).start()


@pytest.mark.integration(waits=True)
def test_a_test_is_repeated_with_the_same_fixtures_whatever_the_options_of_its_project() -> None:
    Path("pytest.ini").write_text("[pytest]\naddopts = -p xdist.plugin -n 2 -m other")
    with started(BUY, timeout_s=1) as journey:
        child = Process.from_pid(int(Path("set-up").read_text()))
        for code, error in [
            ("raise KeyError(1)", "KeyError"),
            ("pytest.skip('unreachable')", "Skipped"),
            ("time.sleep(600)", "no response within 1 s"),
            ("", ""),
        ]:
            step(code)
            await_error(journey, error)
    journey.stop()
    assert (journey.name, journey.history(0).problem) == ("test_buy[a::b]", "")
    assert (Path("set-up").read_text(), Path("torn-down").exists(), child.alive) == (str(child.pid), True, False)


@pytest.mark.integration(waits=True)
def test_an_async_test_is_awaited_each_time() -> None:
    Path("pytest.ini").write_text("[pytest]\naddopts = -p pytest_asyncio.plugin")
    with started("test_shop.py::test_async") as journey:
        step("raise KeyError(1)")
        await_error(journey, "KeyError")


@pytest.mark.integration(waits=True)
def test_the_death_of_pytest_is_a_problem() -> None:
    with started(BUY) as journey:
        os.kill(int(Path("set-up").read_text()), signal.SIGKILL)
        eventually(lambda: journey.history(0).problem, within_s=30)
    assert journey.history(0).problem == "its pytest process has ended"


@pytest.mark.integration(waits=True)
def test_pytest_ends_with_its_parent() -> None:
    script = f"from {Journey.__module__} import Journey\nJourney({BUY!r}).start()\nprint(flush=True)\ninput()"
    with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
        assert parent.stdout is not None
        parent.stdout.readline()
        child = Process.from_pid(int(Path("set-up").read_text()))
        parent.kill()
    await_end(child, within_s=30)
    assert Path("torn-down").exists()
