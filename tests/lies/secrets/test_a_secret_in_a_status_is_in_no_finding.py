"""A controller that fails repeats what it was given: a token that was refused, an address with its password. Findings
quote controllers, and must not quote that.
"""

from __future__ import annotations

import copy
from typing import Any

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.confidentiality import redact
from tests.controls.case_file import Case
from tests.controls.test_mutants import CASES, judged

SECRETS = ("9f8a7b6c5d4e3f2a1b0c", "hunter2", "Zm9vYmFyMTIz", "eyJhbGciOi", "Kq7vTz2LmW", "letmein")
SAID = (
    "MARK: token 9f8a7b6c5d4e3f2a1b0c refused, password=hunter2, postgres://shop:Zm9vYmFyMTIz@db/shop, "
    "eyJhbGciOiJub25lIn0.eyJzdWIiOiJ4In0.c2ln, secret: 'Kq7vTz2LmW', password: letmein"
)


def told(status: Any) -> Any:
    """A status in which every part that may have a message has this one."""
    if isinstance(status, list):
        return [told(each) for each in status]
    if not isinstance(status, dict):
        return status
    found = {key: told(value) for key, value in status.items()}
    return found | ({"message": SAID} if found.keys() & {"message", "reason", "status", "phase"} else {})


def failing(case: Case) -> Case:
    objects = [each | {"status": told(each["status"])} if "status" in each else each for each in case.objects()]
    says = msgspec.structs.replace(case.says, objects=objects, change={}, add=[])
    changed = copy.copy(case)
    object.__setattr__(changed, "says", says)
    return changed


def test_whatever_a_controller_says_no_finding_repeats_a_secret() -> None:
    controls, quoting = catalogue.controls(), set()
    for case in CASES:
        if case.says.text or not any("status" in each for each in case.objects()):
            continue
        outcome = judged(failing(case), controls[case.control])
        said = msgspec.json.encode(outcome.as_dict()).decode()
        assert not [secret for secret in SECRETS if secret in said], f"{case}: {said}"
        if "MARK" in said:
            quoting.add(case.control)
    assert len(quoting) >= 8, f"few controls quote a status, or the test shows none to them: {sorted(quoting)}"


@pytest.mark.parametrize(
    "harmless",
    [
        "Secret shop/credentials-5f7d8c9b4d-x2x4z is not there",
        "spec.automountServiceAccountToken is true",
        "--token-auth-file=/etc/tokens.csv gives tokens that never expire",
        "--enable-bootstrap-token-auth=true",
        "Secret shop/tls: it is not there",
        "2 of 3 secrets are encrypted",
    ],
)
def test_names_and_settings_are_no_secrets(harmless: str) -> None:
    assert redact.text(harmless) == harmless
