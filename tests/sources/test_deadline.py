"""The time for rendering a whole repository is limited."""

from __future__ import annotations

import time
from dataclasses import replace
from pathlib import Path

from evenkeel.base.inputs.limits import RENDER_TOTAL_S
from evenkeel.sources import discovery
from evenkeel.sources.rendering import render_repository
from tests.sources.files import chart, deployment, write


def test_what_remains_after_the_deadline_is_a_gap(tmp_path: Path) -> None:
    files = chart("web") | {"db/kustomization.yaml": "resources: [db.yaml]", "db/db.yaml": deployment("db")}
    repository = replace(write(tmp_path, files), opened_at_s=time.monotonic() - RENDER_TOTAL_S.value - 1)
    parts = render_repository(repository, discovery.search(repository, tmp_path), repository.root).parts
    assert [RENDER_TOTAL_S.variable in gap.reason for part in parts for gap in part.rendered.gaps] == [True, True]
