"""The protocol of every client."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Protocol

from evenkeel.chaos.history.calls import CallHistory


class Client(Protocol):
    """Makes calls in the background, and records each of them."""

    def start(self) -> None:
        """Begin to make calls, without waiting for a success."""

    def history(self, start: float) -> CallHistory:
        """Return the calls so far, for a client whose warm-up ended at `start`. This also works after `stop`."""

    def stop(self) -> None:
        """End the calls. This may be repeated, and may come without a `start` or after a failed one."""


@contextmanager
def running[AnyClient: Client](client: AnyClient) -> Iterator[AnyClient]:
    """Run `client` during a `with` statement."""
    try:
        client.start()
        yield client
    finally:
        client.stop()
