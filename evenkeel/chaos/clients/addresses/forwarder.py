"""The process that listens on the addresses. It reads a `Config` from each line of its input, and ends with that."""

from __future__ import annotations

import asyncio
import math
import resource
import sys
import time
from contextlib import suppress
from functools import partial
from typing import NamedTuple

import msgspec
import uvloop

from evenkeel.chaos.clients.addresses import exec_stream
from evenkeel.chaos.clients.addresses.link import MAX_CONNECTIONS, Connection, Link, report
from evenkeel.chaos.clients.addresses.messages import HEARTBEAT_S, LOOPBACK, Config, Configured, Connected
from evenkeel.kube.connection.endpoint import Endpoint

SILENT_S = 2.0  # after which another stream is opened, perhaps through another API server
RETRY_S = 1.0  # attempts overlap, because one that a balancer has sent to a dead server hangs
MAX_CONFIG_BYTES = 1 << 24


class _Stream(NamedTuple):
    url: str
    link: Link
    task: asyncio.Task[None]


class Forwarder:
    """Keeps a port open for each Service, and a working link to the relay."""

    def __init__(self) -> None:
        self._config = Config()
        self._servers: dict[str, asyncio.Server] = {}
        self._stream: _Stream | None = None

    async def run(self) -> None:
        """Follow the parent's configuration until it exits."""
        lines = asyncio.StreamReader(MAX_CONFIG_BYTES)
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
        async with asyncio.TaskGroup() as tasks:
            linking = tasks.create_task(self._keep_link())
            async for line in lines:
                await self._apply(msgspec.json.decode(line, type=Config))
            linking.cancel()

    async def _apply(self, config: Config) -> None:
        self._config = config
        for service in config.services - self._servers.keys():
            self._servers[service] = await asyncio.get_running_loop().create_server(
                partial(self._accept, service), LOOPBACK, 0, backlog=MAX_CONNECTIONS
            )
        if not config.exec_url:
            self._switch_to(None)
        ports = {service: server.sockets[0].getsockname()[1] for service, server in self._servers.items()}
        report(Configured(config.number, ports))

    def _accept(self, service: str) -> Connection:
        return Connection(lambda: self._stream.link if self._stream else None, self._config.routes.get(service))

    async def _keep_link(self) -> None:
        tried = -math.inf
        async with asyncio.TaskGroup() as attempts:
            while True:
                config = self._config
                if config.api and self._needs_stream(config.exec_url) and time.monotonic() > tried + RETRY_S:
                    tried = time.monotonic()
                    attempts.create_task(self._carry(config.api, config.exec_url))
                if self._stream is not None:
                    self._stream.link.tick()
                await asyncio.sleep(HEARTBEAT_S)

    def _needs_stream(self, url: str) -> bool:
        if not url or url != self._config.exec_url:
            return False
        stream = self._stream
        return stream is None or stream.url != url or time.monotonic() > stream.link.heard_at + SILENT_S

    async def _carry(self, api: Endpoint, url: str) -> None:
        """Open a stream and, if it is still needed once the relay responds, use it until it ends or is replaced."""
        task = asyncio.current_task()
        assert task is not None
        try:
            async with asyncio.timeout(exec_stream.CONNECT_TIMEOUT_S) as start, exec_stream.opened(api, url) as stream:
                link = Link(stream)
                link.tick()
                while link.heard_at == -math.inf:
                    await link.receive()
                start.reschedule(None)
                if self._needs_stream(url):
                    self._switch_to(_Stream(url, link, task))
                    report(Connected(url))
                    while True:
                        await link.receive()
        except OSError as error:
            if self._stream is not None and self._stream.task is task:
                self._switch_to(None)
            if self._needs_stream(url):
                report(Connected(url, str(error) or "no response"))

    def _switch_to(self, stream: _Stream | None) -> None:
        if self._stream is not None:
            self._stream.link.cut()
            self._stream.task.cancel()
        self._stream = stream


def main() -> None:
    """Run the forwarder, with a file for each connection that the relay can take."""
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    for files in (2 * MAX_CONNECTIONS, most_files):  # macOS refuses its own hard limit
        with suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (files, most_files))
    uvloop.run(Forwarder().run())


if __name__ == "__main__":
    main()
