"""The addresses of Services as text. This needs no cluster, so a test suite can have them before it is imported."""

from __future__ import annotations

import os
from collections.abc import Mapping

from evenkeel.base.profile import addresses
from evenkeel.chaos.clients.addresses.messages import LOOPBACK
from evenkeel.chaos.clients.addresses.process import forwarder


def expand(template: str) -> str:
    """Replace each Service in a value of the policy's `addresses` by its address. Raises `AddressError`."""
    return addresses.fill(template, lambda service: (LOOPBACK, forwarder.port(service)))


def export(templates: Mapping[str, str]) -> None:
    """Set the policy's `addresses` in the environment, over any values for a real system. Raises `AddressError`."""
    os.environ.update({name: expand(template) for name, template in templates.items()})
