"""The prober for pods: a small static program that runs in any image, because it needs nothing of it.

`prober.c` is its source, and says what it writes; `make inside` builds it for every architecture that there is a file
for.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from urllib.parse import urlsplit

import h11
import msgspec

from evenkeel.prober import grpc, http
from evenkeel.prober.config import Target
from evenkeel.prober.sample import Outcome, Sample
from evenkeel.prober.transport import address_of

HERE = Path(__file__).parent
INTERVAL_S = 0.1  # between lines of the log, and at least between probes, as in prober.c
MAX_TEXT, MAX_REQUEST = 255, 1 << 16  # bytes
MOST = 64  # targets of one prober
RESOLVER = "/etc/resolv.conf"
REQUESTS = "/evenkeel-requests/requests"
FORMAT = "evenkeel-inside/1"


def architectures() -> list[str]:
    """Those that there is a program for, as nodes report them: amd64, arm64."""
    return sorted(path.suffix[1:] for path in HERE.glob("prober.*") if path.suffix != ".c")


def program(architecture: str) -> bytes:
    """Raises FileNotFoundError where there is none."""
    return (HERE / f"prober.{architecture}").read_bytes()


def arguments(
    key: str, lasts_s: float, targets: Sequence[Target], resolver: str = RESOLVER, requests: str = REQUESTS
) -> list[str]:
    """Return the program's arguments, which hold no part of a request. `key` identifies its log.

    URLs begin with http, grpc, tcp or dns. `requests` is the path of a file with the `entry` of each target.
    """
    words = [key, str(round(lasts_s)), resolver, requests]
    for target in targets:
        url = urlsplit(target.url)
        words += [url.scheme, url.hostname or "", target.expect if url.scheme == "dns" else str(url.port)]
    return words


def entry(target: Target) -> bytes:
    """Return the target's part of the requests file. It holds headers and body, so it may be a secret.

    Raises:
        ValueError: The program can't send the request or check the response as the target defines them.
    """
    request = b"" if target.url.startswith("dns:") else _request(target)
    text = target.expect.encode()
    if len(text) > MAX_TEXT:
        raise ValueError(f"from inside, the expected text may have at most {MAX_TEXT} bytes")
    if len(request) > MAX_REQUEST:
        raise ValueError(f"from inside, a request may have at most {MAX_REQUEST} bytes")
    interval, timeout = round(target.interval_s * 1e6), round(target.timeout_s * 1e6)
    return b"%d %d %d %d %d %d\n" % (interval, timeout, *target.good_status, len(request), len(text)) + request + text


def _request(target: Target) -> bytes:
    address = address_of(target.url)
    if address.protocol == "grpc":
        return grpc.start(target, address).data_to_send()
    if address.protocol == "http":
        return http.encode(h11.Connection(h11.CLIENT), target, address, target.body.encode())
    return target.body.encode()


class LogError(Exception):
    """It is not the log of this prober; the text says what it is."""


class Line(msgspec.Struct, frozen=True):
    """What was written together. Times are seconds since the prober's start."""

    number: int
    written: float
    samples: list[Sample]


def read(text: str, key: str) -> list[Line]:
    """The whole lines of a log, or of its end. A line that is cut off, or garbled, is left out: the probes in it are
    missing then, as if they had not been sent. Raises `LogError` for what another prober, or no prober, has written."""
    found = []
    whole, _, _ = text.rpartition("\n")
    for line in whole.splitlines():
        first, _, rest = line.partition(" ")
        if first == FORMAT:
            if rest != key:
                raise LogError("another prober has written the log")
        elif first.isdigit():
            written, *probes = rest.split(" ")
            try:
                found.append(Line(int(first), int(written) / 1e6, [_sample(probe) for probe in probes]))
            except ValueError:
                continue
        elif not found and line:
            raise LogError(f"its prober did not start: {line[:200]}")
    return found


def _sample(probe: str) -> Sample:
    target, seq, outcome, status, due, sent, ended = map(int, probe.split(","))
    return Sample(seq, due / 1e6, sent / 1e6, ended / 1e6, Outcome(outcome), status, target)
