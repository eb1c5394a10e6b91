"""The journeys of the cases' owners. A variable such as $C13_WEB has the URL of each Service."""

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

_OPENER = build_opener(ProxyHandler({}))


def _call(service: str, path: str, body: dict[str, str] | None = None, **headers: str) -> Any:
    data = None if body is None else json.dumps(body).encode() if body else b""
    with _OPENER.open(Request(os.environ[service] + path, data, headers), timeout=6) as response:
        return json.load(response)


def submit_job() -> Callable[[], bool]:
    job = _call("C13_WEB", "/jobs", {})["id"]
    return lambda: _call("C13_WEB", f"/jobs/{job}")["state"] == "done"


def send_a_reminder() -> Callable[[], None]:
    reminder = _call("C24_WEB", "/reminders", {"text": uuid.uuid4().hex})["id"]

    def is_delivered_once() -> None:
        deliveries = _call("C24_WEB", f"/reminders/{reminder}")["deliveries"]
        assert len(deliveries) == 1, f"delivered {len(deliveries)} times"
        assert deliveries[0]["seconds_ago"] > 1.5, "a second delivery may still come"

    return is_delivered_once


def sign_in() -> None:
    reader = uuid.uuid4().hex
    token = _call("C27_WEB", "/login", {"reader": reader})["token"]
    assert _call("C27_WEB", "/account", Authorization=f"Bearer {token}")["reader"] == reader


def file_a_document() -> Callable[[], bool]:
    name = f"{uuid.uuid4().hex}.txt"
    document = _call("C29_WEB", "/documents", {"name": name, "content": "Some text"})["id"]
    return lambda: _call("C29_WEB", f"/documents/{document}")["name"] == name
