"""Tells a `Chaos` that outlives its first test which test is running."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

import pytest

ITEM_KEY = pytest.StashKey[pytest.Item]()


@dataclass(frozen=True)
class RunningTest:
    """Stands in for the `request` of whichever test pytest is setting up, calling or tearing down."""

    config: pytest.Config

    @property
    def node(self) -> pytest.Item:
        return self.config.stash[ITEM_KEY]

    @property
    def path(self) -> Path:
        return self.node.path

    def getfixturevalue(self, name: str) -> Any:
        return cast(pytest.Function, self.node)._request.getfixturevalue(name)


Request = pytest.FixtureRequest | RunningTest
