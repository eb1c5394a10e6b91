"""The pytest plugin that provides the fixture `chaos` to controls, so that they can use the public API.

A control gets this fixture even if the project has not enabled the public API, or defines its own fixture `chaos`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from evenkeel.audit.fixture_names import control_fixture
from evenkeel.testing.plugin import chaos_of

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings
    from evenkeel.testing import Chaos


@control_fixture("session")
def chaos(evenkeel_disruption: Settings, pytestconfig: pytest.Config) -> Chaos:
    """Return a `Chaos` whose watchdog and Lease last until the end of the run. Skips without --allow-disruption."""
    return chaos_of(pytestconfig, evenkeel_disruption)
