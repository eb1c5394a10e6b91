"""Every system that can be checked, by its URL: whatever the modules of `systems/` define. Nothing is registered."""

from __future__ import annotations

import importlib
import pkgutil
from functools import cache

from evenkeel.data import systems
from evenkeel.data.system import TIMEOUT_S, DataError, System, address, plain
from evenkeel.installation.version import install_hint
from evenkeel.wording import near


@cache
def every() -> dict[str, type[System]]:
    """The systems by the schemes of their URLs."""
    found: dict[str, type[System]] = {}
    for module in pkgutil.iter_modules(systems.__path__, f"{systems.__name__}."):
        for kind in vars(importlib.import_module(module.name)).values():
            if isinstance(kind, type) and issubclass(kind, System) and kind.__module__ == module.name:
                found |= dict.fromkeys(kind.schemes, kind)
    return found


def find(url: str, run: str = "", clients: int = 0, timeout_s: float = TIMEOUT_S) -> System:
    """The system that a URL leads to. Raises `DataError`."""
    scheme = url.partition("://")[0] if "://" in url else ""
    if scheme not in every():
        raise DataError(f"{address(url)!r} is not the URL of a system that can be checked{near(scheme, every())}")
    kind = every()[scheme]
    try:
        return kind(url, run, clients, timeout_s)
    except ImportError as error:
        raise DataError(
            f"to check {address(url)}, install its client library: {install_hint(kind.extra)} ({error})"
        ) from error
    except Exception as error:  # each client library has its own for a URL that it can't use
        why = str(error) if isinstance(error, DataError) else plain(error)
        raise DataError(f"{address(url)} can't be used: {why}") from error
