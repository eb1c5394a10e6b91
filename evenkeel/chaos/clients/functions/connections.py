"""Records the ports to which a user's function connects. Child processes and C libraries are not seen.

Source: Python documentation, "Audit events table".
"""

from __future__ import annotations

import sys
from contextvars import ContextVar
from functools import cache
from typing import Any

_ports: ContextVar[set[int]] = ContextVar("connected_ports")


def record_ports(ports: set[int]) -> None:
    _install_hook()
    _ports.set(ports)


@cache
def _install_hook() -> None:
    sys.addaudithook(_on_event)


def _on_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "socket.connect" and (ports := _ports.get(None)) is not None and isinstance(arguments[1], tuple):
        ports.add(arguments[1][1])
