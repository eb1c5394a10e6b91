"""Reading back writes must end even if the server always returns another page."""

from __future__ import annotations

from evenkeel.chaos.clients.probes.api_writes import MAX_PAGES
from tests.adversarial.writes.writes import StubApi, acknowledged, check_writes, page, stored_write


def test_endless_list_is_abandoned_at_the_page_limit() -> None:
    api = StubApi(lambda _: page(*(stored_write(key) for key in range(60)), continue_token="again"))
    check = check_writes(api, acknowledged())
    assert check.verdict == "unknown"
    assert f"did not end after {MAX_PAGES} pages of 500" in check.message
    assert api.list_calls == MAX_PAGES
