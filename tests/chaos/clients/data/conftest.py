"""Fixtures for the tests that start real servers."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.chaos.clients.data import servers


@pytest.fixture
def home() -> Iterator[Path]:
    """Yield a temporary directory for the test's servers."""
    with servers.folder() as path:
        yield path
