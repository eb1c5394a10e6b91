"""Finds TCP ports on the loopback interface that another program will bind later."""

from __future__ import annotations

import random
import socket
from collections import deque
from itertools import islice

PORTS = range(24_000, 30_000)
"""Above the lab's ports, and below node ports and the ephemeral range, from which any connection may take one."""
MAX_CLAIMS = 64  # each is an open file, and the programs of older ones have long bound their ports
_LOOPBACK = "127.0.0.1"
_claims: deque[socket.socket] = deque()


def free_ports(count: int) -> list[int]:
    """Return distinct free ports, which no other caller in any process gets meanwhile.

    Raises:
        OSError: There are not that many.
    """
    ports = list(islice(filter(_claim, random.sample(PORTS, len(PORTS))), count))
    if len(ports) < count:
        raise OSError(f"no {count} port(s) from {PORTS[0]} to {PORTS[-1]} can be bound on {_LOOPBACK}; free some")
    return ports


def free_port() -> int:
    """Return one port, as `free_ports` does."""
    return free_ports(1)[0]


def _claim(port: int) -> bool:
    """Reserve a TCP port if it is free, and return whether that succeeded.

    The UDP port of the same number is bound as a lock against other callers, so the TCP port itself stays free. The
    lock lasts until this process ends or has made `MAX_CLAIMS` newer claims.
    """
    claim = socket.socket(type=socket.SOCK_DGRAM)
    try:
        claim.bind((_LOOPBACK, port))
        with socket.socket() as probe:
            probe.bind((_LOOPBACK, port))
    except OSError:
        claim.close()
        return False
    _claims.append(claim)
    if len(_claims) > MAX_CLAIMS:
        _claims.popleft().close()
    return True
