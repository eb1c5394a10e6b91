"""What the API says to someone who says nothing of himself."""

from __future__ import annotations

import re
from typing import Any

import urllib3
from urllib3.exceptions import HTTPError

from evenkeel.kube.client import Client
from evenkeel.kube.connection.pool import Pool
from evenkeel.snapshot.snapshot import Unreadable

PATHS = ("/api/v1/namespaces", "/api/v1/secrets", "/api/v1/nodes", "/apis/apps/v1/deployments", "/metrics", "/healthz")
BEGINNING = 4096  # bytes of an answer that show what it is
_DATA = re.compile(rb'"kind"\s*:\s*"(\w+List)"|^# (?:HELP|TYPE) ', re.MULTILINE)


def ask(client: Client) -> dict[str, Any]:
    """`{path: {status, shows}}` without any credentials: no client certificate, no token. `shows` is the kind of a
    list, or `metrics`; it is left out for a refusal, an error, or the page of something that stands before the API.
    """
    if client.proxied and client.host.startswith("http:"):  # a proxy can add nothing to TLS
        raise Unreadable("the API is reached through a proxy, which may add credentials of its own")
    with Pool(client.anonymous) as pool:
        try:
            return {path: _asked(pool, path) for path in PATHS}
        except HTTPError as error:
            raise Unreadable(f"the API did not answer without credentials: {error}") from error


def _asked(pool: Pool, path: str) -> dict[str, Any]:
    response = pool.send("GET", path, [], urllib3.Timeout(connect=5, read=10))
    try:
        beginning = response.read(BEGINNING)  # all of a refusal, so that its connection can be used again
        found = _DATA.search(beginning) if response.status == 200 else None
        shown = {"shows": (found[1] or b"metrics").decode()} if found else {}
        return {"status": response.status, **shown}
    finally:
        response.close()
