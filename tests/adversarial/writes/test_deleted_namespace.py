"""Missing writes are `unknown`, not lost by etcd, if their namespace was deleted or another cluster responds."""

from __future__ import annotations

from tests.adversarial.writes.writes import StubApi, acknowledged, check_writes, page, stored_write


def test_missing_writes_are_unknown_when_the_run_lease_is_gone_too() -> None:
    check = check_writes(StubApi(lambda _: page(), lease=False), acknowledged())
    assert check.verdict == "unknown"
    assert "somebody deleted namespace evenkeel, or a different cluster now responds" in check.message


def test_missing_writes_fail_when_the_run_lease_still_exists() -> None:
    assert check_writes(StubApi(lambda _: page()), acknowledged()).verdict == "fail"


def test_incomplete_list_is_retried() -> None:
    configmaps = [stored_write(key) for key in range(60)]
    api = StubApi(lambda call: page(*(configmaps[:20] if call == 1 else configmaps)))
    assert check_writes(api, acknowledged()).verdict == "pass"
