"""An audit reports exactly the application problem that was created in the lab."""

from __future__ import annotations

import pytest

from tests.lab.situations.applications import SITUATIONS
from tests.lab.situations.auditor import Auditor
from tests.lab.situations.proof import prove
from tests.lab.situations.situation import Situation

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="audit")]


@pytest.mark.parametrize("situation", SITUATIONS, ids=lambda situation: situation.name)
def test_audit_reports_exactly_the_expected_findings(situation: Situation, auditor: Auditor) -> None:
    prove(situation, auditor)
