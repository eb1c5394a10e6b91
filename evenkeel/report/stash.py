"""The keys in pytest's `config.stash` under which other plugins store results for the recorder to add to the run."""

from __future__ import annotations

from collections.abc import Callable, Sequence

import pytest

from evenkeel.base.result.conformance import Conformance
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.model import Origin, Run
from evenkeel.report.writer import RunHeader, RunWriter

HEADER_KEY = pytest.StashKey[RunHeader]()
MATRIX_KEY = pytest.StashKey[Matrix]()
COVERAGE_KEY = pytest.StashKey[Coverage]()
CONFORMANCE_KEY = pytest.StashKey[Callable[[Run], Conformance]]()
PLAN_KEY = pytest.StashKey[Callable[[Run], None]]()
"""Adds the results of a night's planned faults to a run."""
WRITER_KEY = pytest.StashKey[RunWriter]()
"""Set by a caller whose run the session continues. The caller finishes that run."""
PREVIEW_KEY = pytest.StashKey[Sequence[str]]()
"""Paragraphs on what the run will do, to be printed before its first test."""
ORIGIN_KEY = pytest.StashKey[Origin]()
"""Set by a caller that already knows the provenance, because determining it reads the whole repository."""
