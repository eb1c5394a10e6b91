"""The keys of pytest's `config.stash` at which other plugins leave their part of a run for the recorder."""

from __future__ import annotations

import pytest

from evenkeel.report.writer import Header
from evenkeel.result.coverage import Coverage
from evenkeel.result.matrix import Matrix
from evenkeel.result.model import Origin

HEADER_KEY = pytest.StashKey[Header]()
MATRIX_KEY = pytest.StashKey[Matrix]()
COVERAGE_KEY = pytest.StashKey[Coverage]()
ORIGIN_KEY = pytest.StashKey[Origin]()
"""Set by a caller that already knows the provenance, because determining it reads the whole repository."""
