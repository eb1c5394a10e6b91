"""A user that places orders, and retries each with the same idempotency key until it is acknowledged.

With `--ledger FILE`, each finished order is logged with its key, whether it was acknowledged, and its attempts and
duration. The ledger can then be compared with the stored orders: no acknowledged order may be missing or duplicated.
"""

from __future__ import annotations

import json
import time
import uuid
from pathlib import Path

from locust import task

from loadtests.option import option
from loadtests.pace import PacedUser

BACKOFF_S = 0.05
MAX_BACKOFF_S = 1.0

option("--orders-path", "/orders", "path to POST orders to")
option("--patience", 20.0, "seconds for which one order is retried")
option("--ledger", "", "file to log each order's outcome to")


class OrdersUser(PacedUser):
    """A user that places orders at a steady rate, and retries failed attempts with exponential backoff."""

    @task
    def order(self) -> None:
        options = self.options
        key = str(uuid.uuid4())
        began = time.monotonic()
        tries = 0
        acknowledged = False
        while not acknowledged and time.monotonic() - began < options.patience:
            if tries:
                time.sleep(min(BACKOFF_S * 2 ** (tries - 1), MAX_BACKOFF_S))
            tries += 1
            headers = {"Idempotency-Key": key}
            status = self.request("POST", options.orders_path, "try", headers=headers, json={"key": key})
            acknowledged = 200 <= status < 300
        if options.ledger:
            seconds = round(time.monotonic() - began, 3)
            line = {"key": key, "acknowledged": acknowledged, "tries": tries, "seconds": seconds}
            with Path(options.ledger).open("a", encoding="utf-8") as file:  # one write, so that processes may share it
                file.write(json.dumps(line) + "\n")
