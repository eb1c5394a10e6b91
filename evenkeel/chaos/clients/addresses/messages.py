"""The messages of the forwarder: JSON lines to and from its parent process, and binary frames to and from relay.c."""

from __future__ import annotations

import struct
from collections.abc import Mapping
from enum import IntEnum

from msgspec import Struct

from evenkeel.kube.connection.endpoint import Endpoint

LOOPBACK = "127.0.0.1"
HEARTBEAT_S = 0.1
WINDOW = 1 << 18  # the bytes that one connection may have under way in each direction; as in relay.c
MAX_PAYLOAD = 1 << 15
HEADER = struct.Struct("!III")  # the kind of a frame, the number of its connection, and a size in bytes


class Frame(IntEnum):
    """The kinds of frames, as in relay.c."""

    OPEN = 0  # its payload is the host and the port, each followed by a zero byte
    DATA = 1
    END = 2  # the sender has no more data, but still receives
    RESET = 3
    CREDIT = 4  # flow control: `size` bytes were delivered, so the peer may send that many more
    PING = 5  # the relay returns it
    EXHAUSTED = 6  # the relay has reset the connection, because it lacks memory, files or ports itself


class Config(Struct, frozen=True):
    """The forwarder's desired state, sent by the parent. Each `Config` replaces the previous one."""

    services: tuple[str, ...] = ()  # the Services that get a loopback port
    routes: Mapping[str, tuple[str, int]] = {}  # the in-cluster host and port of each Service that exists
    exec_url: str = ""  # the pods/exec URL that starts the relay; empty if there is no pod
    api: Endpoint | None = None
    number: int = 0


class Configured(Struct, tag=True, array_like=True):
    """The `Config` with that number is in effect."""

    number: int
    ports: Mapping[str, int]


class Connected(Struct, tag=True, array_like=True):
    """New connections use this stream, unless `error` says why it could not be opened."""

    exec_url: str
    error: str = ""


class Heartbeat(Struct, tag=True, array_like=True):
    """A ping has returned from the relay."""

    sent: float
    returned: float


class Used(Struct, tag=True, array_like=True):
    """A client was using the path at the time `at`, to send data or to wait for a response."""

    at: float
    sent_at: float  # when a client last connected or sent something


class Cut(Struct, tag=True, array_like=True):
    """A failure of the path has ended a connection, or a client has just closed such a connection."""

    at: float


class UnseenFailure(Struct, tag=True, array_like=True):
    """A connection has failed, perhaps unnoticed by its client: connecting and sending always succeed on loopback."""

    at: float


Event = Configured | Connected | Heartbeat | Used | Cut | UnseenFailure
