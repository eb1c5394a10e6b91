"""A server that ignores the label selector lists other runs' writes with the same keys. They must not hide a loss."""

from __future__ import annotations

from tests.adversarial.writes.writes import StubApi, acknowledged, check_writes, page, stored_write


def test_write_of_another_run_does_not_hide_a_lost_write() -> None:
    own_writes = [stored_write(key) for key in range(60) if key != 30]
    check = check_writes(StubApi(lambda _: page(*own_writes, stored_write(30, run="another-run"))), acknowledged())
    assert check.verdict == "fail"
    assert "1 acknowledged but lost (keys 30)" in check.message


def test_versions_decide_the_order_and_not_the_list() -> None:
    writes = [stored_write(key) for key in range(60)]
    assert check_writes(StubApi(lambda _: page(*reversed(writes))), acknowledged()).verdict == "pass"
    writes[30]["metadata"]["resourceVersion"] = "1"
    assert check_writes(StubApi(lambda _: page(*writes)), acknowledged()).verdict == "fail"
