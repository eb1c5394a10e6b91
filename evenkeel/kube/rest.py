"""The API as plain requests: exact paths, short timeouts; answers decoded into what was asked for.

Everything that changes a cluster by its API goes through here, and so does what watches it from 100 ms to 100 ms.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

import msgspec
from urllib3.exceptions import HTTPError, ProtocolError, SSLError

from evenkeel.inputs.limits import LimitError
from evenkeel.kube.access import Access, ClusterError
from evenkeel.kube.client import Answer, Client, connect
from evenkeel.kube.objects.base import Items

T = TypeVar("T")
TIMEOUT_S = 5.0
# Of who looks several times a second: how long an answer is worth waiting for, and one from the API server's memory,
# which needs no etcd and costs little.
ANSWER_S = 1.0
BALANCED_S = 0.2  # until a balancer sends to another server
FROM_CACHE = {"resourceVersion": "0"}


class RestError(ClusterError):
    """The API said no, or nothing. `status` is the HTTP status, 0 when there was no answer."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status


class ClosedError(RestError):
    """The connection was closed before an answer came. The server may have done what it was asked for, or not."""


class Rest:
    """One cluster's API."""

    def __init__(self, client: Client) -> None:
        self.client = client

    @classmethod
    def of(cls, cluster: Access) -> Rest:
        """With the cluster's own credentials. Raises ClusterError when its kubeconfig can't be used."""
        return cls(connect(cluster))

    @property
    def host(self) -> str:
        return self.client.host

    def request(
        self,
        method: str,
        path: str,
        query: Mapping[str, str | int] | None = None,
        body: Any = None,
        *,
        content_type: str = "application/json",
        timeout_s: float = TIMEOUT_S,
    ) -> bytes:
        """The answer's body. Raises `RestError` for any status but 2xx, and when there is no answer in time."""
        url = path + (f"?{urlencode(query)}" if query else "")
        headers = {"Accept": "application/json"} | ({} if body is None else {"Content-Type": content_type})
        data = None if body is None else msgspec.json.encode(body)
        for last in (False, True) if method == "GET" else (True,):
            try:
                answer = self.client.ask(method, url, headers, (timeout_s, timeout_s), data)
                break
            except (ProtocolError, SSLError) as error:
                if last:
                    raise ClosedError(f"{method} {path}: no answer: {error}") from error
                # A balancer closes the connections of a server that fails, kept ones and those that just begin.
                if isinstance(error, SSLError):
                    time.sleep(BALANCED_S)
            except HTTPError as error:
                raise RestError(f"{method} {path}: no answer: {error}") from error
            except LimitError as error:
                raise RestError(f"{method} {path}: {error}") from error
        if not 200 <= answer.status < 300:
            raise _refused(method, path, answer)
        return answer.body

    def get(
        self, path: str, kind: type[T], query: Mapping[str, str | int] | None = None, *, timeout_s: float = TIMEOUT_S
    ) -> T:
        """GET and decode. Raises `RestError`, also for an answer of another shape."""
        data = self.request("GET", path, query, timeout_s=timeout_s)
        try:
            return msgspec.json.decode(data, type=kind)
        except msgspec.MsgspecError as error:
            raise RestError(f"GET {path}: answer not understood: {error}") from error

    def items(
        self, path: str, kind: type[T], query: Mapping[str, str | int] | None = None, *, timeout_s: float = TIMEOUT_S
    ) -> list[T]:
        """The objects of a LIST. Raises `RestError`."""
        listed: Items[T] = self.get(path, Items[kind], query, timeout_s=timeout_s)  # type: ignore[valid-type]
        return listed.items

    def find(self, path: str, kind: type[T], *, timeout_s: float = TIMEOUT_S) -> T | None:
        """One object; None when it is not there. Raises `RestError`."""
        try:
            return self.get(path, kind, timeout_s=timeout_s)
        except RestError as error:
            if error.status != 404:
                raise
            return None

    def watch(
        self, path: str, kind: type[T], query: Mapping[str, str | int], *, timeout_s: float = TIMEOUT_S
    ) -> Iterator[T]:
        """The events of a watch as they come, until the API server ends it: `timeoutSeconds` in `query` says when.

        Raises `RestError`, also when none comes for `timeout_s`, and for one of another shape.
        """
        try:
            url, accept = f"{path}?{urlencode(query)}", {"Accept": "application/json"}
            response = self.client.send("GET", url, accept, (timeout_s, timeout_s))
            try:
                if not 200 <= response.status < 300:
                    raise _refused("GET", path, Answer(response.status, response.read()))
                rest = b""
                for chunk in response.stream():
                    *lines, rest = (rest + chunk).split(b"\n")
                    yield from (msgspec.json.decode(line, type=kind) for line in lines if line)
            finally:
                response.close()  # what is left unread can't be followed by another answer
        except HTTPError as error:
            raise RestError(f"GET {path}: no answer: {error}") from error
        except msgspec.MsgspecError as error:
            raise RestError(f"GET {path}: event not understood: {error}") from error

    def post(self, path: str, body: Any, *, timeout_s: float = TIMEOUT_S) -> bytes:
        return self.request("POST", path, body=body, timeout_s=timeout_s)

    def merge(self, path: str, body: Any, *, timeout_s: float = TIMEOUT_S) -> bytes:
        """PATCH with a JSON merge patch."""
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
        """DELETE; what isn't there any more is no error unless asked for."""
        try:
            self.request("DELETE", path, query, body, timeout_s=timeout_s)
        except RestError as error:
            if error.status != 404 or not missing_ok:
                raise

    def delete_this(self, path: str, uid: str, *, at_once: bool = False, missing_ok: bool = True) -> None:
        """DELETE the object with this UID, and never another one of its name; `at_once` without grace. Asked again when
        the connection was closed. Raises `RestError`."""
        options: dict[str, Any] = {"preconditions": {"uid": uid}}
        if at_once:
            options["gracePeriodSeconds"] = 0
        try:
            self.delete(path, body=options, missing_ok=missing_ok)
        except ClosedError:
            time.sleep(BALANCED_S)
            try:
                self.delete(path, body=options)
            except RestError as error:
                if error.status != 409:  # the first request was heard, and a successor has its name
                    raise


def resource(kind: str, namespace: str, *names: str) -> str:
    """The path of a namespace's objects of a kind ("pods", "apps/v1/deployments"), of one, or of a part of one."""
    group, _, plural = kind.rpartition("/")
    parts = (f"/apis/{group}" if group else "/api/v1", "namespaces", name(namespace), plural, *map(name, names))
    return "/".join(parts)


def name(part: str) -> str:
    """A name as a part of a path."""
    return quote(part, safe="")


def _refused(method: str, path: str, answer: Answer) -> RestError:
    said = answer.message or answer.body[:200].decode(errors="replace").strip()
    return RestError(f"{method} {path}: {answer.status} {said}", answer.status)
