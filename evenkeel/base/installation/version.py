"""The name and version of the installed distribution."""

from __future__ import annotations

from importlib.metadata import PackageNotFoundError, version

DISTRIBUTION = "evenkeel-ha"  # not registered on PyPI yet; `evenkeel` there is somebody else's


def own_version() -> str:
    """Return Evenkeel's version, or an empty string in a checkout that was never installed."""
    try:
        return version(DISTRIBUTION)
    except PackageNotFoundError:
        return ""


def install_hint(extra: str) -> str:
    """Return how to install an optional dependency. It names no package: anyone could register ours on an index."""
    return f"run `pip install '.[{extra}]'` in a checkout of Evenkeel"
