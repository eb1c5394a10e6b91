"""The `auditor` fixture, for a lab that runs the test application."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from evenkeel.lab.lab import Lab
from tests.lab.situations.auditor import Auditor
from tests.lab.situations.shop import open_shop


@pytest.fixture(scope="package")
def auditor(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Auditor]:
    """Yield an auditor for a healthy lab."""
    auditor_for = Auditor.without_grace_periods(lab, tmp_path_factory.mktemp("profile"))
    with open_shop(auditor_for.rest):
        yield auditor_for
