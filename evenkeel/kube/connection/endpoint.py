"""The address, TLS settings, proxy and credentials with which requests, streams and probes reach an API server."""

from __future__ import annotations

import socket
import ssl
from functools import lru_cache
from urllib.parse import urlsplit

import msgspec

from evenkeel.kube.connection import proxy
from evenkeel.kube.tls import Tls

_context = lru_cache(maxsize=16)(Tls.context)


class Endpoint(msgspec.Struct, frozen=True, kw_only=True):
    """Serializable connection settings that can be passed to a child process. They contain secrets."""

    url: str  # https://host:port, perhaps with a path
    tls: Tls = Tls()
    proxy: str = ""  # its URL; empty for a direct connection
    headers: tuple[tuple[str, str], ...] = ()  # Authorization and Impersonate-*; names may repeat

    def __repr__(self) -> str:
        return f"Endpoint({self.url!r})"

    def contains_url(self, url: str) -> bool:
        """Return whether `url` is at or below this server's URL, so that it may be sent the credentials."""
        ours = urlsplit(self.url)
        theirs = urlsplit(url)
        if ours.scheme != theirs.scheme or proxy.address(self.url) != proxy.address(url):
            return False
        return f"{theirs.path}/".startswith(f"{ours.path}/")

    def context(self) -> ssl.SSLContext | None:
        """Return the TLS context, or None for an http:// server."""
        return _context(self.tls) if self.url.startswith("https:") else None

    def dial(self, timeout_s: float | None) -> socket.socket:
        """Return a connection to the server, through the proxy if there is one, before any TLS handshake.

        Raises:
            OSError: There is none; `ProxyError` if that is the proxy's fault.
        """
        if self.proxy:
            return proxy.tunnel(self.proxy, proxy.address(self.url), self.tls, timeout_s)
        stream = socket.create_connection(proxy.address(self.url), timeout_s)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return stream

    def start_tls(self, stream: socket.socket) -> socket.socket:
        """Return a connection from `dial` after the TLS handshake, or unchanged for an http:// server.

        Raises:
            OSError: The handshake failed.
        """
        context = self.context()
        if context is None:
            return stream
        return context.wrap_socket(stream, server_hostname=self.tls.server_name or proxy.address(self.url)[0])


def is_forwarded(url: str) -> bool:
    """Return whether the API server forwards this URL or path to a pod, service or node, which may send a 401 too."""
    segments = urlsplit(url).path.partition("/api/v1/")[2].split("/")
    subresource = segments[4:5] if segments[0] == "namespaces" else segments[2:3]
    return subresource == ["proxy"]
