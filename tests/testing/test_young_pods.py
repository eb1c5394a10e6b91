"""The waits of generated tests, in a project of its own against the fake API server."""

from __future__ import annotations

import pytest

from evenkeel.base.timing import clock
from tests.chaos.fake_api import PODS
from tests.chaos.prove.test_container_starts import start_probe
from tests.testing.test_pytest_plugin import run

__all__ = ["run"]

pytestmark = pytest.mark.integration(simulated=True)


def test_a_test_can_wait_for_a_liveness_probe_and_learns_how_long_it_needs_to_fail(run, api):
    started = clock.unix_time()
    start_probe(api.objects[f"{PODS}/web-2"], 3, started)
    session = run("""
def test_wait(chaos):
    seen.extend([chaos.wait_for_container_probes("reference/web"), clock.unix_time()])
""")
    failure_s, returned = session.seen
    assert failure_s == 31
    assert returned >= started + 2.99


@pytest.mark.parametrize(("is_replaced", "outcome"), [(True, "passed"), (False, "failed")])
def test_a_test_fails_if_no_new_pod_starts(run, api, is_replaced, outcome):
    api.replaces_pods = is_replaced
    session = run("""
def test_kill(chaos):
    with chaos.fault("pod-kill", app="reference/web") as fault:
        fault.wait_for_new_pods(within_s=10 if api.replaces_pods else 0.1)
        seen.append("started")
""")
    assert (session.outcomes["kill"], bool(session.seen)) == (outcome, is_replaced), session.failures


def test_a_test_can_wait_for_a_number_of_calls(run):
    session = run("""
from evenkeel.testing import eventually

def test_calls(chaos):
    with chaos.client(ping) as later:
        eventually(lambda: later.succeeded >= 5, within_s=60)
    assert later.succeeded >= 5
""")
    assert session.outcomes == {"calls": "passed"}, session.failures
