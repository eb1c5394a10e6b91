"""A small HTTP server on 127.0.0.1 whose behaviour a test controls."""

from __future__ import annotations

import asyncio
import threading
from types import TracebackType


class LocalServer:
    """An HTTP server whose response depends on `mode`.

    The modes `good`, `chunked`, `cached` (with an Age header) and `garbage` (with another body) return 200, and `bad`
    returns 503. `hang` never responds, `not-http` sends an SSH banner, and `close` closes the connection.
    """

    def __init__(self) -> None:
        self.mode = "good"
        self.connections = 0
        self.heads: list[bytes] = []  # in lower case
        self.bodies: list[bytes] = []
        self.port = 0
        self._ready = threading.Event()
        self._loop = asyncio.new_event_loop()
        self._end = asyncio.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}/"

    def __enter__(self) -> LocalServer:
        self._thread.start()
        assert self._ready.wait(5)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._loop.call_soon_threadsafe(self._end.set)
        self._thread.join(5)

    def _run(self) -> None:
        async def serve() -> None:
            server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
            self.port = server.sockets[0].getsockname()[1]
            self._ready.set()
            await self._end.wait()
            server.close()

        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:  # cancels the remaining handlers
            runner.run(serve())

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).lower()
                self.heads.append(head)
                if b"content-length:" in head:
                    length = int(head.split(b"content-length:")[1].split(b"\r\n")[0])
                    self.bodies.append(await reader.readexactly(length))
                match self.mode:
                    case "good":
                        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
                    case "cached":
                        writer.write(b"HTTP/1.1 200 OK\r\nAge: 30\r\nContent-Length: 2\r\n\r\nok")
                    case "garbage":
                        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\noops")
                    case "chunked":
                        writer.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n")
                    case "bad":
                        writer.write(b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n")
                    case "not-http":
                        writer.write(b"SSH-2.0-OpenSSH_9.2\r\n\r\n")
                    case "close":
                        return
                    case _:
                        await asyncio.sleep(30)
                if b"connection: close" in head:
                    return
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            writer.close()
