"""Checks what the API server exposes to unauthenticated requests."""

from __future__ import annotations

import re
from typing import Any

import urllib3
from urllib3.exceptions import HTTPError

from evenkeel.kube.client import Client
from evenkeel.kube.connection.pool import Pool
from evenkeel.kube.snapshot.snapshot import Unreadable

PROBED_API_PATHS = (
    "/api/v1/namespaces",
    "/api/v1/secrets",
    "/api/v1/nodes",
    "/apis/apps/v1/deployments",
    "/metrics",
    "/healthz",
)
RESPONSE_PREFIX_BYTES = 4096  # enough of a response to tell what it contains
_DATA = re.compile(rb'"kind"\s*:\s*"(\w+List)"|^# (?:HELP|TYPE) ', re.MULTILINE)


def collect(client: Client) -> dict[str, Any]:
    """Request each of `PROBED_API_PATHS` without a token or client certificate, and return `{path: {status, shows}}`.

    `shows` is the kind of the returned list, or `metrics`. It is omitted for an error, and for a page served by
    something in front of the API server.

    Raises:
        Unreadable: There is no response, or a proxy could add its own credentials.
    """
    if client.proxied and client.host.startswith("http:"):  # a proxy can't add credentials to an HTTPS request
        raise Unreadable(
            "can't test anonymous access: the API is reached through a proxy, "
            "which may add credentials of its own; connect over HTTPS"
        )
    with Pool(client.anonymous) as pool:
        try:
            return {path: _probe(pool, path) for path in PROBED_API_PATHS}
        except HTTPError as error:
            raise Unreadable(f"the API did not respond to a request without credentials: {error}") from error


def _probe(pool: Pool, path: str) -> dict[str, Any]:
    response = pool.send("GET", path, [], urllib3.Timeout(connect=5, read=10))
    try:
        prefix = response.read(RESPONSE_PREFIX_BYTES)  # covers a whole error body, so the connection can be reused
        match = _DATA.search(prefix) if response.status == 200 else None
        exposed = {"shows": (match[1] or b"metrics").decode()} if match else {}
        return {"status": response.status, **exposed}
    finally:
        response.close()
