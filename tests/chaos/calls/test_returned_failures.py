"""A failure that a library returns instead of raising it is no success."""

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
