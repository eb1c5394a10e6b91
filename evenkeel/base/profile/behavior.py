"""The policy's settings for behavior that no manifest shows, such as how long a service keeps serving after SIGTERM."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from evenkeel.base.profile.section import Section
from evenkeel.base.profile.tiers import Duration, duration_s, selects


class Behavior(Section, frozen=True):
    """What a service and its clients do that no manifest shows. It settles the cells that say "may" for that reason."""

    serves_after_sigterm: Duration | None = None
    """For how long its processes keep accepting requests after SIGTERM, such as 5s."""
    client_keepalive: Duration | None = None
    """After how long all its gRPC and HTTP/2 clients give up a silent connection: keepalive time plus timeout."""


def declared_sigterm_delay_s(declared: Mapping[str, Behavior], names: Collection[str]) -> float | None:
    """Return the shortest `serves_after_sigterm` for any of `names` (NAMESPACE/NAME) in seconds, or None."""
    values = (behavior.serves_after_sigterm for behavior in _matching(declared, names))
    return min((duration_s(value) for value in values if value is not None), default=None)


def declared_keepalive_s(declared: Mapping[str, Behavior], names: Collection[str]) -> float | None:
    """Return the longest `client_keepalive` for any of `names` (NAMESPACE/NAME) in seconds, or None."""
    values = (behavior.client_keepalive for behavior in _matching(declared, names))
    return max((duration_s(value) for value in values if value is not None), default=None)


def _matching(declared: Mapping[str, Behavior], names: Collection[str]) -> list[Behavior]:
    """Return the declared behaviors whose pattern selects at least one of `names` (NAMESPACE/NAME)."""
    return [behavior for pattern, behavior in declared.items() if any(selects(pattern, name) for name in names)]
