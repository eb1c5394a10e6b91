"""`chaos.killed_pods`, in a project of its own against the fake API server."""

from __future__ import annotations

import pytest

from evenkeel.kube.rest import Rest, RestError
from tests.testing.test_pytest_plugin import run

__all__ = ["run"]

pytestmark = pytest.mark.integration(simulated=True)

STOPPING = """
from tests.chaos.fake_api import PODS

def test_stop(chaos):
    pod = api.objects[PODS + "/web-2"]
    with chaos.killed_pods("reference/web") as killed:
        pod["metadata"]["deletionTimestamp"] = "2026-01-31T09:30:00Z"
        pod["status"]["containerStatuses"] = [dict(name="web", state=dict(running=dict()))]
        clock.sleep(33)
        api.down = {is_down}
        pod["status"]["containerStatuses"][0]["state"] = dict(terminated=dict(exitCode={code}, reason="Error"))
        clock.sleep(30)
    seen.extend(killed)
"""


@pytest.mark.parametrize(
    ("code", "is_down", "outcome", "killed"),
    [(137, False, "passed", ["web-2"]), (1, False, "passed", []), (137, True, "failed", [])],
    ids=["killed", "exited", "unreadable"],
)
def test_a_test_learns_which_pods_were_killed(run, monkeypatch, code, is_down, outcome, killed):
    def refuse(*_, **__):  # the fake API server has no watches
        raise RestError("forbidden", status=403)

    monkeypatch.setattr(Rest, "watch", refuse)
    session = run(STOPPING.format(code=code, is_down=is_down))
    assert (session.outcomes["stop"], session.seen) == (outcome, killed), session.failures
