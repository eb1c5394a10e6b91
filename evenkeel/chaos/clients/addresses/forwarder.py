"""The forwarder process, which listens on one loopback port for each Service and passes connections to the relay.

Each line of its standard input is a new `Config`. The process exits when its standard input is closed.
"""

from __future__ import annotations

import asyncio
import math
import resource
import sys
from contextlib import suppress
from functools import partial
from typing import NamedTuple

import msgspec
import uvloop

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.addresses import exec_stream
from evenkeel.chaos.clients.addresses.link import MAX_CONNECTIONS, Connection, Link, report
from evenkeel.chaos.clients.addresses.messages import HEARTBEAT_S, LOOPBACK, Config, Configured, Connected
from evenkeel.kube.connection.endpoint import Endpoint

# If the relay is silent for this long, a new stream is opened, which may go through another API server.
SILENT_S = 2.0
# The interval between attempts to open a stream. An attempt does not wait for the previous one, which hangs if a load
# balancer has sent it to a dead API server.
RETRY_S = 1.0
MAX_CONFIG_BYTES = 1 << 24


class _Stream(NamedTuple):
    url: str
    link: Link
    task: asyncio.Task[None]


class Forwarder:
    def __init__(self) -> None:
        self._config = Config()
        self._servers: dict[str, asyncio.Server] = {}
        self._stream: _Stream | None = None

    async def run(self) -> None:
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
                if config.api and self._needs_stream(config.exec_url) and clock.now() > tried + RETRY_S:
                    tried = clock.now()
                    attempts.create_task(self._carry(config.api, config.exec_url))
                if self._stream is not None:
                    self._stream.link.tick()
                await asyncio.sleep(HEARTBEAT_S)

    def _needs_stream(self, url: str) -> bool:
        if not url or url != self._config.exec_url:
            return False
        stream = self._stream
        return stream is None or stream.url != url or clock.now() > stream.link.heard_at + SILENT_S

    async def _carry(self, api: Endpoint, url: str) -> None:
        """Open a stream to the relay, and receive its frames until the stream ends or is replaced.

        Attempts overlap, so the new stream is discarded if another attempt has succeeded by the time the relay
        responds.
        """
        task = asyncio.current_task()
        assert task is not None
        try:
            async with asyncio.timeout(exec_stream.CONNECT_TIMEOUT_S) as start, exec_stream.opened(api, url) as stream:
                link = Link(stream)
                link.tick()
                # Wait for the answer to the first ping, which `tick` has sent. After that, the timeout no longer
                # applies.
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
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    for files in (2 * MAX_CONNECTIONS, most_files):  # macOS refuses its own hard limit
        with suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE, (files, most_files))
    uvloop.run(Forwarder().run())


if __name__ == "__main__":
    main()
