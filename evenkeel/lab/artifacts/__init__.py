"""Prepares the lab's binaries, Debian packages and container images in the cache. Nothing is installed.

`prepare` checks the host, unpacks the Debian packages, and downloads or builds the binaries. It pulls the images, or
assembles them from binaries if the registry is unreachable, and imports them into a containerd directory that all nodes
start from (`template`). It returns the resulting paths as `Artifacts`.

Read `prepare.py` first.
"""

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.prepare import prepare

__all__ = ["ArtifactError", "Artifacts", "prepare"]
