"""Parses the values of the policy's `addresses`, and fills in the host and port of each Service that they name.

A value is either a Service (`shop/db:5432`) or a template such as `postgresql://{shop/db:5432}/orders`.
"""

from __future__ import annotations

import re
from collections.abc import Callable

SERVICE = r"[a-z0-9-]+/[a-z0-9-]+(?::[a-z0-9-]+)?"  # NAMESPACE/NAME[:PORT]
_PLACEHOLDER = re.compile(rf"\{{({SERVICE})(?:\.(host|port))?\}}")
TEMPLATE = rf"^{SERVICE}$|{_PLACEHOLDER.pattern}"


def services_in(template: str) -> list[str]:
    """Return the Services that a value names."""
    return [placeholder[1] for placeholder in _PLACEHOLDER.finditer(_in_full(template))]


def fill(template: str, address_of: Callable[[str], tuple[str, int]]) -> str:
    """Return a value with the host and port of each Service in its place."""

    def address(placeholder: re.Match[str]) -> str:
        host, port = address_of(placeholder[1])
        return {"host": host, "port": str(port)}.get(placeholder[2], f"{host}:{port}")

    return _PLACEHOLDER.sub(address, _in_full(template))


def _in_full(template: str) -> str:
    return f"http://{{{template}}}" if re.fullmatch(SERVICE, template) else template
