"""Fixtures that run experiments on the simulated cluster in subprocesses, which tests can pause or kill."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.chaos import conftest as experiments
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import Run

api = experiments.api
settings = experiments.settings
state = experiments.state

Start = Callable[..., Run]


@pytest.fixture
def run(api: FakeApi, tmp_path: Path) -> Iterator[Start]:
    """Yield a function that starts an experiment run. Its processes are terminated after the test."""
    runners: list[Run] = []

    def start(**options: Any) -> Run:
        runners.append(Run(api, tmp_path, **options))
        return runners[-1]

    yield start
    for runner in runners:
        runner.close()


def when_journalled(api: FakeApi, runner: Run, request: str, action: Callable[[], None]) -> None:
    """Call `action` while serving the first matching request after a fault was recorded in the journal."""

    def on_request() -> None:
        if runner.faults():
            action()
        else:
            api.before_request[request] = on_request

    api.before_request[request] = on_request
