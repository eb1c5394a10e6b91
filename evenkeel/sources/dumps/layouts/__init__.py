"""Describes the directory layouts of the tools that dump clusters, with one module for each tool.

Each module defines a `LAYOUT` and is found automatically. `dumps/detection.py` uses the layouts to recognize a tool's
output and to find the files that hold Kubernetes objects.

Read `Layout` in this file first, and then `velero.py` for an example.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Layout:
    """Where a tool writes objects. Both fields are glob patterns, relative to the root of its output.

    A directory is such a root if one of `markers` matches. `objects` match the files and directories with objects.
    """

    markers: tuple[str, ...]
    objects: tuple[str, ...]
