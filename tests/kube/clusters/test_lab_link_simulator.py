"""The link simulator delays and corrupts frames as configured and keeps their order. No network is needed."""

from __future__ import annotations

import random
import struct
from pathlib import Path

from evenkeel.kube.clusters.cluster import Netem
from evenkeel.lab.network import impairment
from evenkeel.lab.network.link_simulator import (
    EMPTY_HEADER,
    HEADER,
    NEEDS_CHECKSUM,
    Impairment,
    LinkSimulator,
    checksum,
    corrupt_frame,
)
from tests.kube.clusters.test_lab_spec import lab_spec

FRAME = EMPTY_HEADER + bytes(60)


def test_unimpaired_link_delivers_immediately() -> None:
    link = LinkSimulator(Impairment(), random.Random(1))
    link.enqueue(FRAME, 1, 10.0)
    assert link.due(10.0) == [(1, FRAME)]
    assert link.counts.delayed == 0


def test_frames_are_delayed_and_never_reordered() -> None:
    link = LinkSimulator(Impairment(delay_s=0.1, jitter_s=0.09), random.Random(1))
    frames = [EMPTY_HEADER + struct.pack("!I", n) + bytes(60) for n in range(200)]
    for number, frame in enumerate(frames):
        link.enqueue(frame, 0, number / 1000)
    assert link.due(0.009) == []
    assert [frame for _, frame in link.due(1.0)] == frames
    assert link.counts.delayed == 200


def test_directions_are_delayed_independently() -> None:
    link = LinkSimulator(Impairment(delay_s=0.1), random.Random(1))
    link.enqueue(FRAME, 0, 0.0)
    link.enqueue(FRAME, 1, 0.05)
    assert [side for side, _ in link.due(0.11)] == [0]
    assert [side for side, _ in link.due(0.16)] == [1]


def test_frames_are_corrupted_at_the_configured_rate() -> None:
    link = LinkSimulator(Impairment(corrupt=0.1), random.Random(7))
    for _ in range(2000):
        link.enqueue(FRAME, 0, 0.0)
    assert 150 < link.counts.corrupted < 250


def test_corruption_flips_one_bit_after_the_ethernet_header() -> None:
    corrupted = corrupt_frame(FRAME, random.Random(3))
    assert corrupted is not None
    differing = [a ^ b for a, b in zip(FRAME, corrupted, strict=True)]
    assert sum(d.bit_count() for d in differing) == 1
    assert not any(differing[: HEADER.size + 14])


def test_offloaded_checksum_is_computed_before_corruption() -> None:
    """Otherwise the kernel would compute a checksum of the corrupted frame, and the application would get bad data."""
    start = 34
    offset = 16
    header = HEADER.pack(NEEDS_CHECKSUM, 0, 0, 0, start, offset)
    corrupted = corrupt_frame(header + bytes(range(80)), random.Random(3))
    assert corrupted is not None
    assert corrupted[: HEADER.size] == EMPTY_HEADER
    data = corrupted[HEADER.size :]
    assert checksum(data[start:]) != 0xFFFF  # 0xFFFF would mean that the checksum is valid


def test_gso_frame_is_dropped_instead_of_corrupted() -> None:
    header = HEADER.pack(NEEDS_CHECKSUM, 1, 54, 1448, 34, 16)
    assert corrupt_frame(header + bytes(4000), random.Random(3)) is None


def test_loss_rules_count_both_directions_on_the_interfaces_of_every_boot(tmp_path: Path) -> None:
    rules = impairment.loss_rules(lab_spec(tmp_path).nodes[0], 2.5)
    assert rules.count('"master-1.*" counter name "met" numgen random mod 10000 < 250 counter name "lost" drop') == 2
    assert "iifname" in rules
    assert "oifname" in rules


def test_the_report_says_what_is_simulated() -> None:
    if impairment.netem_available():
        return
    assert "simulated" in impairment.describe(Netem(delay_ms=10))
    assert "simulated" not in impairment.describe(Netem(loss_percent=5, rate_kbit=100))
