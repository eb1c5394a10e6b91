"""An order crosses gateway, services, cache, database and queue. No acknowledged one is lost."""

from __future__ import annotations

import json
import time
import urllib.request
from base64 import b64encode
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.client import HTTPException
from threading import Event, Thread
from typing import Any
from urllib.parse import urlsplit
from uuid import uuid4

import amqp
import psycopg
import pytest

from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.catalogue import systems, with_needs
from evenkeel.lab.systems.system import Led, Place, System
from evenkeel.timing.waiting import attempts
from tests.lab.added import added
from tests.lab.example import asked, status
from tests.lab.killing import steady

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

GATEWAY = 30118  # node port
READY_S = 60.0
FORGOTTEN_S = 8.0  # the registry keeps a dead pod for 5 s, and looks from time to time
LEADERLESS_S = 60.0  # the database's lock lasts for 20 s
STOCK = "traefik/http/services/stock/"


class Client:
    """It has a password. It sends an order again, with the same key, until the order is acknowledged."""

    def __init__(self, place: Place) -> None:
        self.url = f"http://{place.address(GATEWAY)}"
        said = f"{place.secret('shop', 'username')}:{place.secret('shop')}"
        self._login = {"Authorization": f"Basic {b64encode(said.encode()).decode()}"}

        self.refused = 0

    def order(self, patience_s: float = 15.0, **headers: str) -> dict[str, Any]:
        """The acknowledged order."""
        headers |= {**self._login, "Idempotency-Key": str(uuid4())}
        for _ in attempts(patience_s, 0.05):
            try:
                request = urllib.request.Request(f"{self.url}/orders/tea", b"", headers)
                with urllib.request.urlopen(request, timeout=5) as answer:
                    return dict(json.load(answer))
            except (OSError, HTTPException):
                self.refused += 1
        raise AssertionError(f"no order was taken for {patience_s:.0f} s")


@pytest.fixture(scope="module")
def place(lab: Lab) -> Iterator[Place]:
    """The shop, with all that it needs."""
    with ExitStack() as stack:
        for system in with_needs(["shop"]):
            place = stack.enter_context(added(lab, system.name))
        url = f"http://{place.address(GATEWAY)}/check"
        readiness.wait_for("the shop", lambda: [] if status(url) == 200 else [f"{url} answers {status(url)}"], READY_S)
        yield place


def address(place: Place, name: str) -> str:
    system = systems()[name]
    assert isinstance(system, System)
    return system.address_for_clients(place)


def in_the_database(place: Place) -> set[str]:
    with psycopg.connect(address(place, "postgresql")) as connection:
        return {id_ for (id_,) in connection.execute("SELECT id FROM orders")}


def in_the_queue(place: Place) -> set[str]:
    """Takes them out."""
    url, found = urlsplit(address(place, "rabbitmq")), set[str]()
    with amqp.Connection(f"{url.hostname}:{url.port}", url.username, url.password) as connection:
        channel = connection.channel()
        while message := channel.basic_get("orders", no_ack=True):
            found.add(json.loads(message.body)["id"])
    return found


def stock_in_the_registry(place: Place) -> set[str]:
    """The addresses that it knows."""
    first = b64encode(STOCK.encode()).decode()
    last = b64encode(f"{STOCK[:-1]}0".encode()).decode()  # 0 comes after /
    question = json.dumps({"key": first, "range_end": last}).encode()
    with urllib.request.urlopen(f"{address(place, 'etcd').replace('etcd', 'http', 1)}/v3/kv/range", question) as answer:
        return {pair["value"] for pair in json.load(answer).get("kvs", ())}


def test_an_acknowledged_order_is_in_the_database_and_in_the_queue(place: Place) -> None:
    client = Client(place)
    orders: list[dict[str, Any]] = []
    for _ in attempts(15, 0.05):  # the cache knows a price for a second
        orders.append(client.order())
        if len(orders) >= 30 and {order["from"] for order in orders} == {"cache", "database"}:
            break
    assert {order["from"] for order in orders} == {"cache", "database"}
    assert len({order["stock"] for order in orders}) == 2, "the shop finds both pods in the registry"
    made = {order["id"] for order in orders}
    assert made <= in_the_database(place)
    assert made <= in_the_queue(place)


def test_the_gateway_splits_by_weight_and_by_header(place: Place) -> None:
    client = Client(place)
    seen = Counter(client.order()["pod"].split("-")[1] for _ in range(200))
    assert 10 <= seen["v2"] <= 70, "40 of 200 expected"
    assert {client.order(**{"x-user": "tester"})["pod"].split("-")[1] for _ in range(10)} == {"v2"}


def test_the_gateway_takes_pods_from_the_registry(place: Place) -> None:
    url = f"{Client(place).url}/items/coffee"
    pods = set()
    for _ in range(10):
        with urllib.request.urlopen(url, timeout=3) as answer:
            pods.add(json.load(answer)["pod"])
    assert len(pods) == 2


def test_who_has_no_password_or_orders_too_much_is_refused(place: Place) -> None:
    client = Client(place)
    assert status(f"{client.url}/orders/tea", "POST") == 401
    answers, enough = Counter[int](), Event()

    def hurry() -> None:
        while not enough.is_set():
            answers[status(f"{client.url}/orders/tea", "POST")] += 1

    clients = [Thread(target=hurry) for _ in range(8)]
    for each in clients:
        each.start()
    time.sleep(3)
    enough.set()
    for each in clients:
        each.join()
    assert answers[429], answers


def test_a_dead_pod_leaves_the_registry_and_no_request_fails(lab: Lab, place: Place) -> None:
    """Its program is killed whenever it starts, so it can't say that it goes. The gateway tries another pod."""
    before = stock_in_the_registry(place)
    dead = place.pods("stock")[0]
    killing = "for time in $(seq 60); do pkill -9 -f [/]app/stock.py; sleep 0.2; done"
    with asked(f"{Client(place).url}/items/tea") as answers, ThreadPoolExecutor() as pool:
        pool.submit(lab.exec, dead.spec.node_name, ["sh", "-c", killing], 60.0)
        gone = any(before - stock_in_the_registry(place) for _ in attempts(FORGOTTEN_S, 0.1))
    readiness.wait_for("the killed pod", lambda: sorted(before - stock_in_the_registry(place)), READY_S)
    steady(lab)
    assert gone, f"after {FORGOTTEN_S:.0f} s the registry still knows it"
    assert answers.keys() == {200}, answers


def test_pods_are_found_while_a_member_of_the_registry_is_dead(lab: Lab, place: Place) -> None:
    with asked(f"{Client(place).url}/check") as answers:
        path = f"/api/v1/namespaces/{place.namespace}/pods/etcd-0"
        place.rest.delete(path, body={"gracePeriodSeconds": 0})
        time.sleep(10)
    steady(lab)
    assert answers.keys() == {200}, answers
    assert answers.total() >= 10


def test_no_acknowledged_order_is_lost_when_the_leader_of_the_database_dies(lab: Lab, place: Place) -> None:
    client, enough = Client(place), Event()
    acknowledged = set[str]()

    def buy() -> None:
        while not enough.wait(0.05):
            acknowledged.add(client.order(LEADERLESS_S)["id"])

    database = systems()["postgresql"]
    assert isinstance(database, Led)
    path = f"/api/v1/namespaces/{place.namespace}/pods/{database.leader(place)}"
    with ThreadPoolExecutor() as pool:
        buying = pool.submit(buy)
        time.sleep(3)
        place.rest.delete(path, body={"gracePeriodSeconds": 0})
        time.sleep(5)
        steady(lab)
        enough.set()
        buying.result()
    assert client.refused, "the database was not missed"
    assert acknowledged <= in_the_database(place)
    assert acknowledged <= in_the_queue(place)
