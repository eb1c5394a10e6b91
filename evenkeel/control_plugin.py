"""Gives controls the public API, whether or not the project has enabled it or has a fixture `chaos` of its own."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from evenkeel.audit.fixture_names import control_fixture
from evenkeel.audit.plugin import get_session

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings
    from evenkeel.testing import Chaos


@control_fixture("function")
def chaos(evenkeel_disruption: Settings, request: pytest.FixtureRequest) -> Chaos:
    """Return a `Chaos` whose watchdog and Lease last until the end of the run. Skips without --allow-disruption."""
    from evenkeel.testing import Chaos  # a read-only run does not need the engine

    return Chaos(evenkeel_disruption, request, before_fault=get_session(request.config).check_target)
