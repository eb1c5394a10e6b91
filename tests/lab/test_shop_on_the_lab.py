"""Orders pass through the gateway, services, cache, database and queue, and no acknowledged order is lost."""

from __future__ import annotations

import json
import time
import urllib.request
from base64 import b64encode
from collections import Counter
from collections.abc import Iterator, Mapping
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

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.catalogue import systems, with_dependencies
from evenkeel.lab.systems.system import LeaderElectedSystem, System
from tests.lab.example import continuous_requests, status
from tests.lab.killing import steady
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="stateful")]

GATEWAY = 30118  # node port
READY_S = 60.0
DEREGISTRATION_TIMEOUT_S = 8.0  # the registry keeps a dead pod for 5 s, and looks from time to time
LEADERLESS_S = 60.0  # the database's lock lasts for 20 s
STOCK = "traefik/http/services/stock/"


class Client:
    """An authenticated client that retries each order with the same idempotency key until it is acknowledged."""

    def __init__(self, access: SystemAccess) -> None:
        self.url = f"http://{access.address(GATEWAY)}"
        said = f"{access.secret('shop', 'username')}:{access.secret('shop')}"
        self._login = {"Authorization": f"Basic {b64encode(said.encode()).decode()}"}

        self.refused = 0

    def order(self, timeout_s: float = 15.0, headers: Mapping[str, str] | None = None) -> dict[str, Any]:
        """The acknowledged order."""
        headers = {**(headers or {}), **self._login, "Idempotency-Key": str(uuid4())}
        for _ in attempts(timeout_s, 0.05):
            try:
                request = urllib.request.Request(f"{self.url}/orders/tea", b"", headers)
                with urllib.request.urlopen(request, timeout=5) as answer:
                    return dict(json.load(answer))
            except OSError, HTTPException:
                self.refused += 1
        raise AssertionError(f"no order was taken for {timeout_s:.0f} s")


@pytest.fixture(scope="module")
def access(lab: Lab) -> Iterator[SystemAccess]:
    """The shop, with all that it needs."""
    with ExitStack() as stack:
        for system in with_dependencies(["shop"]):
            access = stack.enter_context(installed_system(lab, system.name))
        url = f"http://{access.address(GATEWAY)}/check"
        readiness.wait_for("the shop", lambda: [] if status(url) == 200 else [f"{url} answers {status(url)}"], READY_S)
        yield access


def address(access: SystemAccess, name: str) -> str:
    system = systems()[name]
    assert isinstance(system, System)
    return system.client_url(access)


def in_the_database(access: SystemAccess) -> set[str]:
    with psycopg.connect(address(access, "postgresql")) as connection:
        return {id_ for (id_,) in connection.execute("SELECT id FROM orders")}


def in_the_queue(access: SystemAccess) -> set[str]:
    """Consume the queue and return the order ids."""
    url, found = urlsplit(address(access, "rabbitmq")), set[str]()
    with amqp.Connection(f"{url.hostname}:{url.port}", url.username, url.password) as connection:
        channel = connection.channel()
        while message := channel.basic_get("orders", no_ack=True):
            found.add(json.loads(message.body)["id"])
    return found


def stock_in_the_registry(access: SystemAccess) -> set[str]:
    """Return the addresses of the stock service in the registry."""
    first = b64encode(STOCK.encode()).decode()
    last = b64encode(f"{STOCK[:-1]}0".encode()).decode()  # 0 comes after /
    question = json.dumps({"key": first, "range_end": last}).encode()
    with urllib.request.urlopen(
        f"{address(access, 'etcd').replace('etcd', 'http', 1)}/v3/kv/range", question
    ) as answer:
        return {pair["value"] for pair in json.load(answer).get("kvs", ())}


def test_an_acknowledged_order_is_in_the_database_and_in_the_queue(access: SystemAccess) -> None:
    client = Client(access)
    orders: list[dict[str, Any]] = []
    for _ in attempts(15, 0.05):  # the cache knows a price for a second
        orders.append(client.order())
        if len(orders) >= 30 and {order["from"] for order in orders} == {"cache", "database"}:
            break
    assert {order["from"] for order in orders} == {"cache", "database"}
    assert len({order["stock"] for order in orders}) == 2, "the shop finds both pods in the registry"
    made = {order["id"] for order in orders}
    assert made <= in_the_database(access)
    assert made <= in_the_queue(access)


def test_the_gateway_splits_by_weight_and_by_header(access: SystemAccess) -> None:
    client = Client(access)
    seen = Counter(client.order()["pod"].split("-")[1] for _ in range(200))
    assert 10 <= seen["v2"] <= 70, "40 of 200 expected"
    assert {client.order(headers={"x-user": "tester"})["pod"].split("-")[1] for _ in range(10)} == {"v2"}


def test_gateway_discovers_pods_in_the_service_registry(access: SystemAccess) -> None:
    url = f"{Client(access).url}/items/coffee"
    pods = set()
    for _ in range(10):
        with urllib.request.urlopen(url, timeout=3) as answer:
            pods.add(json.load(answer)["pod"])
    assert len(pods) == 2


def test_unauthenticated_and_excessive_requests_are_rejected(access: SystemAccess) -> None:
    client = Client(access)
    assert status(f"{client.url}/orders/tea", "POST") == 401
    responses, stop_event = Counter[int](), Event()

    def flood() -> None:
        while not stop_event.is_set():
            responses[status(f"{client.url}/orders/tea", "POST")] += 1

    clients = [Thread(target=flood) for _ in range(8)]
    for thread in clients:
        thread.start()
    time.sleep(3)
    stop_event.set()
    for thread in clients:
        thread.join()
    assert responses[429], responses


def test_a_dead_pod_leaves_the_registry_and_no_request_fails(lab: Lab, access: SystemAccess) -> None:
    """Its program is killed whenever it starts, so it can't say that it goes. The gateway tries another pod."""
    before = stock_in_the_registry(access)
    dead = access.pods("stock")[0]
    killing = "for time in $(seq 60); do pkill -9 -f [/]app/stock.py; sleep 0.2; done"
    with continuous_requests(f"{Client(access).url}/items/tea") as responses, ThreadPoolExecutor() as pool:
        pool.submit(lab.exec, dead.spec.node_name, ["sh", "-c", killing], 60.0)
        gone = any(before - stock_in_the_registry(access) for _ in attempts(DEREGISTRATION_TIMEOUT_S, 0.1))
    readiness.wait_for("the killed pod", lambda: sorted(before - stock_in_the_registry(access)), READY_S)
    steady(lab)
    assert gone, f"after {DEREGISTRATION_TIMEOUT_S:.0f} s the registry still knows it"
    assert responses.keys() == {200}, responses


def test_service_discovery_survives_the_loss_of_a_registry_member(lab: Lab, access: SystemAccess) -> None:
    with continuous_requests(f"{Client(access).url}/check") as responses:
        path = f"/api/v1/namespaces/{access.namespace}/pods/etcd-0"
        access.rest.delete(path, body={"gracePeriodSeconds": 0})
        time.sleep(10)
    steady(lab)
    assert responses.keys() == {200}, responses
    assert responses.total() >= 10


def test_no_acknowledged_order_is_lost_when_the_leader_of_the_database_dies(lab: Lab, access: SystemAccess) -> None:
    client, stop_event = Client(access), Event()
    acknowledged = set[str]()

    def buy() -> None:
        while not stop_event.wait(0.05):
            acknowledged.add(client.order(LEADERLESS_S)["id"])

    database = systems()["postgresql"]
    assert isinstance(database, LeaderElectedSystem)
    path = f"/api/v1/namespaces/{access.namespace}/pods/{database.leader(access)}"
    with ThreadPoolExecutor() as pool:
        buying = pool.submit(buy)
        time.sleep(3)
        access.rest.delete(path, body={"gracePeriodSeconds": 0})
        time.sleep(5)
        steady(lab)
        stop_event.set()
        buying.result()
    assert client.refused, "the database was not missed"
    assert acknowledged <= in_the_database(access)
    assert acknowledged <= in_the_queue(access)
