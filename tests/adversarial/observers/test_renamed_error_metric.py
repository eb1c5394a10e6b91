"""An empty query result after a metric or label was renamed must not be read as "no request failed"."""

from __future__ import annotations

from tests.adversarial.observers.prometheus import PrometheusHarness


def test_errors_are_unknown_when_the_code_label_is_missing(harness: PrometheusHarness) -> None:
    original_value = harness.prometheus.value
    harness.prometheus.value = lambda query, at: None if 'code!=""' in query else original_value(query, at)  # type: ignore[method-assign]
    corroboration, _ = harness.corroborate()
    errors = [statement for statement in corroboration.observations if statement.name.startswith("errors of")]
    assert {statement.verdict for statement in errors} == {"unknown"}
    assert all("was a metric or label renamed?" in statement.message for statement in errors)


def test_errors_pass_when_the_code_label_exists_and_nothing_failed(harness: PrometheusHarness) -> None:
    corroboration, _ = harness.corroborate()
    assert {
        statement.verdict for statement in corroboration.observations if statement.name.startswith("errors of")
    } == {"pass"}
