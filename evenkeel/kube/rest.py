"""A client for the Kubernetes API with explicit paths, short timeouts and typed responses.

Every API request that changes a cluster goes through this module, as does all high-frequency polling.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, urlencode

import msgspec
from urllib3.exceptions import HTTPError, ProtocolError, SSLError

from evenkeel.base.inputs.limits import LimitError
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.access import ClusterAccess, ClusterError
from evenkeel.kube.client import Client, Response, connect
from evenkeel.kube.field_managers import EVENKEEL
from evenkeel.kube.objects.base import ObjectList

TIMEOUT_S = 5.0
CONFLICT_TIMEOUT_S = 10.0  # for an object that others keep changing
POLL_TIMEOUT_S = 1.0  # for callers that poll several times per second
FAILOVER_DELAY_S = 0.2  # until a load balancer switches to another API server
WATCH_CACHE_QUERY = {"resourceVersion": "0"}  # served from the watch cache, which is cheap and does not need etcd


class RestError(ClusterError):
    """An API request failed. `status` is the HTTP status, or 0 if there was no response."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status


class ConnectionClosedError(RestError):
    """The connection closed before a response arrived, so the server may or may not have processed the request."""


class Rest:
    """A typed client for the API of one cluster. Without `keep_alive`, each request has a new connection."""

    def __init__(self, client: Client, *, keep_alive: bool = True) -> None:
        self.client = client
        self._keep_alive = keep_alive

    @classmethod
    def for_cluster(cls, cluster: ClusterAccess) -> Rest:
        """Return a client that uses the cluster's kubeconfig and context.

        Raises:
            ClusterError: The kubeconfig can't be used.
        """
        return cls(connect(cluster))

    @property
    def host(self) -> str:
        """The URL of the API server."""
        return self.client.host

    def request(
        self,
        method: str,
        path: str,
        query: Mapping[str, str | int] | None = None,
        body: Any = None,
        *,
        content_type: str = "application/json",
        is_read: bool = False,
        timeout_s: float = TIMEOUT_S,
    ) -> bytes:
        """Send a request and return the response body.

        A GET, or another request that `is_read`, is retried for `timeout_s` while its connection closes, or while the
        server is too busy.

        Raises:
            RestError: The status is not 2xx, or no response arrived within `timeout_s` seconds.
        """
        url = path + (f"?{urlencode(query)}" if query else "")
        headers = {"Accept": "application/json"} | ({} if body is None else {"Content-Type": content_type})
        headers["User-Agent"] = EVENKEEL  # the API server records it as the field manager
        if not self._keep_alive:
            headers["Connection"] = "close"
        is_read = is_read or method == "GET"
        data = None if body is None else msgspec.json.encode(body)
        deadline = clock.now() + timeout_s
        while True:
            try:
                response = self.client.request(method, url, headers, (timeout_s, timeout_s), data)
                # An API server sends 429 while it fills the cache of a resource, as at the first use of a new CRD.
                is_busy = is_read and response.status == HTTPStatus.TOO_MANY_REQUESTS
                if not is_busy or clock.now() + FAILOVER_DELAY_S > deadline:
                    break
                clock.sleep(FAILOVER_DELAY_S)
            except (ProtocolError, SSLError) as error:
                # Until it has a healthy API server again, a load balancer closes established and new connections.
                if not is_read or clock.now() + FAILOVER_DELAY_S > deadline:
                    raise ConnectionClosedError(f"{method} {path}: no response: {error}") from error
                clock.sleep(FAILOVER_DELAY_S)
            except HTTPError as error:
                raise RestError(f"{method} {path}: no response: {error}") from error
            except LimitError as error:
                raise RestError(f"{method} {path}: {error}") from error
        if not 200 <= response.status < 300:
            raise _status_error(method, path, response)
        return response.body

    def get[T](
        self, path: str, kind: type[T], query: Mapping[str, str | int] | None = None, *, timeout_s: float = TIMEOUT_S
    ) -> T:
        """Send a GET request and decode the response as `kind`.

        Raises:
            RestError: The request failed, or the response does not match `kind`.
        """
        data = self.request("GET", path, query, timeout_s=timeout_s)
        try:
            return msgspec.json.decode(data, type=kind)
        except msgspec.MsgspecError as error:
            raise RestError(f"GET {path}: can't decode the response: {error}") from error

    def items[T](
        self, path: str, kind: type[T], query: Mapping[str, str | int] | None = None, *, timeout_s: float = TIMEOUT_S
    ) -> list[T]:
        """Return the objects of a LIST request, without pagination.

        Raises:
            RestError: The request failed.
        """
        object_list: ObjectList[T] = self.get(path, ObjectList[kind], query, timeout_s=timeout_s)  # type: ignore[valid-type]
        return object_list.items

    def readable_items[T](self, path: str, kind: type[T]) -> list[T]:
        """Return the objects of a LIST request, or none if it is forbidden or not served. Raises `RestError`."""
        try:
            return self.items(path, kind)
        except RestError as error:
            if error.status not in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):
                raise
            return []

    def find[T](self, path: str, kind: type[T], *, timeout_s: float = TIMEOUT_S) -> T | None:
        """Return the object at `path`, or None if it does not exist.

        Raises:
            RestError: The request failed.
        """
        try:
            return self.get(path, kind, timeout_s=timeout_s)
        except RestError as error:
            if error.status != 404:
                raise
            return None

    def watch[T](
        self, path: str, kind: type[T], query: Mapping[str, str | int], *, timeout_s: float = TIMEOUT_S
    ) -> Iterator[T]:
        """Yield watch events until the API server ends the watch, as set by `timeoutSeconds` in `query`.

        Raises:
            RestError: The request failed, no event arrived for `timeout_s` seconds, or an event does not match `kind`.
        """
        try:
            url = f"{path}?{urlencode(query)}"
            accept = {"Accept": "application/json"}
            response = self.client.send("GET", url, accept, (timeout_s, timeout_s))
            try:
                if not 200 <= response.status < 300:
                    raise _status_error("GET", path, Response(response.status, response.read()))
                incomplete_line = b""
                for chunk in response.stream():
                    *lines, incomplete_line = (incomplete_line + chunk).split(b"\n")
                    yield from (msgspec.json.decode(line, type=kind) for line in lines if line)
            finally:
                response.close()  # a connection with unread data can't be reused
        except HTTPError as error:
            raise RestError(f"GET {path}: no response: {error}") from error
        except msgspec.MsgspecError as error:
            raise RestError(f"GET {path}: can't decode a watch event: {error}") from error

    def post(self, path: str, body: Any, *, timeout_s: float = TIMEOUT_S) -> bytes:
        """Send `body` as JSON in a POST request and return the response body.

        Raises:
            RestError: The request failed.
        """
        return self.request("POST", path, body=body, timeout_s=timeout_s)

    def merge(self, path: str, body: Any, *, timeout_s: float = TIMEOUT_S) -> bytes:
        """Apply `body` as a JSON merge patch and return the response body.

        Raises:
            RestError: The request failed.
        """
        return self.request("PATCH", path, body=body, content_type="application/merge-patch+json", timeout_s=timeout_s)

    def delete(
        self,
        path: str,
        query: Mapping[str, str | int] | None = None,
        body: Any = None,
        *,
        missing_ok: bool = True,
        timeout_s: float = TIMEOUT_S,
    ) -> None:
        """Delete the object or collection at `path`.

        Raises:
            RestError: The request failed. A 404 is an error only if `missing_ok` is false.
        """
        try:
            self.request("DELETE", path, query, body, timeout_s=timeout_s)
        except RestError as error:
            if error.status != 404 or not missing_ok:
                raise

    def delete_by_uid(self, path: str, uid: str, *, grace_s: int | None = None, missing_ok: bool = True) -> None:
        """Delete the object at `path` only if it has this UID, so that a replacement with the same name is safe.

        `grace_s` replaces its own grace period. The request is retried once if the connection closes.

        Raises:
            RestError: The request failed.
        """
        options: dict[str, Any] = {"preconditions": {"uid": uid}}
        if grace_s is not None:
            options["gracePeriodSeconds"] = grace_s
        try:
            self.delete(path, body=options, missing_ok=missing_ok)
        except ConnectionClosedError:
            clock.sleep(FAILOVER_DELAY_S)
            try:
                self.delete(path, body=options)
            except RestError as error:
                if error.status != 409:  # 409: the first request succeeded, and a replacement has the name
                    raise


def retry_on_conflict(change: Callable[[], None]) -> None:
    """Call `change`, which reads an object and then writes that version, again while other writes come in between."""
    for _ in attempts(CONFLICT_TIMEOUT_S, every_s=0.1):
        try:
            return change()
        except RestError as error:
            if error.status != HTTPStatus.CONFLICT:
                raise
    return change()


def resource_path(kind: str, namespace: str, *names: str) -> str:
    """Return the API path of a namespaced collection, object or subresource.

    `kind` is a plural such as "pods" or "apps/v1/deployments". `names` are the object's name and its subresource.
    """
    group, _, plural = kind.rpartition("/")
    parts = (
        f"/apis/{group}" if group else "/api/v1",
        "namespaces",
        quote_name(namespace),
        plural,
        *map(quote_name, names),
    )
    return "/".join(parts)


def quote_name(part: str) -> str:
    """Return a name escaped for use as one segment of a URL path."""
    return quote(part, safe="")


def _status_error(method: str, path: str, response: Response) -> RestError:
    message = response.message or response.body[:200].decode(errors="replace").strip()
    return RestError(f"{method} {path}: {response.status} {message}", response.status)
