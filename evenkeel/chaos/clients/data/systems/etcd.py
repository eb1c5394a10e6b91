"""The adapter for etcd: each write is one key.

It uses etcd's JSON gateway (/v3/kv/…, since 3.4), so no client library is needed. The scheme `etcds` uses TLS; the
query options `ca`, `cert` and `key` name the files.
"""

from __future__ import annotations

import itertools
import json
import ssl
from base64 import b64decode, b64encode
from collections.abc import Iterator
from http.client import HTTPConnection, HTTPSConnection
from typing import Any

from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
    connect_first,
)

PORT = 2379
PAGE_SIZE = 10_000  # keys
TLS_SCHEME = "etcds"
REFUSAL_CODES = {3, 7, 8, 9, 16}
"""The gRPC codes INVALID_ARGUMENT, PERMISSION_DENIED, RESOURCE_EXHAUSTED, FAILED_PRECONDITION and UNAUTHENTICATED.

etcd checks these before it proposes a write to its members.
"""
_connections = itertools.count()  # spreads the clients over the members


class Etcd(System):
    schemes = ("etcd", TLS_SCHEME)
    advice = "run three members, and never restore one from a backup while the others keep running"
    registers = True

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        self._members = self.endpoints(PORT)
        self._prefix = f"evenkeel/{run}/"
        self._tls: ssl.SSLContext | None = None
        if unknown := self.query.keys() - {"ca", "cert", "key"}:
            raise DataError(f"unknown option {min(unknown)!r}: the URL may only have the options ca, cert and key")
        if self.scheme == TLS_SCHEME:
            self._tls = ssl.create_default_context(cafile=self.query.get("ca"))
            if "cert" in self.query:
                self._tls.load_cert_chain(self.query["cert"], self.query.get("key"))

    def connect(self) -> None:
        """Connect to the next reachable member, because the previous one may be partitioned from the others."""
        first = next(_connections) % len(self._members)
        connect_first([*self._members[first:], *self._members[:first]], self._connect)

    def _connect(self, host: str, port: int) -> None:
        if self._tls is None:
            self._http = HTTPConnection(host, port, timeout=TIMEOUT_S)
        else:
            self._http = HTTPSConnection(host, port, timeout=TIMEOUT_S, context=self._tls)
        self._http.connect()
        self._headers: dict[str, str] = {}
        if self.user:
            granted = self._request("auth/authenticate", name=self.user, password=self.password)
            self._headers["Authorization"] = granted["token"]

    def _request(self, method: str, **request: Any) -> dict[str, Any]:
        self._http.request("POST", f"/v3/{method}", json.dumps(request), self._headers)
        with self._http.getresponse() as response:
            body: dict[str, Any] = json.loads(response.read())
            if response.status == 200:
                return body
        if body.get("code") in REFUSAL_CODES:
            raise RefusedWriteError(body.get("message", ""))
        raise ConnectionError(body.get("message", f"HTTP status {response.status}"))

    def write(self, number: int) -> None:
        self._request("kv/put", key=_base64(f"{self._prefix}writes/{number:012}"), value="")

    def stored_writes(self) -> Iterator[int]:
        keys = self._keys_with_prefix(f"{self._prefix}writes/")
        for key in sorted(keys, key=lambda key: int(key["create_revision"])):
            yield from [int(b64decode(key["key"])[-12:])] * int(key["version"])

    def _keys_with_prefix(self, prefix: str) -> Iterator[dict[str, str]]:
        """Yield all keys with the prefix, as of a single revision."""
        start = prefix
        options = dict[str, str]()
        while True:
            page = self._request(
                "kv/range",
                key=_base64(start),
                range_end=_base64(_prefix_end(prefix)),
                limit=PAGE_SIZE,
                keys_only=True,
                **options,
            )
            yield from page.get("kvs", [])
            if not page.get("more"):
                return
            start = f"{b64decode(page['kvs'][-1]['key']).decode()}\0"
            options = {"revision": page["header"]["revision"]}

    def remove(self) -> None:
        self._request("kv/deleterange", key=_base64(self._prefix), range_end=_base64(_prefix_end(self._prefix)))

    def identity(self) -> str:
        return str(self._request("maintenance/status")["header"]["cluster_id"])

    def read(self, register: int) -> int | None:
        entries = self._request("kv/range", key=self._register_key(register)).get("kvs")
        return int(b64decode(entries[0]["value"])) if entries else None

    def set(self, register: int, value: int) -> None:
        self._request("kv/put", key=self._register_key(register), value=_base64(str(value)))

    def compare_and_swap(self, register: int, expected: int | None, value: int) -> bool:
        key = self._register_key(register)
        comparison = {"key": key, "target": "VALUE", "value": _base64(str(expected))}
        put = {"request_put": {"key": key, "value": _base64(str(value))}}
        return bool(self._request("kv/txn", compare=[comparison], success=[put]).get("succeeded"))

    def _register_key(self, number: int) -> str:
        return _base64(f"{self._prefix}registers/{number}")

    def close(self) -> None:
        self._http.close()


def _base64(text: str) -> str:
    return b64encode(text.encode()).decode()


def _prefix_end(prefix: str) -> str:
    return prefix[:-1] + chr(ord(prefix[-1]) + 1)
