"""A user that sends the requests of the policy's `probes` in turn. Give them as $LOAD_REQUESTS if they hold secrets."""

from __future__ import annotations

import json
import random
from functools import cache
from itertools import cycle
from typing import Any

from geventhttpclient.client import HTTPClientPool
from locust import task

from evenkeel.base.inputs.json_errors import reports_error
from loadtests.option import option
from loadtests.pace import PacedUser

REQUESTS_PER_CONNECTION = 20  # on average with --reuse, because only a new connection can reach a new pod
MAX_CONNECTIONS = 5000

option("--requests", "[]", "a JSON list of {method, path, headers, body, statuses: [lowest, highest], text}")


@cache
def _shared_connections(timeout_s: float) -> HTTPClientPool:
    """All users together need only as many connections as they have requests in flight."""
    return HTTPClientPool(concurrency=MAX_CONNECTIONS, network_timeout=timeout_s, connection_timeout=timeout_s)


@cache
def _shared_turns(requests: str) -> cycle[dict[str, Any]]:
    return cycle(json.loads(requests))


class ProbesUser(PacedUser):
    """Like a probe, it keeps no cookie and follows no redirect, which could lead to a real system."""

    insecure = False  # its requests may hold credentials

    def on_start(self) -> None:
        agent = self.client.client
        agent.cookiejar = None
        agent.redirect_response_codes = frozenset()
        agent.valid_response_codes = frozenset(range(200, 600))
        if self.options.reuse:
            agent.clientpool = _shared_connections(self.options.timeout)

    @task
    def send(self) -> None:
        request = next(_shared_turns(self.options.requests))
        headers = {"Accept": "*/*", "Accept-Encoding": "identity"}
        headers |= {name.title(): value.encode().decode("latin-1") for name, value in request["headers"].items()}
        if not random.randrange(REQUESTS_PER_CONNECTION):
            headers["Connection"] = "close"
        lowest, highest = request["statuses"]
        with self.client.request(
            request["method"], request["path"], "probe", request["body"].encode(), headers=headers, catch_response=True
        ) as response:
            if error := response.request_meta["exception"]:
                response.failure(error)
            elif not lowest <= response.status_code <= highest or request["text"].encode() not in response.content:
                response.failure("not the expected response")
            elif not request["text"] and reports_error(response.content):
                response.failure("JSON response with an error")
