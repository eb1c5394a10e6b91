"""Defines the result of one request of a probe, and reads and writes the samples file.

The file is JSON Lines: the `Header`, one array for each sample in order of completion, and an end marker with the
checksum of everything before it. Only a prober that was stopped regularly writes the end marker. Times are seconds on
the monotonic clock, which all processes of this machine share; the header relates it to the wall clock.
"""

from __future__ import annotations

import os
import time
import zlib
from collections.abc import Iterable, Iterator, Sequence
from enum import IntEnum
from pathlib import Path

import msgspec

from evenkeel.base.confidentiality import private_files
from evenkeel.base.inputs import bounded_json
from evenkeel.base.timing import clock
from evenkeel.base.timing.clock import since_boot_s
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.probe import Probe

FORMAT = "evenkeel.samples/v4"


class ProbeOutcome(IntEnum):
    """The outcome of a probe: a success, a kind of failure, or a reason why it is inconclusive."""

    OK = 0
    REFUSED = 1
    RESET = 2
    TIMEOUT = 3
    UNREACHABLE = 4  # no route, host down
    NAME = 5
    TLS = 6
    STATUS = 7  # the status code is not an accepted one
    PROTOCOL = 8
    CLOSED = 9  # the connection ended before the response was complete
    OTHER = 10
    CONTENT = 11
    TOO_LARGE = 12  # the response is larger than the prober reads
    NOT_SERVING = 13
    JSON_ERROR = 14  # the status is accepted, no text is expected, and the body reports an error
    THROTTLED = 249  # status 429, or not sent in the pause after it
    UNAUTHORIZED = 250  # the API server rejected the cluster credentials, as it does once they have expired
    NO_PROXY = 251  # the proxy before the API server could not be used
    UNSEEN = 252  # the prober was stalled at the timeout, so the response may or may not have been in time
    CACHED = 253  # a cache responded, so the backend's state is unknown
    SKIPPED = 254  # not sent: the prober itself was late by more than an interval
    ABANDONED = 255  # still pending when the prober was stopped

    @property
    def conclusive(self) -> bool:
        """Whether this is a success or a failure, rather than a gap in the measurement."""
        return self < ProbeOutcome.THROTTLED


class Content(IntEnum):
    """What the body of an HTTP response was."""

    TEXT = 0  # anything else, or nothing
    JSON = 1
    MARKUP = 2
    CACHED = 3  # whatever a cache had stored
    OPAQUE = 4  # compressed or binary, or a `Refresh` header replaces it


ERRORS = {
    ProbeOutcome.OK: "",
    ProbeOutcome.REFUSED: "connection refused",
    ProbeOutcome.RESET: "connection reset",
    ProbeOutcome.TIMEOUT: "timed out",
    ProbeOutcome.UNREACHABLE: "host unreachable",
    ProbeOutcome.NAME: "host not found",
    ProbeOutcome.TLS: "TLS failed",
    ProbeOutcome.PROTOCOL: "response in another protocol, or malformed",
    ProbeOutcome.CLOSED: "connection closed without a response",
    ProbeOutcome.CONTENT: "response without the expected text",
    ProbeOutcome.TOO_LARGE: "response too large",
    ProbeOutcome.NOT_SERVING: "gRPC health check did not return SERVING",
    ProbeOutcome.JSON_ERROR: "JSON response with an error",
    ProbeOutcome.THROTTLED: "rate-limited (status 429)",
    ProbeOutcome.UNAUTHORIZED: "the cluster credentials were expired or rejected (401)",
    ProbeOutcome.NO_PROXY: "the proxy could not be used",
    ProbeOutcome.UNSEEN: "the prober did not run",
    ProbeOutcome.CACHED: "responses came from a cache",
    ProbeOutcome.SKIPPED: "no probe was sent",
    ProbeOutcome.ABANDONED: "the prober was stopped before the responses arrived",
}
RATE_ADVICE = "lower the `rate` of the probe, or exempt it from the rate limit"
JSON_ERROR_ADVICE = "send credentials or correct the request; if the error is expected, set `expect_text`"


class Sample(Call, frozen=True, array_like=True, kw_only=True):
    """The result of one request of the probe `name`, which was due at the time `scheduled`.

    `error` is set for an inconclusive request as well as for a failed one. `outcome.conclusive` tells them apart.
    """

    seq: int
    scheduled: float
    outcome: ProbeOutcome
    status: int
    content: Content = Content.TEXT
    # Since the previous request, the server has closed an idle connection without notice, and not for its idle timeout.
    # Only the in-cluster prober reports this.
    follows_drop: bool = False

    @property
    def due(self) -> float:
        return self.scheduled

    @classmethod
    def of(
        cls,
        name: str,
        seq: int,
        due: float,
        start: float,
        end: float,
        outcome: ProbeOutcome,
        status: int = 0,
        content: Content = Content.TEXT,
        *,
        follows_drop: bool = False,
    ) -> Sample:
        error = ERRORS.get(outcome, f"status {status}")
        return cls(
            name,
            start,
            round(end - start, 6),
            error,
            seq=seq,
            scheduled=due,
            outcome=outcome,
            status=status,
            content=content,
            follows_drop=follows_drop,
        )


def conclusive(samples: Iterable[Sample]) -> list[Sample]:
    return [sample for sample in samples if sample.outcome.conclusive]


def throttled(samples: Iterable[Sample]) -> list[Sample]:
    return [sample for sample in samples if sample.outcome is ProbeOutcome.THROTTLED]


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first line of a samples file."""

    format: str = FORMAT
    began: float  # the monotonic clock
    wall: float  # Unix time at the same instant
    probes: list[Probe] = msgspec.field(name="targets")


class _EndMarker(msgspec.Struct, frozen=True):
    checksum: int
    suspended_s: float


class ProbeRecording(msgspec.Struct, frozen=True, kw_only=True):
    """The probes and samples of one samples file."""

    probes: Sequence[Probe] = msgspec.field(name="targets")
    samples: dict[str, list[Sample]]  # by probe, in order of schedule
    began: float = 0.0  # the header's start time, which identifies the file
    suspended_s: float | None = None  # how long the machine was suspended; None: the file has no end marker

    @property
    def public(self) -> ProbeRecording:
        return msgspec.structs.replace(self, probes=[probe.public for probe in self.probes])


class SamplesError(Exception):
    """The file is not a samples file, or was modified after it was written."""


def by_probe(samples: Sequence[Sample], probes: Sequence[Probe]) -> dict[str, list[Sample]]:
    """Group the samples by probe. Raises `KeyError` if one has no probe, or two probes have the same name."""
    by_name: dict[str, list[Sample]] = {probe.name: [] for probe in probes}
    if len(by_name) < len(probes):  # the successes of one would hide the outage of the other
        raise KeyError("two targets have the same name")
    for sample in sorted(samples, key=lambda sample: sample.seq):
        by_name[sample.name].append(sample)
    return by_name


_sample_decoder = msgspec.json.Decoder(Sample)


def read(path: Path) -> ProbeRecording:
    """Read a samples file, which may still be growing. Raises `SamplesError` or `OSError`."""
    data = path.read_bytes()
    line, _, rest = data[: data.rfind(b"\n") + 1].partition(b"\n")
    try:
        header = bounded_json.decode(line, Header)
    except msgspec.MsgspecError as error:
        raise SamplesError(
            f"{path}: the first line is not a samples header ({error}); use a file that a prober has written"
        ) from error
    if header.format != FORMAT:
        raise SamplesError(
            f"{path}: format {header.format!r}, wanted {FORMAT!r}; use the version of Evenkeel that wrote it"
        )
    # The last line is the end marker if it is a JSON object, because samples are arrays.
    marker_at = rest.rfind(b"\n", 0, -1) + 1
    records, end = (rest[:marker_at], rest[marker_at:]) if rest.startswith(b"{", marker_at) else (rest, b"")
    suspended_s = None
    try:
        if end:
            end_marker = bounded_json.decode(end, _EndMarker)
            if end_marker.checksum != zlib.crc32(line + b"\n" + records):
                raise ValueError("the checksum at the end of the file does not match its content")
            suspended_s = end_marker.suspended_s
        bounded_json.check_depth(records)
        samples = by_probe(_sample_decoder.decode_lines(records), header.probes)
    except (msgspec.MsgspecError, KeyError, ValueError) as error:
        raise SamplesError(f"{path}: samples were changed after the prober had written them ({error})") from error
    return ProbeRecording(probes=header.probes, samples=samples, began=header.began, suspended_s=suspended_s)


def stream(path: Path) -> Iterator[Sample]:
    """Yield the samples of a file in order of completion, without holding them in memory.

    Raises:
        SamplesError: The file was modified, or has no end marker. The samples before that point are yielded first.
        OSError: The file can't be read.
    """
    with path.open("rb") as file:
        checksum = zlib.crc32(header := file.readline())
        try:
            names = {probe.name for probe in bounded_json.decode(header, Header).probes}
            for line in file:
                if line.startswith(b"{"):
                    if bounded_json.decode(line, _EndMarker).checksum == checksum:
                        return
                    break
                checksum = zlib.crc32(line, checksum)
                if (sample := bounded_json.decode(line, Sample)).name not in names:
                    break
                yield sample
        except msgspec.MsgspecError:
            pass
    raise SamplesError(f"{path}: the samples are incomplete, or were changed after the prober had written them")


class Writer:
    """A buffered writer of a samples file.

    A partial write raises `OSError`, so that missing samples end the prober instead of going unnoticed.
    """

    def __init__(self, path: Path, probes: Sequence[Probe]) -> None:
        """Create the file. Only the user may read it, because it shows which addresses were probed, and when."""
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND | os.O_NOFOLLOW | os.O_CLOEXEC
        self._file = os.open(path, flags, private_files.FILE_MODE)
        os.fchmod(self._file, private_files.FILE_MODE)  # the file may have existed before
        self._path = path
        self._checksum = 0
        self._suspended_at_start_s = suspended_s()
        self._pending: list[Sample] = []
        self.began = clock.now()
        self._write([Header(began=self.began, wall=clock.unix_time(), probes=[probe.public for probe in probes])])

    def add(self, sample: Sample) -> None:
        self._pending.append(sample)

    def flush(self) -> None:
        pending = self._pending
        self._pending = []
        self._write(pending)

    def end(self) -> None:
        """Write the buffered samples and the end marker. Nothing may be written afterwards."""
        self.flush()
        self._write([_EndMarker(self._checksum, round(suspended_s() - self._suspended_at_start_s, 3))])

    def close(self) -> None:
        """Close the file without flushing."""
        os.close(self._file)

    def _write(self, lines: Sequence[msgspec.Struct]) -> None:
        data = msgspec.json.Encoder().encode_lines(lines)
        self._checksum = zlib.crc32(data, self._checksum)
        if os.write(self._file, data) < len(data):
            raise OSError(f"{self._path}: only part of the samples could be written; is the disk full?")


def suspended_s() -> float:
    """Return the seconds that this machine has been suspended since it booted.

    Probes are timed by the monotonic clock, which stops during a suspend. A suspend therefore leaves no gap between
    samples, and is detected by comparing that clock with the time since boot.
    """
    return since_boot_s() - time.monotonic()  # both are the machine's, whichever clock is current
