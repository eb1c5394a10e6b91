"""A user that mixes reads with idempotent writes, and retries a failed write.

All attempts of one operation have the same key, in the `Idempotency-Key` header and in the body. Failed attempts are
reported under the name "write", and an operation whose attempts all failed under "operation".
"""

from __future__ import annotations

import time
import uuid

from locust import task

from loadtests.option import option
from loadtests.pace import PacedUser

BACKOFF_S = 0.1

option("--read-path", "/hostname", "path to read")
option("--write-path", "/echo", "path to POST writes to")
option("--tries", 3, "attempts of one write, all with the same key")


class SessionUser(PacedUser):
    """A user that sends four reads for every write."""

    @task(4)
    def read(self) -> None:
        self.request("GET", self.options.read_path, "read")

    @task
    def write(self) -> None:
        began = time.perf_counter()
        order = {"key": str(uuid.uuid4())}
        for attempt in range(self.options.tries):
            if attempt:
                time.sleep(BACKOFF_S * 2**attempt)
            headers = {"Idempotency-Key": order["key"]}
            if self.request("POST", self.options.write_path, "write", headers=headers, json=order):
                return
        self.environment.events.request.fire(
            request_type="OPERATION",
            name="operation",
            response_time=(time.perf_counter() - began) * 1000,
            response_length=0,
            exception=RuntimeError(f"given up after {self.options.tries} tries"),
            context={},
        )
