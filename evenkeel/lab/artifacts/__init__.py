"""Prepares the lab's binaries, Debian packages and container images in the cache. Nothing is installed."""

from evenkeel.kube.artifacts.tools import ArtifactError
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.prepare import absent, prepare

__all__ = ["ArtifactError", "Artifacts", "absent", "prepare"]
