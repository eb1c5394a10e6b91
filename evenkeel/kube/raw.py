"""Read-only API requests that return undecoded responses, with retries, pagination and limits."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from functools import partial
from urllib.parse import urlencode

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs.limits import MAX_PARTIAL_PAGES, RESPONSE_TIMEOUT_S, LimitError, call_with_timeout
from evenkeel.base.timing import clock
from evenkeel.kube.client import Client, Response
from evenkeel.kube.objects.base import ListMetadata

JSON = "application/json"
METADATA_ONLY_JSON = f"{JSON};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
BUSY_STATUSES = (429, 503)
MAX_ATTEMPTS = 3
RETRY_DELAY_S = 0.3
TIMEOUT_S = (5.0, 60.0)  # to connect, to read
PAGE_SIZE = 500  # objects
BUSY_TIMEOUT_S = 10.0  # how long to keep honouring Retry-After
UNRESPONSIVE_AFTER_S = 60.0  # after failing for this long, a server gets SHORT_TIMEOUT_S and no retries
SHORT_TIMEOUT_S = (2.0, 5.0)


class ResponseLimitError(HTTPError):
    """A response exceeded the limit that the message names. Retrying would not help."""


class Page[T](msgspec.Struct):
    """One page of a LIST response. `items` is null in an empty metadata-only list."""

    items: list[T] | None = None
    metadata: ListMetadata = ListMetadata()


def get(
    client: Client,
    path: str,
    query: Mapping[str, str | int] | None = None,
    *,
    accept: str = JSON,
    timeout_s: tuple[float, float] = TIMEOUT_S,
) -> Response:
    """Send a GET request and return the response, whatever its status.

    A failed connection is retried twice, because a load balancer may choose another API server. A 429 or 503 with
    Retry-After is retried for up to `BUSY_TIMEOUT_S`. That time is counted per client from its last good response, so a
    hundred requests do not each wait in full. `timeout_s` holds the connect and read timeouts in seconds.

    A client whose requests have failed for `UNRESPONSIVE_AFTER_S` is marked `unresponsive`. Until its next good
    response, it gets short timeouts and no retries of failed connections.

    Raises:
        urllib3.exceptions.HTTPError: There is no response.
        ResponseLimitError: The response is too large or too slow.
    """
    url = f"{path}?{urlencode(query)}" if query else path
    headers = {"Accept": accept, "Accept-Encoding": "gzip"}  # like kubectl; only large responses are compressed
    attempt = 1
    started = clock.now()
    while True:
        send = partial(client.request, "GET", url, headers, SHORT_TIMEOUT_S if client.unresponsive else timeout_s)
        try:
            response = call_with_timeout(RESPONSE_TIMEOUT_S, send, f"the response to {path} was not complete after")
            delay_s = _retry_after_s(response)
            if delay_s is None:
                client.failing_since = None
                client.unresponsive = False
                return response
            if max(clock.now() - started, _record_failure(client)) + delay_s > BUSY_TIMEOUT_S:
                return response
            clock.sleep(delay_s)
        except LimitError as error:
            raise ResponseLimitError(str(error)) from error
        except HTTPError:
            client.unresponsive = _record_failure(client) > UNRESPONSIVE_AFTER_S
            if client.unresponsive or attempt == MAX_ATTEMPTS:
                raise
            attempt += 1
            clock.sleep(RETRY_DELAY_S)


def _record_failure(client: Client) -> float:
    """Record a failed request, and return the seconds for which the client's requests have been failing."""
    now = clock.now()
    client.failing_since = client.failing_since or now
    return now - client.failing_since


def list_pages(
    client: Client,
    path: str,
    query: Mapping[str, str | int] | None = None,
    *,
    timeout_s: tuple[float, float] = TIMEOUT_S,
) -> Iterator[Response]:
    """Yield the pages of a LIST request, stopping after the first response whose status is not 200.

    Raises:
        urllib3.exceptions.HTTPError: There is no response.
        ResponseLimitError: A page exceeds a limit, or the list does not end.
    """
    token = ""
    short_pages = 0
    # An API server fills every page but the last, so many short pages suggest a list that never ends.
    while short_pages <= MAX_PARTIAL_PAGES.value:
        page_query = {**(query or {}), "limit": PAGE_SIZE, **({"continue": token} if token else {})}
        response = get(client, path, page_query, timeout_s=timeout_s)
        yield response
        if response.status != 200:
            return
        page = msgspec.json.decode(response.body, type=Page[msgspec.Raw])
        token = page.metadata.continue_
        if not token:
            return
        short_pages += len(page.items or ()) < PAGE_SIZE
    raise ResponseLimitError(
        str(MAX_PARTIAL_PAGES.exceeded(f"listing {path} was stopped: the API server sent more than"))
    )


def _retry_after_s(response: Response) -> float | None:
    """Return the seconds to wait before retrying, or None unless the status is 429 or 503 with a Retry-After."""
    retry_after = response.headers.get("Retry-After", "")
    return (
        max(RETRY_DELAY_S, float(retry_after)) if response.status in BUSY_STATUSES and retry_after.isdecimal() else None
    )


def server_time(response: Response) -> datetime:
    """Return the response's Date header in UTC (whole seconds), or the local time if it is missing or invalid."""
    try:
        return parsedate_to_datetime(response.headers.get("Date", "")).astimezone(UTC)
    except ValueError:
        return datetime.now(UTC)


def error_message(response: Response) -> str:
    """Return the API server's reason for a failed request, with any token in it redacted."""
    message = redact.message(response.message) or f"HTTP {response.status}"
    return f"temporarily unavailable ({response.status}): {message}" if response.status in BUSY_STATUSES else message
