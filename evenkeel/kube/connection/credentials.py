"""Caches credentials until they expire or are rejected, and records when there were no valid ones."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable

import msgspec

from evenkeel.base.timing import clock
from evenkeel.kube.access import ClusterError

RETRY_DELAYS_S = (0.0, 1.0, 2.0, 4.0, 10.0)  # between refreshes, for as long as they do not help
REFRESH_AHEAD_S = 60.0  # the most by which `refresh_ahead` precedes the expiry
REJECTED_MESSAGE = "the API server rejected the credentials (401)"


class CredentialsError(ClusterError):
    """No credentials could be obtained. This says nothing about the cluster."""


class Credentials(msgspec.Struct, frozen=True, kw_only=True):
    """The Authorization header and the client certificate that authenticate a request."""

    authorization: str = ""  # the value of the header
    certificate_file: str | None = None  # PEM, with the key
    expires: float = math.inf  # Unix time

    def __post_init__(self) -> None:
        if not self.authorization.isprintable():  # an HTTP library would quote the token in its error
            raise CredentialsError(
                "the token contains a line break or another control character; check the token of the kubeconfig's user"
            )

    def __repr__(self) -> str:
        return "Credentials(…)"


class AuthenticationOutage(msgspec.Struct):
    """A period without valid credentials or a usable proxy, on the monotonic clock; `end` may be infinite."""

    start: float
    reason: str
    end: float = math.inf


class Cache:
    """The credentials of one user, shared by threads. `fetch` obtains new ones or raises `CredentialsError`."""

    def __init__(self, fetch: Callable[[], Credentials]) -> None:
        self.lapses: list[AuthenticationOutage] = []
        self._fetch = fetch
        self._lock = threading.Lock()
        self._attempts = 0  # since credentials were last accepted
        self._attempted = -math.inf
        self._error = ""
        self._store(fetch())

    def current(self) -> Credentials:
        """Return the credentials, refreshed if they have expired.

        Raises:
            CredentialsError: They have expired, and there are no new ones.
        """
        credentials = self.latest
        return credentials if time.time() < self._valid_until else self.replace(credentials)

    def replace(self, old: Credentials) -> Credentials:
        """Return the successor of expired or rejected credentials, which may be equal to them.

        Nothing is fetched if another thread has replaced `old` already, or if the retry delay has not passed. That
        delay grows with each refresh until the server accepts the credentials.

        Raises:
            CredentialsError: The last attempt to obtain new ones failed.
        """
        began = clock.now()
        with self._lock:
            delay_s = RETRY_DELAYS_S[min(self._attempts, len(RETRY_DELAYS_S) - 1)]
            if self.latest is old and began >= self._attempted + delay_s:
                self._attempts += 1
                self._refresh()
            if self.latest is old and self._error:
                self.record_failure(self._error, began)
                raise CredentialsError(self._error)
            return self.latest

    def refresh_ahead(self) -> None:
        """Refresh credentials that expire soon, so that a measurement has no gap. A failure keeps the old ones."""
        with self._lock:
            if self._ahead_at <= time.time() < self._valid_until:
                self._refresh()
                self._schedule()

    def record_success(self) -> None:
        """Record that the server accepted the credentials, which resets the retry delay and ends an open outage."""
        self._attempts = 0
        if self.lapses and self.lapses[-1].end == math.inf:
            self.lapses[-1].end = clock.now()

    def record_failure(self, reason: str = REJECTED_MESSAGE, since: float | None = None) -> None:
        """Record that a request failed on the client side, for example for lack of valid credentials."""
        if not self.lapses or self.lapses[-1].end < math.inf:
            self.lapses.append(AuthenticationOutage(since or clock.now(), reason))

    def _refresh(self) -> None:
        try:
            self._store(self._fetch())
            self._error = ""
        except CredentialsError as error:
            self._error = str(error)
        self._attempted = clock.now()

    def _store(self, credentials: Credentials) -> None:
        self.latest = credentials
        # If they are expired on arrival, our clock may be wrong. Use them for a few seconds and let the server decide,
        # instead of fetching new ones for every request.
        now = time.time()
        self._valid_until = credentials.expires if credentials.expires > now else now + RETRY_DELAYS_S[-1]
        self._schedule()

    def _schedule(self) -> None:
        """Set the time from which `refresh_ahead` fetches new credentials."""
        # A plugin with its own cache returns the same token until shortly before it expires. So try `REFRESH_AHEAD_S`
        # before the expiry, and then whenever half of the remaining time has passed.
        now = time.time()
        self._ahead_at = max(now + 1.0, (now + self._valid_until) / 2, self._valid_until - REFRESH_AHEAD_S)
