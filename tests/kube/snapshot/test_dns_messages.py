"""Parsing of DNS responses in the form that CoreDNS sends."""

from __future__ import annotations

import struct

import pytest
from dns.exception import FormError
from dns.rdatatype import AAAA, A

from evenkeel.kube.snapshot.evidence.dns import parse_response

QUESTION = b"\x03web\x04shop\x00" + struct.pack(">HH", A, 1)


def message(code: int, *records: tuple[int, bytes]) -> bytes:
    """Return a DNS response whose records refer to the question by a compression pointer, as real servers do."""
    head = struct.pack(">HHHHHH", 7, 0x8180 | code, 1, len(records), 0, 0)
    body = b"".join(b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 30, len(data)) + data for kind, data in records)
    return head + QUESTION + body


def test_addresses_of_both_families_are_read() -> None:
    ipv6 = bytes.fromhex("fd000010009600000000000000000001")
    assert parse_response(message(0, (A, bytes([10, 96, 0, 1])), (AAAA, ipv6))) == (0, ["10.96.0.1", "fd00:10:96::1"])


def test_other_record_types_are_ignored() -> None:
    cname = b"\x03api\xc0\x10"
    assert parse_response(message(0, (5, cname), (A, bytes([10, 96, 0, 1])))) == (0, ["10.96.0.1"])


def test_the_response_code_is_returned() -> None:
    assert parse_response(message(2)) == (2, [])


@pytest.mark.parametrize("length", [0, 5, 14, 24, 30])
def test_a_truncated_response_raises_an_error(length: int) -> None:
    with pytest.raises(FormError):
        parse_response(message(0, (A, bytes([10, 96, 0, 1])))[:length])
