"""Reads what Evenkeel advises, so that a test can follow it."""

from __future__ import annotations

import json
import re
from typing import Any


def advised_policies(output: str) -> list[dict[str, Any]]:
    """Return the first NetworkPolicies that the output advises to apply."""
    start = re.search(r'\{"apiVersion":\s+"v1",\s+"kind":\s+"List"', output)
    assert start, output
    return list(json.JSONDecoder().raw_decode(output, start.start())[0]["items"])
