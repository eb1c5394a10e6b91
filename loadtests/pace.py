"""Gives every kind of user the same request rate, so that a load shape can be expressed in requests per second.

The load is an open loop: a task starts when it is due, even if earlier ones still wait for a response. Users that
waited would send less to a slow service, and so hide how slow it is (coordinated omission).
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from gevent.pool import Group, Pool
from locust import FastHttpUser, events
from locust.runners import MasterRunner

from evenkeel.base.inputs.json_errors import reports_error
from loadtests.option import option
from loadtests.run_locustfile import limit_retries

option("--per-user", 5.0, "tasks per second of each user")
option("--max-pending", 100, "unfinished tasks of each user; a task that is due beyond these counts as failed")
option("--reuse", False, "reuse connections instead of opening one for each request")
option("--timeout", 5.0, "request timeout in seconds")

_all_pending = Group()  # tasks outlive their user, which a load shape may stop at any time


class NotSentError(Exception):
    """A task was due while its user had `--max-pending` unfinished ones."""


class PacedUser(FastHttpUser):
    """A user that starts a task every 1/`--per-user` seconds, however long the tasks take."""

    abstract = True

    def __init__(self, environment: Any) -> None:
        self.options = environment.parsed_options
        # FastHttpUser creates its client from these class attributes.
        type(self).concurrency = self.options.max_pending
        type(self).network_timeout = self.options.timeout
        type(self).connection_timeout = min(self.options.timeout, 2.0)
        if not self.options.reuse:
            type(self).default_headers = {"Connection": "close"}
        super().__init__(environment)
        limit_retries(1 if self.options.reuse else 0)  # the server may have closed an idle connection
        self.tasks = [partial(PacedUser._start_task, task=task) for task in self.tasks]
        self._pending = Pool(self.options.max_pending)
        self._interval_s = 1.0 / self.options.per_user
        # A random offset keeps users that start together from sending at the same instant.
        self._next_due = time.monotonic() + random.random() * self._interval_s

    def wait_time(self) -> float:
        """Return the seconds until the next task is due. Tasks that are overdue start at once."""
        self._next_due += self._interval_s
        return max(0.0, self._next_due - time.monotonic())

    def request(self, method: str, path: str, name: str, **options: Any) -> int:
        """Send a request, and return its status, or 0 if it has failed. A JSON response with an error is a failure."""
        with self.client.request(method, path, name, catch_response=True, **options) as response:
            if error := response.request_meta["exception"]:
                response.failure(error)
            elif reports_error(response.content or b""):
                response.failure("JSON response with an error")
        return 0 if response.request_meta["exception"] else int(response.status_code)

    def _start_task(self, task: Callable[[PacedUser], None]) -> None:
        if (early_s := self._next_due - time.monotonic()) > 0:  # Locust does not wait before the first task
            time.sleep(early_s)
        if not self._pending.full():
            _all_pending.add(self._pending.spawn(task, self))
            return
        self.environment.events.request.fire(
            request_type="TASK",
            name="not sent",
            response_time=0,
            response_length=0,
            exception=NotSentError(f"{self.options.max_pending} earlier request(s) of this user had no response yet"),
            context={},
        )


@events.quitting.add_listener
def _await_pending_tasks(environment: Any, **_: Any) -> None:
    """Let every request end or time out, so that one without a response is counted too."""
    if not isinstance(environment.runner, MasterRunner):
        environment.runner.stop()  # after SIGTERM the users still run
        _all_pending.join()
