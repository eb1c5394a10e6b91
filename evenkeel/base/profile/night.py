"""The section `night` of the policy."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta

from evenkeel.base.profile.section import Section
from evenkeel.base.timing.durations import parse_duration

Name = Annotated[str, Meta(pattern=r"^[a-z0-9][a-z0-9-]*\Z")]


class Night(Section, frozen=True):
    """What `evenkeel run --allow-disruption` and `pytest --evenkeel --allow-disruption` test."""

    namespaces: tuple[Name, ...] = ()
    """The namespaces of the application. `--namespace` runs the part for one of them."""
    scenarios: tuple[Name, ...] = ()
    """The scenarios of the planned faults, as for `--scenario`. The default is all that need no further consent."""
    time: str = ""
    """The time for the planned faults, such as 45m, as for `--time`."""
    tests: tuple[Annotated[str, Meta(min_length=1)], ...] = ()
    """Files and directories with your own pytest tests, relative to the policy."""

    def __post_init__(self) -> None:
        if self.time:
            parse_duration(self.time)
