"""The prober's own process: `python -m evenkeel.prober`.

The configuration is the first line of standard input, the line `stop` its last one. Only a prober that is told so
writes the end mark of its samples file and ends with exit code 0. It also ends, with exit code 3 and the reason on
standard error, when standard input does (so it never outlives whoever started it), on SIGTERM or SIGINT, and after its
longest duration. When the first probe is scheduled it prints one line, `probing` and when its samples file began.
Exit code 4: a configuration it can't use. Each line between the first and the last is a new `Config.api`.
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

from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.prober import api
from evenkeel.prober.config import STOP, Config
from evenkeel.prober.sample import Writer
from evenkeel.prober.schedule import Knocker, prepare

FLUSH_S = 0.1
OPEN_FILES = 10_240  # OPEN_MAX of macOS
LEAD_S = 0.05  # the first probe is due this long after the start
ENDED_EARLY, BAD_CONFIG = 3, 4


async def probe(config: Config) -> str:
    """Probe until the end; every sample is in the file when this returns. Returns why it ended, empty when it was told
    to."""
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[str] = loop.create_future()

    def end(why: str) -> None:
        if not ended.done():
            ended.set_result(why)

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, end, f"ended by {number.name}")
    os.set_blocking(0, False)
    loop.call_later(config.max_duration_s, end, f"its maximum duration of {config.max_duration_s:g} s was over")

    with contextlib.closing(Writer(Path(config.samples), config.targets)) as writer:
        knockers = [Knocker(number, target, writer.add) for number, target in enumerate(config.targets)]
        for knocker in knockers:
            knocker.use(config.api)
        loop.add_reader(0, _listen, bytearray(), knockers, end)
        gc.collect()
        gc.freeze()
        first = time.monotonic() + LEAD_S
        knocking = [
            # Spread over the interval, so that targets don't all knock in the same instant.
            asyncio.create_task(knocker.knock(first + target.interval_s * number / len(knockers)))
            for number, (knocker, target) in enumerate(zip(knockers, config.targets, strict=True))
        ]
        sys.stdout.write(f"probing {writer.began}\n")
        sys.stdout.flush()
        while not ended.done():
            await asyncio.wait([ended], timeout=FLUSH_S)
            writer.flush()
        for task in knocking:
            task.cancel()
        await asyncio.gather(*(knocker.stop() for knocker in knockers))
        writer.flush()
        if not ended.result():
            writer.end()
    return ended.result()


def _listen(pending: bytearray, knockers: list[Knocker], end: Callable[[str], None]) -> None:
    """Act on the complete lines of standard input; `pending` keeps the rest."""
    with contextlib.suppress(BlockingIOError):  # the loop may call without anything to read
        data = os.read(0, 1 << 16)
        *lines, pending[:] = (pending + data).split(b"\n")
        for line in lines:
            if line == STOP.strip():
                end("")
                return
            endpoint = msgspec.json.decode(line, type=Endpoint)
            for knocker in knockers:
                knocker.use(endpoint)
        if not data:
            end("the process that had started it was gone")


def _go_first() -> None:
    """Its clock judges the cluster, so it goes before everything else where it may; it uses a few percent of a core."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, -10)
        if hasattr(os, "sched_setscheduler"):  # not on macOS
            os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))


def _raise_file_limit() -> None:
    """Each unanswered probe holds a socket. At macOS's default of 256, one hanging target would fail all others."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES if hard == resource.RLIM_INFINITY else min(OPEN_FILES, hard)
    if 0 <= soft < wanted:
        with contextlib.suppress(OSError, ValueError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def main() -> int:
    """Entry point; see the module's text."""
    try:
        config = msgspec.json.decode(sys.stdin.buffer.readline(), type=Config)
        for target in config.targets:
            prepare(api.with_endpoint(target, config.api))
    except (msgspec.MsgspecError, ValueError) as error:
        sys.stderr.write(f"prober: invalid configuration: {error}\n")
        return BAD_CONFIG
    _go_first()
    _raise_file_limit()
    why = uvloop.run(probe(config))
    if why:
        sys.stderr.write(f"{why}\n")
        return ENDED_EARLY
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
