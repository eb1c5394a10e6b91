"""These tests run experiments against the fake API server, with the fixtures of `tests/chaos`."""

from tests.chaos.conftest import _saved_histories_give_the_live_result, api, quick, settings, state

__all__ = ["_saved_histories_give_the_live_result", "api", "quick", "settings", "state"]
