"""Discovers the supported databases and queues in `systems/`, and selects one by URL scheme."""

from __future__ import annotations

import importlib
import pkgutil
from functools import cache

from evenkeel.base.confidentiality import free_text
from evenkeel.base.installation.version import install_hint
from evenkeel.base.wording import did_you_mean
from evenkeel.chaos.clients.data import systems
from evenkeel.chaos.clients.data.system import DataError, System, display_url


@cache
def systems_by_scheme() -> dict[str, type[System]]:
    by_scheme: dict[str, type[System]] = {}
    for module in pkgutil.iter_modules(systems.__path__, f"{systems.__name__}."):
        for system_class in vars(importlib.import_module(module.name)).values():
            if (
                isinstance(system_class, type)
                and issubclass(system_class, System)
                and system_class.__module__ == module.name
            ):
                by_scheme |= dict.fromkeys(system_class.schemes, system_class)
    return by_scheme


def find(url: str, run: str = "") -> System:
    """Raises `DataError` if the scheme is unknown, the client library is missing, or the URL is invalid."""
    scheme = url.partition("://")[0] if "://" in url else ""
    if scheme not in systems_by_scheme():
        hint = did_you_mean(scheme, systems_by_scheme()) or f" (known: {', '.join(sorted(systems_by_scheme()))})"
        raise DataError(f"{display_url(url)!r} is not the URL of a supported data store{hint}")
    system_class = systems_by_scheme()[scheme]
    try:
        return system_class(url, run)
    except ImportError as error:
        raise DataError(
            f"to check {display_url(url)}, install its client library: {install_hint(system_class.extra)} ({error})"
        ) from error
    except Exception as error:  # each client library has its own exception for an invalid URL
        reason = str(error) if isinstance(error, DataError) else free_text.explain(error, "Data store")
        raise DataError(f"{display_url(url)} can't be used: {reason}") from None
