"""The entry point of the prober process: `python -m evenkeel.chaos.clients.prober`.

The first line of standard input is the `Config`, each further line is a new `Config.api`, and the last line is `stop`.
When the first probe is scheduled, the process prints `probing` and the start time of its samples file.

Exit codes:
    0: It received `stop`. Only then does it write the end marker of the samples file.
    3: It ended early, because standard input was closed (so it never outlives its parent), on SIGTERM or SIGINT, or
        after its maximum duration. The reason is on standard error.
    4: The configuration is invalid.
"""

from __future__ import annotations

import asyncio
import contextlib
import gc
import os
import resource
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

import msgspec
import uvloop

from evenkeel.chaos.clients.prober import api
from evenkeel.chaos.clients.prober.config import STOP_COMMAND, Config
from evenkeel.chaos.clients.prober.schedule import ProbeScheduler, prepare
from evenkeel.chaos.history.sample import Writer
from evenkeel.kube.connection.endpoint import Endpoint

FLUSH_INTERVAL_S = 0.1
OPEN_FILES_LIMIT = 10_240  # OPEN_MAX of macOS
START_DELAY_S = 0.05  # the first probe is due this long after the start
EXIT_ENDED_EARLY = 3
EXIT_BAD_CONFIG = 4


async def probe(config: Config) -> str:
    """Send the probes until stopped. Return the reason for ending early, or an empty string after a regular `stop`."""
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[str] = loop.create_future()

    def end(reason: str) -> None:
        if not ended.done():
            ended.set_result(reason)

    for stop_signal in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(stop_signal, end, f"ended by {stop_signal.name}")
    os.set_blocking(0, False)
    loop.call_later(config.max_duration_s, end, f"its maximum duration of {config.max_duration_s:g} s was over")

    with contextlib.closing(Writer(Path(config.samples), config.probes)) as writer:
        schedulers = [ProbeScheduler(probe, writer.add) for probe in config.probes]
        for scheduler in schedulers:
            scheduler.set_endpoint(config.api)
        loop.add_reader(0, _read_commands, bytearray(), schedulers, end)
        # Exempt all existing objects from garbage collection, so that later collections delay the probes less.
        gc.collect()
        gc.freeze()
        first_due = time.monotonic() + START_DELAY_S
        tasks = [
            # Spread the probes over the interval, so that they are not all sent at the same instant.
            asyncio.create_task(scheduler.run(first_due + probe.interval_s * number / len(schedulers)))
            for number, (scheduler, probe) in enumerate(zip(schedulers, config.probes, strict=True))
        ]
        sys.stdout.write(f"probing {writer.began}\n")
        sys.stdout.flush()
        while not ended.done():
            await asyncio.wait([ended], timeout=FLUSH_INTERVAL_S)
            writer.flush()
        for task in tasks:
            task.cancel()
        await asyncio.gather(*(scheduler.stop() for scheduler in schedulers))
        writer.flush()
        if not ended.result():
            writer.end()
    return ended.result()


def _read_commands(pending: bytearray, schedulers: list[ProbeScheduler], end: Callable[[str], None]) -> None:
    """Handle the complete lines of standard input. `pending` keeps an incomplete last line."""
    with contextlib.suppress(BlockingIOError):  # the loop may call without anything to read
        data = os.read(0, 1 << 16)
        *lines, pending[:] = (pending + data).split(b"\n")
        for line in lines:
            if line == STOP_COMMAND.strip():
                end("")
                return
            endpoint = msgspec.json.decode(line, type=Endpoint)
            for scheduler in schedulers:
                scheduler.set_endpoint(endpoint)
        if not data:
            end("its parent process exited")


def _raise_priority() -> None:
    """Raise this process's scheduling priority if permitted, so that other work does not distort its timing."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, -10)
        if hasattr(os, "sched_setscheduler"):  # not on macOS
            os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))


def _raise_file_limit() -> None:
    """Each pending request holds a socket. At macOS's default limit of 256, one hanging probe would fail all others."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    limit = OPEN_FILES_LIMIT if hard == resource.RLIM_INFINITY else min(OPEN_FILES_LIMIT, hard)
    if 0 <= soft < limit:
        with contextlib.suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))


def main() -> int:
    try:
        config = msgspec.json.decode(sys.stdin.buffer.readline(), type=Config)
        for request in config.probes:
            prepare(api.with_endpoint(request, config.api))
    except (msgspec.MsgspecError, ValueError) as error:
        sys.stderr.write(f"prober: invalid configuration: {error}\n")
        return EXIT_BAD_CONFIG
    _raise_priority()
    _raise_file_limit()
    reason = uvloop.run(probe(config))
    if reason:
        sys.stderr.write(f"{reason}\n")
        return EXIT_ENDED_EARLY
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
