"""The images of KEDA's operator and metrics server, built from a pinned Go module.

The manifests are rendered from the same module, so that the CRDs and RBAC rules match the version that is built.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from evenkeel.artifacts import gotools
from evenkeel.artifacts.products import Binary, Product
from evenkeel.artifacts.tools import Progress, run_tool
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import program

VERSION = "2.21.0"
NAMESPACE = "keda"
_MODULE = "github.com/kedacore/keda/v2"
_LDFLAGS = f"-X {_MODULE}/version.Version={VERSION}"
OPERATOR = f"ghcr.io/kedacore/keda:{VERSION}"
ADAPTER = f"ghcr.io/kedacore/keda-metrics-apiserver:{VERSION}"
PRODUCT = Product(
    "keda",
    (
        Binary("keda-operator", f"{_MODULE}/cmd/operator", ldflags=_LDFLAGS),
        Binary("keda-adapter", f"{_MODULE}/cmd/adapter", ldflags=_LDFLAGS),
    ),
)


def _manifests_path() -> Path:
    """Return the path of the rendered manifests, which are cached next to the binaries."""
    return PRODUCT.home / "manifests.yaml"


def _render_manifests(recipe: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    """Render KEDA's manifests into the cache as a side effect of building its image. The recipe is not changed."""
    source = gotools.toolchain(progress).source(PRODUCT, _MODULE) / "config" / "minimal"
    render = [str(artifacts.binaries / "kubectl"), "kustomize", str(source)]
    _manifests_path().write_text(run_tool("KEDA's manifests can't be rendered", render))
    return recipe


def is_built() -> bool:
    """Return whether the binaries and the manifests are in the cache."""
    return all(file.exists() for file in (_manifests_path(), *(PRODUCT.home / b.name for b in PRODUCT.binaries)))


def manifests() -> list[dict[str, Any]]:
    """Return KEDA's objects, adapted to the lab's images. The images must have been built."""
    objects = [dict(item) for item in yaml.load_all(_manifests_path().read_text(), yaml.CSafeLoader) if item]
    for item in objects:
        if item["kind"] == "Deployment":
            (container,) = item["spec"]["template"]["spec"]["containers"]
            container["image"] = f"{container['image'].rpartition(':')[0]}:{VERSION}"
            container["imagePullPolicy"] = "IfNotPresent"
            container["readinessProbe"] |= {"initialDelaySeconds": 1, "periodSeconds": 1}
            container["resources"] = {"requests": {"cpu": "20m", "memory": "64Mi"}, "limits": {"memory": "512Mi"}}
    return objects


IMAGES = (
    program.from_go(OPERATOR, PRODUCT, "keda-operator", image_path="/keda", user="1000:1000").modified(
        lambda: (), _render_manifests
    ),
    program.from_go(ADAPTER, PRODUCT, "keda-adapter", image_path="/keda-adapter", user="1000:1000"),
)
