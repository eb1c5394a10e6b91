"""The API server is down, the runner is dead and its watchdog keeps retrying the rollback.

`heal` does not wait indefinitely: it names the watchdog and suggests `--take-over`, which works once the API server is
back.
"""

from __future__ import annotations

import pytest

from tests.adversarial.rollback.conftest import Heal
from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi
from tests.processes import is_running

pytestmark = pytest.mark.integration(waits=True)


def test_heal_reports_a_retrying_watchdog_and_can_take_over(run: Start, heal: Heal, api: FakeApi) -> None:
    runner = run(experiment="node-drain")
    runner.wait_until(lambda: api.cordoned() != [])
    watchdog = runner.watchdog
    api.down = True
    runner.process.kill()
    runner.process.wait()
    first_attempt = heal("--timeout", "3")
    assert first_attempt.code == 1, first_attempt.output
    assert first_attempt.seconds < 30
    assert f"(process {watchdog.pid}) has been trying since" in first_attempt.output
    assert "--take-over" in first_attempt.output
    assert is_running(watchdog)
    watchdog.suspend()  # so that only `heal` can roll back
    api.down = False
    takeover = heal("--take-over")
    assert (takeover.code, runner.leftovers()) == (0, []), takeover.output
    assert "undone: uncordon worker-" in takeover.output
    assert not is_running(watchdog)
    assert api.cordoned() == []
