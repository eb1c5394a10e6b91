"""The prober's configuration: one JSON document on its standard input."""

from __future__ import annotations

import msgspec

from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.connection.endpoint import Endpoint

STOP_COMMAND = b"stop\n"  # the last line of a prober's standard input


class Config(msgspec.Struct, frozen=True, kw_only=True):
    """The probes and settings of one prober. It is only sent over a pipe, because it may contain a bearer token."""

    probes: list[Probe] = msgspec.field(name="targets")
    samples: str  # path of the file that samples are written to
    api: Endpoint | None = None  # every further line of standard input replaces it
    max_duration_s: float = 3600.0  # the prober ends by itself after this, whatever happens to its parent
