"""The manifests that the lab and kind clusters apply in addition to kubeadm's add-ons.

Each add-on is a YAML file in this directory, with placeholders for its images. `manifest`, the only function here,
fills in the image references and returns text for `kubectl apply`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from string import Template

from evenkeel.kube.clusters.versions import IMAGES

NAMES = ("coredns", "metrics-server", "reference")


class _ManifestTemplate(Template):
    idpattern = "[a-z][a-z-]*"


def manifest(images: Mapping[str, str] = IMAGES, names: Sequence[str] = NAMES) -> str:
    """Return the named manifests as one YAML stream, with the image references from `images` filled in."""
    texts = (Path(__file__).with_name(f"{name}.yaml").read_text() for name in names)
    return "\n---\n".join(_ManifestTemplate(text).substitute(images) for text in texts)
