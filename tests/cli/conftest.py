"""Fixtures for the commands that run experiments against the fake API server."""

from tests.chaos.conftest import api, quick, state

__all__ = ["api", "quick", "state"]
