"""A volume's listing shows whether a pod has started without an optional object. tests/staging has real volumes."""

from datetime import UTC, datetime

import pytest

from evenkeel.chaos.new_pods.optional_mounts import is_empty_since

START = datetime(2027, 1, 10, 12, 0, 5, tzinfo=UTC).timestamp()
BEFORE, AFTER = "..2027_01_10_12_00_05.4076\n..data\n", "..2027_01_10_12_00_06.31\n..data\n"


@pytest.mark.parametrize(
    ("listing", "has_other_sources", "expected"),
    [
        (BEFORE, False, True),
        (AFTER, False, False),
        (BEFORE + "app.conf\n", False, False),
        (BEFORE + "ca.crt\n", True, True),
        (AFTER + "ca.crt\n", True, False),
        (BEFORE + AFTER, False, False),
        ("", False, False),
        ("/etc/app.conf\n", True, False),
    ],
)
def test_only_a_volume_that_is_unchanged_since_the_start_settles_the_doubt(listing, has_other_sources, expected):
    assert is_empty_since(listing, START, has_other_sources=has_other_sources) is expected
