"""Simulates an impaired network link in user space, frame by frame.

It replaces netem on kernels that lack it, and implements delay and corruption. One process forwards every frame, which
takes a few tens of microseconds each, up to about twenty thousand a second. Frames are never reordered. A flipped bit
fails the receiver's checksum, as on a real link.

    python -m evenkeel.lab.network.link_simulator LEFT RIGHT COUNTS '{"delay_s": 0.1, "jitter_s": 0.02}'

It runs until one of the two network interfaces disappears, and keeps the file COUNTS up to date.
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

SOL_PACKET = 263
PACKET_VNET_HDR = 15
PACKET_IGNORE_OUTGOING = 23
ETH_P_ALL = 3
ETHERNET_HEADER_BYTES = 14  # never corrupted: a misaddressed frame would only be a lost one
HEADER = struct.Struct("=BBHHHH")  # struct virtio_net_hdr: flags, gso_type, hdr_len, gso_size, csum_start, csum_offset
NEEDS_CHECKSUM = 1
EMPTY_HEADER = HEADER.pack(0, 0, 0, 0, 0, 0)
MAX_FRAME_BYTES = HEADER.size + ETHERNET_HEADER_BYTES + 65_536
BATCH_FRAMES = 64  # frames read from one side before the other side is served
COUNTS_INTERVAL_S = 0.2
INTERFACE_GONE = (errno.ENETDOWN, errno.ENODEV, errno.ENXIO)


class Counts(msgspec.Struct):
    """The number of frames by outcome, summed over both directions."""

    carried: int = 0
    delayed: int = 0
    corrupted: int = 0
    dropped: int = 0  # could not be sent, or was a GSO frame selected for corruption


class Impairment(msgspec.Struct, frozen=True, kw_only=True):
    """The delay, jitter and corruption to simulate."""

    delay_s: float = 0.0
    jitter_s: float = 0.0  # the maximum deviation from the delay, uniformly distributed
    corrupt: float = 0.0  # share of frames in which one bit is wrong


class LinkSimulator:
    """The frames in flight in both directions, each with its delivery time."""

    def __init__(self, impairment: Impairment, rng: random.Random) -> None:
        self._impairment = impairment
        self._rng = rng
        self._queues: tuple[deque[tuple[float, bytes]], ...] = (deque(), deque())  # one for each side
        self.counts = Counts()

    def enqueue(self, frame: bytes, side: int, now: float) -> None:
        """Queue a frame, with its virtio header, for delivery on `side` (0 or 1). `now` is in monotonic seconds."""
        impairment = self._impairment
        if impairment.corrupt and self._rng.random() < impairment.corrupt:
            self.counts.corrupted += 1
            damaged = corrupt_frame(frame, self._rng)
            if damaged is None:
                self.counts.dropped += 1
                return
            frame = damaged
        delay_s = impairment.delay_s + self._rng.uniform(-impairment.jitter_s, impairment.jitter_s)
        due = now + max(0.0, delay_s)
        queue = self._queues[side]
        if queue:
            due = max(due, queue[-1][0])  # frames are never reordered
        self.counts.delayed += due > now
        queue.append((due, frame))

    def due(self, now: float) -> list[tuple[int, bytes]]:
        """Remove and return the frames that are due by `now` as (side, frame) pairs, in order for each side."""
        frames = []
        for side, queue in enumerate(self._queues):
            while queue and queue[0][0] <= now:
                frames.append((side, queue.popleft()[1]))
        return frames

    def wait_s(self, now: float) -> float:
        """Return the seconds until the next frame is due or the counters must be written."""
        return max(0.0, min([COUNTS_INTERVAL_S, *(queue[0][0] - now for queue in self._queues if queue)]))


def corrupt_frame(frame: bytes, rng: random.Random) -> bytes | None:
    """Return the frame with one bit flipped, so that its checksum fails.

    The result is None for a frame without payload, and for a GSO frame, whose checksums the kernel computes only when
    it segments it.
    """
    flags, gso_type, _, _, start, offset = HEADER.unpack_from(frame)
    data = bytearray(frame[HEADER.size :])
    if flags & NEEDS_CHECKSUM:
        if gso_type:
            return None
        # The sender left the checksum to be computed later. Compute it before the flip, or it would match the damage.
        struct.pack_into("!H", data, start + offset, checksum(data[start:]))
    if len(data) <= ETHERNET_HEADER_BYTES:
        return None
    bit = rng.randrange(8 * ETHERNET_HEADER_BYTES, 8 * len(data))
    data[bit // 8] ^= 1 << bit % 8
    return EMPTY_HEADER + bytes(data)


def checksum(data: bytes | bytearray) -> int:
    """Return the Internet checksum of `data`.

    Source: RFC 1071.
    """
    if len(data) % 2:
        data = bytes(data) + b"\0"
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF or 0xFFFF


def open_raw_socket(interface: str) -> socket.socket:
    """Return a raw socket that receives every incoming frame of an interface, with its virtio header."""
    raw_socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
    raw_socket.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    raw_socket.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    raw_socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    raw_socket.bind((interface, ETH_P_ALL))
    return raw_socket


def forward_frames(sockets: tuple[socket.socket, socket.socket], simulator: LinkSimulator, counts: Path) -> None:
    """Forward frames between the two sockets, and keep the file `counts` up to date.

    Raises:
        OSError: One of the interfaces has disappeared.
    """
    poll = select.epoll()
    for interface_socket in sockets:
        poll.register(interface_socket, select.EPOLLIN)
    written_at = 0.0
    while True:
        now = time.monotonic()
        for side, frame in simulator.due(now):
            _send(sockets[side], frame, simulator.counts)
        if now - written_at >= COUNTS_INTERVAL_S:
            _write_counts(counts, simulator.counts)
            written_at = now
        if not poll.poll(simulator.wait_s(time.monotonic())):
            continue
        for number, interface_socket in enumerate(sockets):
            for _ in range(BATCH_FRAMES):
                try:
                    frame = interface_socket.recv(MAX_FRAME_BYTES)
                except BlockingIOError:
                    break
                simulator.enqueue(frame, 1 - number, time.monotonic())


def _send(raw_socket: socket.socket, frame: bytes, counts: Counts) -> None:
    try:
        raw_socket.send(frame)
    except OSError as error:
        if error.errno in INTERFACE_GONE:
            raise
        counts.dropped += 1
    else:
        counts.carried += 1


def _write_counts(file: Path, counts: Counts) -> None:
    temporary = file.with_suffix(".new")
    temporary.write_bytes(msgspec.json.encode(counts))
    temporary.replace(file)


def main(left: str, right: str, counts: str, impairment: str) -> None:
    """Simulate the JSON-encoded `impairment` between two interfaces until one of them disappears."""
    simulator = LinkSimulator(msgspec.json.decode(impairment, type=Impairment), random.Random())
    sockets = open_raw_socket(left), open_raw_socket(right)
    try:
        forward_frames(sockets, simulator, Path(counts))
    except OSError as error:
        if error.errno not in INTERFACE_GONE:
            raise


if __name__ == "__main__":
    main(*sys.argv[1:])
