"""A Locust user retries an order with the same key until it is acknowledged, and logs the outcome to a ledger."""

from __future__ import annotations

import json
import threading
from collections import Counter
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from evenkeel.chaos.load import operations
from evenkeel.chaos.load.scenarios import retries
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic

pytestmark = pytest.mark.integration


class Shop(ThreadingHTTPServer):
    """A server that stores every attempt.

    It closes the connection after storing the first attempt of every third order, like a pod that crashes then.
    """

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), OrderHandler)
        self.attempts: list[str] = []
        self.closed = False


class OrderHandler(BaseHTTPRequestHandler):
    server: Shop

    def do_POST(self) -> None:
        key = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["key"]
        assert key == self.headers["Idempotency-Key"]
        is_first_attempt = key not in self.server.attempts
        self.server.attempts.append(key)
        if self.server.closed:
            self.send_error(503)
        elif is_first_attempt and len(set(self.server.attempts)) % 3 == 0:
            self.connection.close()
        else:
            self.send_response(201)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def shop() -> Iterator[Shop]:
    server = Shop()
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    yield server
    server.shutdown()
    server.server_close()


def place_orders(shop: Shop, record: Path, retry_for_s: float = 20) -> list[operations.Operation]:
    traffic = LoadTraffic(
        user="orders",
        host=f"http://127.0.0.1:{shop.server_address[1]}",
        peak=10,
        per_user=2,
        hold=3,
        parameters={"ledger": str(record / retries.LEDGER_FILE), "timeout": 2, "patience": retry_for_s},
    )
    RunningTraffic(traffic).wait()
    return operations.read(record / retries.LEDGER_FILE)


def test_every_order_is_eventually_acknowledged_and_duplicates_are_counted(shop: Shop, tmp_path: Path) -> None:
    """The shop is not idempotent, so comparing the ledger with its store must reveal duplicates."""
    outcomes = operations.count_outcomes(place_orders(shop, tmp_path), shop.attempts)
    assert outcomes["acknowledged"] > 10
    assert outcomes["given-up"] == 0
    assert outcomes["lost"] == 0
    assert outcomes["doubled"] == sum(count > 1 for count in Counter(shop.attempts).values())
    assert outcomes["retried"] == outcomes["doubled"] > 2


def test_order_that_always_fails_is_retried_and_logged_as_unacknowledged(shop: Shop, tmp_path: Path) -> None:
    shop.closed = True
    orders = place_orders(shop, tmp_path, retry_for_s=1.5)
    assert orders
    assert not any(order.acknowledged for order in orders)
    assert sum(order.attempts for order in orders) > len(orders)
