"""Shorter waits for the built-in faults."""

from typing import Any

SHORT_WAITS: dict[str, Any] = {
    "observe_s": (0.8, 3),
    "healthy_within_s": 4,
    "settle_s": 0.2,
    "reports_s": 0.2,
    "baseline_s": 0.4,
    "cooldown_s": 0.2,
    "preflight_timeout_s": 0.2,
}
SHORTEN_WAITS = f"""
from msgspec.structs import replace as _replace
from evenkeel.chaos.faults import catalogue as _catalogue
_default_experiment = _catalogue.default_experiment
_catalogue.default_experiment = lambda fault: _replace(_default_experiment(fault), **{SHORT_WAITS})
from evenkeel.chaos.safety import turn as _turn
_turn.WAIT_S = 1.0
"""
"""The start of a program that does for itself what the fixture `quick` does for a test."""

EVENKEEL_WITH_SHORT_WAITS = f"{SHORTEN_WAITS}import runpy; runpy.run_module('evenkeel', run_name='__main__')"
