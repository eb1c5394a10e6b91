"""The pytest plugin that rehearses before the controls run, so that they and the reports see the rehearsed cells."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.matrix_plugin import ESTIMATES
from evenkeel.audit.plugin import get_session
from evenkeel.audit.rehearsal import binaries
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.copying import check_complete
from evenkeel.audit.rehearsal.matrix import Comparison
from evenkeel.audit.rehearsal.plan import Selection, make_plan
from evenkeel.audit.rehearsal.runner import Rehearsal
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.report.stash import HEADER_KEY


@dataclass(eq=False)
class RehearsalPlugin:
    """Rehearses the audit's snapshot. Afterwards, `rehearsal` and `comparison` hold the results."""

    selection: Selection
    binaries_dir: Path | None
    progress: Callable[[str], None]
    rehearsal: Rehearsal | None = None
    comparison: Comparison | None = None

    def pytest_collection(self, session: pytest.Session) -> None:
        """Read the snapshot, estimate its matrix and check the selection. An error at this point leaves no run behind.

        Raises:
            pytest.UsageError: The snapshot is incomplete, or the selection names something that does not exist.
        """
        audit = get_session(session.config)
        self.progress("reading the cluster and estimating the failure matrix")
        try:
            check_complete(audit.snapshot())
            estimate = estimate_matrix(audit.snapshot(), audit.input.profile)
            make_plan(audit.snapshot(), estimate, self.selection)
            if self.binaries_dir is not None:
                binaries.in_directory(self.binaries_dir)
        except RehearsalError as error:
            raise pytest.UsageError(str(error)) from error
        self.rehearsal = Rehearsal(audit.snapshot(), audit.input.profile, estimate)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session: pytest.Session) -> None:
        """Rehearse, and make the result the run's failure matrix. An interruption keeps the results so far."""
        if self.rehearsal is None:
            return
        config = session.config
        try:
            self.rehearsal.run(self.selection, self.binaries_dir, self.progress)
        except RehearsalError as error:
            self.rehearsal.errors.append(f"nothing was rehearsed: {error}")
        finally:
            self.comparison = self.rehearsal.comparison()
            config.stash[ESTIMATES] = self.comparison.matrix
            get_session(config).classifier = FindingClassifier(self.comparison.matrix)
            header = config.stash[HEADER_KEY]
            config.stash[HEADER_KEY] = replace(header, problems=[*header.problems, *self.rehearsal.errors])

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """End with exit code 4 if something could not be rehearsed: a run without its results must not pass."""
        evaluated = session.exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED)
        if evaluated and self.rehearsal is not None and self.rehearsal.errors:
            session.exitstatus = pytest.ExitCode.USAGE_ERROR
