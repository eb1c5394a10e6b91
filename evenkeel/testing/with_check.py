"""Finds blocks that were created but never entered. A test would otherwise pass without its fault or its client."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager

import pytest


class WithCheck:
    """Tracks the blocks that a test has created but not yet entered with a `with` statement."""

    def __init__(self) -> None:
        self._pending: list[str] = []

    def expect[T](self, name: str, block: AbstractContextManager[T]) -> AbstractContextManager[T]:
        pending = self._pending
        pending.append(name)

        @contextmanager
        def tracked() -> Iterator[T]:
            __tracebackhide__ = True
            pending.remove(name)
            with block as value:
                yield value

        return tracked()

    def forget(self) -> None:
        self._pending = []

    def require_entered(self) -> None:
        if self._pending:
            names = ", ".join(dict.fromkeys(self._pending))
            pytest.fail(f"{names} never ran: a block does nothing until a `with` statement enters it", pytrace=False)
