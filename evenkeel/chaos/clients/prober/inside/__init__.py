"""The interface to the in-cluster prober, a small static binary that runs in any image.

prober.c is its source and documents its arguments and log format. `build` compiles it.
"""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import urlsplit

import msgspec
lazy import h11

from evenkeel.artifacts.tools import ArtifactError, Progress
from evenkeel.chaos.clients.prober.inside import build
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content, ProbeOutcome, Sample
lazy from evenkeel.artifacts import cache, pypi
lazy from evenkeel.chaos.clients.prober import grpc, http
lazy from evenkeel.chaos.clients.prober.transport import parse_address

INTERVAL_S = 0.1  # between log lines, and the minimum between probes; as in prober.c
MAX_EXPECTED_BYTES = 255
MAX_REQUEST_BYTES = 1 << 16
MAX_PROBES = 64  # for one prober process
RESOLV_CONF = "/etc/resolv.conf"
REQUESTS_FILE = "/evenkeel-requests/requests"
FORMAT = "evenkeel-inside/1"


def architectures() -> list[str]:
    return sorted(build.COMPILER_TARGETS)


def binary(architecture: str, progress: Progress = lambda message: None) -> Path:
    """Return the shipped binary, or else compile it into the cache, once for all concurrent callers.

    Raises `ArtifactError` if the build fails.
    """
    shipped = build.binary_path(architecture)
    if build.is_up_to_date(shipped):
        return shipped
    builds = cache.cache_root() / f"prober-{architecture}"
    home = builds / cache.key([build.build_id()])
    try:
        cache.ensure_entry_with_lock(home, builds, progress, lambda staging: _compile(architecture, staging, progress))
    except (ArtifactError, build.BuildError, OSError) as error:
        raise ArtifactError(
            f"the in-cluster prober for {architecture} could not be built: {error}. "
            "Evenkeel's released wheel and its image include the prober"
        ) from error
    return build.binary_path(architecture, home)


def _compile(architecture: str, directory: Path, progress: Progress) -> None:
    """Compile the binary into `directory`. A missing compiler is downloaded, and deleted afterwards."""
    compiling = f"compiling the in-cluster prober for {architecture}, once (about a minute)"
    if build.compiler_is_installed():
        progress(compiling)
        build.compile_binary(architecture, directory)
        return
    progress(f"downloading the compiler for the in-cluster prober (ziglang {build.ZIG_VERSION}, from PyPI)")
    with tempfile.TemporaryDirectory(dir=directory) as packages:  # 400 MB: too large for a /tmp in memory
        if problem := pypi.install(build.COMPILER_LOCK, Path(packages)):
            raise build.BuildError(
                f"the compiler could not be downloaded ({problem}); "
                f"install ziglang=={build.ZIG_VERSION} in Evenkeel's Python environment"
            )
        progress(compiling)
        build.compile_binary(architecture, directory, Path(packages))


def arguments(
    key: str, lasts_s: float, probes: Sequence[Probe], resolver: str = RESOLV_CONF, requests: str = REQUESTS_FILE
) -> list[str]:
    """Return the program's arguments, which hold no part of a request. `key` identifies its log.

    URLs begin with http, grpc, tcp or dns. `requests` is the path of a file with the `request_entry` of each probe.
    """
    argv = [key, str(round(lasts_s)), resolver, requests]
    for probe in probes:
        url = urlsplit(probe.url)
        # A DNS probe has the expected address in place of a port.
        argv += [url.scheme, url.hostname or "", probe.expect if url.scheme == "dns" else str(url.port)]
    return argv


def request_entry(probe: Probe) -> bytes:
    """Return the probe's part of the requests file, which may be secret. Raises `ValueError` if it is unsupported."""
    request = b"" if probe.url.startswith("dns:") else _encode_request(probe)
    expected = probe.expect.encode()
    if len(expected) > MAX_EXPECTED_BYTES:
        raise ValueError(
            f"the in-cluster prober supports an expected text of at most {MAX_EXPECTED_BYTES} bytes; shorten it"
        )
    if len(request) > MAX_REQUEST_BYTES:
        raise ValueError(
            f"the in-cluster prober supports requests of at most {MAX_REQUEST_BYTES} bytes; "
            "shorten the probe's headers or body"
        )
    interval = round(probe.interval_s * 1e6)
    timeout = round(probe.timeout_s * 1e6)
    is_http = probe.protocol == "http"
    reuse = is_http and probe.reuse
    cookie_offset = _cookie_offset(request) if is_http and probe.cookies else 0
    fields = (interval, timeout, *probe.good_status, len(request), len(expected), reuse, cookie_offset)
    return b"%d %d %d %d %d %d %d %d\n" % fields + request + expected


def _cookie_offset(request: bytes) -> int:
    """Return where the session's Cookie header belongs in an HTTP request, or 0 if the user has given it one."""
    head, _, _ = request.partition(b"\r\n\r\n")
    return 0 if b"\r\ncookie:" in head.lower() else len(head) + len(b"\r\n")


def _encode_request(probe: Probe) -> bytes:
    address = parse_address(probe.url)
    if address.protocol == "grpc":
        return grpc.start_health_check(probe, address).data_to_send()
    if address.protocol == "http":
        return http.encode(h11.Connection(h11.CLIENT), probe, address, probe.body.encode())
    return probe.body.encode()


class LogError(Exception):
    """The log was written by another prober, or the prober did not start."""


class LogLine(msgspec.Struct, frozen=True):
    """One line of the prober's log. Times are seconds since the prober started."""

    number: int
    written_at: float
    samples: list[Sample]
    checksums: list[str]  # of the body of each sample, which no file keeps


def parse_log(text: str, key: str, requests: Sequence[Probe]) -> list[LogLine]:
    """Parse a prober's log or its tail. Garbled lines are skipped, so their requests count as not sent.

    Raises `LogError`.
    """
    lines = []
    complete_text, _, _ = text.rpartition("\n")
    for line in complete_text.splitlines():
        first_field, _, rest = line.partition(" ")
        if first_field == FORMAT:
            if rest != key:
                raise LogError(
                    "the results in the probe pod's log can't be used: "
                    "they don't carry the key that this run gave its prober"
                )
        elif first_field.isdigit():
            written, *probes = rest.split(" ")
            try:
                fields = [probe.partition(":") for probe in probes]
                samples = [_parse_sample(sample, requests) for sample, _, _ in fields]
                lines.append(LogLine(int(first_field), int(written) / 1e6, samples, [each for _, _, each in fields]))
            except ValueError, IndexError:
                continue
        elif not lines and line:
            raise LogError(f"the in-cluster prober did not start: {line[:200]}")
    return lines


def _parse_sample(probe: str, probes: Sequence[Probe]) -> Sample:
    index, seq, outcome, status, due, sent, ended, content, *drop = map(int, probe.split(","))
    times = due / 1e6, sent / 1e6, ended / 1e6
    name = probes[index].name
    return Sample.of(name, seq, *times, ProbeOutcome(outcome), status, Content(content), follows_drop=bool(drop))
