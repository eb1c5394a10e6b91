"""Simulates a bad network cable of a node in user space, frame by frame.

It stands in for the kernel's netem where the kernel has none: it delays, and it flips bits. It is a simulation: a
process of this machine carries every frame, a few tens of microseconds each, and about twenty thousand a second at
most. Frames stay in order, however the delay varies; a flipped bit is caught by whoever checks the sums, as on any
cable.

    python -m evenkeel.lab.network.bad_cable LEFT RIGHT COUNTS '{"delay_s": 0.1, "jitter_s": 0.02}'

Runs until one of the two network interfaces is gone, and keeps the file COUNTS up to date.
"""

from __future__ import annotations

import errno
import random
import select
import socket
import struct
import sys
import time
from collections import deque
from pathlib import Path

import msgspec

SOL_PACKET, PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING = 263, 15, 23
ETH_P_ALL = 3
ETHERNET = 14  # bytes of header, which stay as they are: a frame for nobody would only be a lost one
HEADER = struct.Struct("=BBHHHH")  # struct virtio_net_hdr: flags, gso_type, hdr_len, gso_size, csum_start, csum_offset
NEEDS_CHECKSUM = 1
PLAIN = HEADER.pack(0, 0, 0, 0, 0, 0)
FRAME = HEADER.size + ETHERNET + 65_536
AT_ONCE = 64  # frames from one side before the other has its turn
TELL_S = 0.2
GONE = (errno.ENETDOWN, errno.ENODEV, errno.ENXIO)


class Counts(msgspec.Struct):
    """What the cable did so far, both directions together."""

    carried: int = 0
    delayed: int = 0
    corrupted: int = 0
    dropped: int = 0  # could not be sent, or was a large one that had to be corrupted


class Line(msgspec.Struct, frozen=True, kw_only=True):
    """What is wrong with the cable."""

    delay_s: float = 0.0
    jitter_s: float = 0.0  # more or less than the delay, evenly spread
    corrupt: float = 0.0  # share of frames in which one bit is wrong


class Cable:
    """Frames on their way, and when each is due at the other end."""

    def __init__(self, line: Line, chance: random.Random) -> None:
        self._line, self._chance = line, chance
        self._waiting: tuple[deque[tuple[float, bytes]], ...] = (deque(), deque())  # one an end
        self.counts = Counts()

    def take(self, frame: bytes, to: int, now: float) -> None:
        """Take in a frame (with its header) that is to leave at end `to`."""
        line = self._line
        if line.corrupt and self._chance.random() < line.corrupt:
            self.counts.corrupted += 1
            broken = corrupted(frame, self._chance)
            if broken is None:
                self.counts.dropped += 1
                return
            frame = broken
        late = line.delay_s + self._chance.uniform(-line.jitter_s, line.jitter_s)
        due, waiting = now + max(0.0, late), self._waiting[to]
        if waiting:
            due = max(due, waiting[-1][0])  # none overtakes another
        self.counts.delayed += due > now
        waiting.append((due, frame))

    def due(self, now: float) -> list[tuple[int, bytes]]:
        """What has arrived by now: ends and frames, in order for each end."""
        found = []
        for to, waiting in enumerate(self._waiting):
            while waiting and waiting[0][0] <= now:
                found.append((to, waiting.popleft()[1]))
        return found

    def wait_s(self, now: float) -> float:
        """How long there is nothing to do unless something comes in."""
        return max(0.0, min([TELL_S, *(waiting[0][0] - now for waiting in self._waiting if waiting)]))


def corrupted(frame: bytes, chance: random.Random) -> bytes | None:
    """The frame with one bit wrong, and checksums as they were: so they are wrong now. None for several in one, whose
    checksums the kernel would only make when it cuts them apart."""
    flags, kind, _, _, start, offset = HEADER.unpack_from(frame)
    data = bytearray(frame[HEADER.size :])
    if flags & NEEDS_CHECKSUM:
        if kind:
            return None
        struct.pack_into("!H", data, start + offset, checksum(data[start:]))
    if len(data) <= ETHERNET:
        return None
    bit = chance.randrange(8 * ETHERNET, 8 * len(data))
    data[bit // 8] ^= 1 << bit % 8
    return PLAIN + bytes(data)


def checksum(data: bytes | bytearray) -> int:
    """Of the Internet (RFC 1071)."""
    if len(data) % 2:
        data = bytes(data) + b"\0"
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF or 0xFFFF


def plugged(interface: str) -> socket.socket:
    """Everything that comes in at an interface, headers of segmentation and checksums included."""
    end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
    end.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    end.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    end.bind((interface, ETH_P_ALL))
    return end


def carry(ends: tuple[socket.socket, socket.socket], cable: Cable, counts: Path) -> None:
    """Until one end is gone."""
    poll = select.epoll()
    for end in ends:
        poll.register(end, select.EPOLLIN)
    told = 0.0
    while True:
        now = time.monotonic()
        for to, frame in cable.due(now):
            _send(ends[to], frame, cable.counts)
        if now - told >= TELL_S:
            _tell(counts, cable.counts)
            told = now
        if not poll.poll(cable.wait_s(time.monotonic())):
            continue
        for number, end in enumerate(ends):
            for _ in range(AT_ONCE):
                try:
                    frame = end.recv(FRAME)
                except BlockingIOError:
                    break
                cable.take(frame, 1 - number, time.monotonic())


def _send(end: socket.socket, frame: bytes, counts: Counts) -> None:
    try:
        end.send(frame)
    except OSError as error:
        if error.errno in GONE:
            raise
        counts.dropped += 1
    else:
        counts.carried += 1


def _tell(file: Path, counts: Counts) -> None:
    new = file.with_suffix(".new")
    new.write_bytes(msgspec.json.encode(counts))
    new.replace(file)


def main(left: str, right: str, counts: str, line: str) -> None:
    cable = Cable(msgspec.json.decode(line, type=Line), random.Random())
    ends = plugged(left), plugged(right)
    try:
        carry(ends, cable, Path(counts))
    except OSError as error:
        if error.errno not in GONE:
            raise


if __name__ == "__main__":
    main(*sys.argv[1:])
