"""Gives every kind of user the same request rate, so that a load shape can be expressed in requests per second."""

from __future__ import annotations

import random
import time
from typing import Any

from locust import FastHttpUser

import loadtests.record  # noqa: F401 - registers --record
from loadtests.option import option

option("--per-user", 5.0, "tasks per second of each user")
option("--reuse", False, "reuse connections instead of opening one for each request")
option("--timeout", 5.0, "request timeout in seconds")


class PacedUser(FastHttpUser):
    """A user that starts a task every 1/`--per-user` seconds, or immediately if the previous task took longer."""

    abstract = True
    concurrency = 1

    def __init__(self, environment: Any) -> None:
        self.options = environment.parsed_options
        # FastHttpUser creates its client from these class attributes.
        type(self).network_timeout = self.options.timeout
        type(self).connection_timeout = min(self.options.timeout, 2.0)
        if not self.options.reuse:
            type(self).default_headers = {"Connection": "close"}
        super().__init__(environment)
        self._interval_s = 1.0 / self.options.per_user
        # A random offset keeps users that start together from sending at the same instant.
        self._next_due = time.monotonic() + random.random() * self._interval_s

    def wait_time(self) -> float:
        """Return the seconds until the next task is due. Missed tasks are not made up for."""
        now = time.monotonic()
        self._next_due = max(self._next_due + self._interval_s, now)
        return self._next_due - now

    def on_start(self) -> None:
        """Wait for this user's random start offset."""
        time.sleep(max(0.0, self._next_due - time.monotonic()))
