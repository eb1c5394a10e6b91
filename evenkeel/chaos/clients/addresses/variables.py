"""Fills the loopback addresses of Services into the environment variables that the policy's `addresses` defines.

This needs no cluster, so the variables can be set before a test suite is imported.
"""

from __future__ import annotations

import os
from collections.abc import Mapping

from evenkeel.base.profile import addresses
from evenkeel.chaos.clients.addresses.messages import LOOPBACK
from evenkeel.chaos.clients.addresses.process import forwarder


def expand(template: str) -> str:
    return addresses.fill(template, lambda service: (LOOPBACK, forwarder.port(service)))


def export(templates: Mapping[str, str]) -> None:
    """Set the policy's `addresses` as environment variables. Raises `AddressError`.

    Existing values are overwritten, because they may point to a real system.
    """
    os.environ.update({name: expand(template) for name, template in templates.items()})
