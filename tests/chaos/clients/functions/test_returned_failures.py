"""A failure that a library returns instead of raising it is no success."""

import os
import subprocess
from collections.abc import Callable

import pytest
import requests
import urllib3

from evenkeel.testing import Chaos, eventually
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize("get", [requests.get, lambda url: urllib3.request("GET", url)], ids=["requests", "urllib3"])
def test_a_returned_error_status_is_a_failed_call(chaos: Chaos, api: FakeApi, get: Callable[[str], object]) -> None:
    with chaos.client(lambda: get(f"{api.url}/healthz")) as calls:
        api.down = True
        assert not calls.succeeding()


def test_a_process_that_has_failed_does_not_satisfy_eventually() -> None:
    programs = iter(["false", "true"])
    assert eventually(lambda: subprocess.run([next(programs)], check=False), within_s=30).returncode == 0


def test_a_process_that_nobody_has_waited_for_is_no_result() -> None:
    with subprocess.Popen(["false"]) as process, pytest.raises(TypeError, match="Popen"):
        eventually(lambda: process, within_s=30)


def test_a_returned_exception_does_not_satisfy_eventually() -> None:
    results = iter([OSError(), ["served", OSError()], "served"])
    assert eventually(lambda: next(results), within_s=30) == "served"


def test_the_arguments_of_a_failed_process_are_not_shown() -> None:
    with pytest.raises(pytest.fail.Exception, match="CalledProcessError") as failure:
        eventually(lambda: subprocess.run(["false", "-a", "hunter2"], check=True), within_s=2)
    assert "hunter2" not in str(failure.value)


@pytest.mark.parametrize(
    "run",
    [
        os.system,
        subprocess.call,
        subprocess.getstatusoutput,
        lambda program: subprocess.run(program, check=False).returncode,
        lambda program: (program == "true", "a message"),
        lambda program: 200 if program == "true" else 503,
    ],
    ids=["os.system", "call", "getstatusoutput", "returncode", "tuple", "status"],
)
def test_a_returned_code_or_flag_is_a_failed_call(chaos: Chaos, run: Callable[[str], object]) -> None:
    program = "true"
    with chaos.client(lambda: run(program)) as calls:
        program = "false"
        assert not calls.succeeding()


def test_a_count_is_no_exit_code_or_status(chaos: Chaos) -> None:
    counts = iter(["0", "1", "200", "256", "200", "503"])
    with chaos.client(lambda: int(subprocess.check_output(["echo", next(counts, "7")])), rate=100) as calls:
        eventually(lambda: calls.succeeded > 6, within_s=30)
    assert calls.failed == 0
