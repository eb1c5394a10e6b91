"""Reading the API without the client's models: bytes in, bytes out."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from functools import partial
from typing import Generic, TypeVar
from urllib.parse import urlencode

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.confidentiality import redact
from evenkeel.inputs.limits import ANSWER_S, SHORT_PAGES, LimitError, within
from evenkeel.kube.client import Answer, Client
from evenkeel.kube.objects.base import ListMetadata

T = TypeVar("T")
JSON = "application/json"
METADATA = f"{JSON};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
BUSY = (429, 503)
ATTEMPTS = 3
PAUSE_S = 0.3
TIMEOUT_S = (5.0, 60.0)  # to connect, to read
PAGE = 500  # objects
PATIENCE_S = 10.0  # with a server that asks to come again later
SILENCE_S = 60.0  # after which a server that answers nobody is given little time
LITTLE_S = (2.0, 5.0)


class TooMuchError(HTTPError):
    """The answer was beyond a limit, which the text names: another try would be the same."""


class Page(msgspec.Struct, Generic[T]):
    """A page of a LIST. Its items are null where an API server has none to show the metadata of."""

    items: list[T] | None = None
    metadata: ListMetadata = ListMetadata()


def get(
    client: Client,
    path: str,
    query: Mapping[str, str | int] | None = None,
    *,
    accept: str = JSON,
    timeout_s: tuple[float, float] = TIMEOUT_S,
) -> Answer:
    """GET a path of the API. Any status is an answer; raises urllib3's HTTPError when there is none, and when it is
    beyond a limit.

    A connection that breaks is tried again twice: behind a balancer, another API server answers. One that has too much
    to do, or is about to end, says when to come again. Who asks for a hundred things does not wait a hundred times:
    patience is with the server, and begins anew with each good answer.
    """
    url = f"{path}?{urlencode(query)}" if query else path
    headers = {"Accept": accept, "Accept-Encoding": "gzip"}  # as kubectl asks; API servers compress large answers only
    attempt, began = 1, time.monotonic()
    while True:
        asked = partial(client.ask, "GET", url, headers, LITTLE_S if client.silent else timeout_s)
        try:
            answer = within(ANSWER_S, asked, f"the answer to {path} was not complete after")
            later_s = _later_s(answer)
            if later_s is None:
                client.trouble_since, client.silent = None, False
                return answer
            if max(time.monotonic() - began, _troubled_s(client)) + later_s > PATIENCE_S:
                return answer
            time.sleep(later_s)
        except LimitError as error:
            raise TooMuchError(str(error)) from error
        except HTTPError:
            client.silent = _troubled_s(client) > SILENCE_S
            if client.silent or attempt == ATTEMPTS:
                raise
            attempt += 1
            time.sleep(PAUSE_S)


def _troubled_s(client: Client) -> float:
    """For how long no answer has been a good one, after one that was not."""
    now = time.monotonic()
    client.trouble_since = client.trouble_since or now
    return now - client.trouble_since


def pages(
    client: Client,
    path: str,
    query: Mapping[str, str | int] | None = None,
    *,
    timeout_s: tuple[float, float] = TIMEOUT_S,
) -> Iterator[Answer]:
    """A LIST, page by page: all pods of a large cluster are too much for one answer. Ends with the first refusal.
    Raises like `get`, and `TooMuchError` for a LIST that does not end.
    """
    token, short = "", 0
    while short <= SHORT_PAGES.value:
        asked = {**(query or {}), "limit": PAGE, **({"continue": token} if token else {})}
        answer = get(client, path, asked, timeout_s=timeout_s)
        yield answer
        if answer.status != 200:
            return
        page = msgspec.json.decode(answer.body, type=Page[msgspec.Raw])
        token = page.metadata.continue_
        if not token:
            return
        short += len(page.items or ()) < PAGE
    raise TooMuchError(str(SHORT_PAGES.passed(f"the LIST {path} does not end after")))


def _later_s(answer: Answer) -> float | None:
    """After how many seconds the server asks to come again. As the official client does it: only when it names a time,
    which may not be none at all."""
    said = answer.headers.get("Retry-After", "")
    return max(PAUSE_S, float(said)) if answer.status in BUSY and said.isdecimal() else None


def taken(answer: Answer) -> datetime:
    """The server's clock, to the second; ours where it shows none."""
    try:
        return parsedate_to_datetime(answer.headers.get("Date", "")).astimezone(UTC)
    except ValueError:
        return datetime.now(UTC)


def refusal(answer: Answer) -> str:
    """Why the API said no, in its own words, without a token that it may repeat."""
    said = redact.message(answer.message) or f"HTTP {answer.status}"
    return f"no answer for now ({answer.status}): {said}" if answer.status in BUSY else said


def has_no_right(refusal: str) -> bool:
    """Whether the API refused a LIST because no role of this account permits it, not because it was in trouble."""
    return " cannot list resource " in refusal
