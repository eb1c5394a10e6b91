"""The journey of `worker-loses-job`. $JOBS_URL is the address of its Service."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from typing import Any
from urllib.request import ProxyHandler, build_opener

_OPENER = build_opener(ProxyHandler({}))


def _call(path: str, body: bytes | None = None) -> Any:
    with _OPENER.open(os.environ["JOBS_URL"] + path, body, timeout=3) as response:
        return json.load(response)


def submit_job() -> Callable[[], bool]:
    job = _call("/jobs", b"")["id"]
    return lambda: _call(f"/jobs/{job}")["state"] == "done"
