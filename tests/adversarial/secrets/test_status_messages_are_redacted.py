"""Controllers can echo tokens and passwords in status messages. Findings that quote a status must redact them."""

from __future__ import annotations

import copy
from typing import Any

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.base.confidentiality import redact
from tests.audit.controls.case_file import Case
from tests.audit.controls.test_mutants import CASES, evaluate_case

SECRETS = ("9f8a7b6c5d4e3f2a1b0c", "hunter2", "Zm9vYmFyMTIz", "eyJhbGciOi", "Kq7vTz2LmW", "letmein")
LEAKY_MESSAGE = (
    "MARK: token 9f8a7b6c5d4e3f2a1b0c refused, password=hunter2, postgres://shop:Zm9vYmFyMTIz@db/shop, "
    "eyJhbGciOiJub25lIn0.eyJzdWIiOiJ4In0.c2ln, secret: 'Kq7vTz2LmW', password: letmein"
)


def with_leaky_messages(status: Any) -> Any:
    """Return a copy of `status` with `LEAKY_MESSAGE` in every part that can have a message."""
    if isinstance(status, list):
        return [with_leaky_messages(item) for item in status]
    if not isinstance(status, dict):
        return status
    fields = {key: with_leaky_messages(value) for key, value in status.items()}
    return fields | ({"message": LEAKY_MESSAGE} if fields.keys() & {"message", "reason", "status", "phase"} else {})


def with_leaky_status(case: Case) -> Case:
    objects = [
        item | {"status": with_leaky_messages(item["status"])} if "status" in item else item for item in case.objects()
    ]
    spec = msgspec.structs.replace(case.spec, objects=objects, change={}, add=[])
    changed = copy.copy(case)
    object.__setattr__(changed, "spec", spec)
    return changed


def test_no_finding_quotes_a_secret_from_a_status_message() -> None:
    controls = catalogue.all_controls()
    quoting = set()
    for case in CASES:
        if case.spec.text or not any("status" in item for item in case.objects()):
            continue
        outcome = evaluate_case(with_leaky_status(case), controls[case.control])
        output = msgspec.json.encode(outcome.as_dict()).decode()
        assert not [secret for secret in SECRETS if secret in output], f"{case}: {output}"
        if "MARK" in output:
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
def test_names_and_flags_are_not_redacted(harmless: str) -> None:
    assert redact.text(harmless) == harmless
