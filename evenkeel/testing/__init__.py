"""Evenkeel's public API: faults, clients and checks for your own tests.

Enable it with `pytest_plugins = ["evenkeel.testing"]` in the top conftest.py:

    def test_another_member_takes_over(chaos: Chaos, db: Database) -> None:
        old = db.primary()
        with chaos.fault("pod-kill", on=f"pod/{old}"):
            eventually(lambda: db.primary() != old, within_s=60)

The tests are skipped unless pytest gets `--allow-disruption` and a cluster.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator

import pytest

from evenkeel.kube.prometheus.client import InstantSample
from evenkeel.testing.api import Chaos
from evenkeel.testing.clients import Client, Figures, Writes
from evenkeel.testing.fault_block import FaultBlock
from evenkeel.testing.outcome import Outcome, RequestStats
from evenkeel.testing.waiting import eventually

__all__ = [
    "Chaos",
    "Client",
    "FaultBlock",
    "Figures",
    "InstantSample",
    "Outcome",
    "RequestStats",
    "Writes",
    "chaos",
    "eventually",
]

pytest_plugins = ["evenkeel.guest"]


@pytest.fixture
def chaos(request: pytest.FixtureRequest) -> Iterator[Chaos]:
    """Provide a `Chaos` for the selected cluster. The test is skipped without `--allow-disruption`."""
    from evenkeel.audit.pytest_options import usable_flag

    config = request.config
    if not config.getoption("evenkeel_allow_disruption", default=False):
        permission, context = usable_flag(config, "allow_disruption"), usable_flag(config, "context")
        pytest.skip(f"it disrupts a cluster: permit that with {permission} {context}=NAME")
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("threading"):
        pytest.fail(
            "gevent has replaced the threads that guard a fault: pass the locustfile's path instead of importing it",
            pytrace=False,
        )
    from evenkeel.audit.plugin import get_session
    from evenkeel.chaos import plugin
    from evenkeel.chaos.experiment import runner

    settings = plugin.prepare(config)
    yield Chaos(settings, request, before_fault=get_session(config).check_target)
    runner.clean_up(settings)
