"""These tests run experiments against the fake API server, with the fixtures of `tests/chaos`."""

from tests.chaos.conftest import api, quick, saved_histories_give_the_live_result, settings, state

__all__ = ["api", "quick", "saved_histories_give_the_live_result", "settings", "state"]
