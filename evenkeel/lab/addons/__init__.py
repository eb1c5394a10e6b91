"""The manifests that the lab applies in addition to kubeadm's add-ons, with the lab's images filled in."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from string import Template

from evenkeel.lab.artifacts.versions import IMAGES

NAMES = ("coredns", "metrics-server", "reference")


class _Manifest(Template):
    idpattern = "[a-z][a-z-]*"


def manifest(images: Mapping[str, str] = IMAGES, names: Sequence[str] = NAMES) -> str:
    """All of them, or those named, as one YAML stream."""
    texts = (Path(__file__).with_name(f"{name}.yaml").read_text() for name in names)
    return "\n---\n".join(_Manifest(text).substitute(images) for text in texts)
