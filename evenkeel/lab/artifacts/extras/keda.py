"""KEDA, operator and metrics server: built as pinned Go tools like the cluster's own programs, when first wanted.

Its manifests are rendered from the module's own source, so that definitions and rights are exactly those of the
version built.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from evenkeel.lab.artifacts import gotools
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress, told
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.artifacts.products import Binary, Product

VERSION = "2.21.0"
NAMESPACE = "keda"
_MODULE = "github.com/kedacore/keda/v2"
_LDFLAGS = f"-X {_MODULE}/version.Version={VERSION}"
OPERATOR, ADAPTER = f"ghcr.io/kedacore/keda:{VERSION}", f"ghcr.io/kedacore/keda-metrics-apiserver:{VERSION}"
PRODUCT = Product(
    "keda",
    (
        Binary("keda-operator", f"{_MODULE}/cmd/operator", ldflags=_LDFLAGS),
        Binary("keda-adapter", f"{_MODULE}/cmd/adapter", ldflags=_LDFLAGS),
    ),
)


def _manifests() -> Path:
    """They are kept with the programs."""
    return PRODUCT.home / "manifests.yaml"


def _rendered(recipe: Recipe, supply: Artifacts, progress: Progress) -> Recipe:
    source = gotools.toolchain(progress).source(PRODUCT, _MODULE) / "config" / "minimal"
    render = [str(supply.binaries / "kubectl"), "kustomize", str(source)]
    _manifests().write_text(told("KEDA's manifests can't be rendered", render))
    return recipe


def built() -> bool:
    """Whether programs and manifests are in the cache."""
    return all(file.exists() for file in (_manifests(), *(PRODUCT.home / b.name for b in PRODUCT.binaries)))


def manifests() -> list[dict[str, Any]]:
    """KEDA's objects with the lab's images; after they were provided."""
    found = [dict(one) for one in yaml.load_all(_manifests().read_text(), yaml.CSafeLoader) if one]
    for one in found:
        if one["kind"] == "Deployment":
            (container,) = one["spec"]["template"]["spec"]["containers"]
            container["image"] = f"{container['image'].rpartition(':')[0]}:{VERSION}"
            container["imagePullPolicy"] = "IfNotPresent"
            container["readinessProbe"] |= {"initialDelaySeconds": 1, "periodSeconds": 1}
            container["resources"] = {"requests": {"cpu": "20m", "memory": "64Mi"}, "limits": {"memory": "512Mi"}}
    return found


IMAGES = (
    program.of_go(OPERATOR, PRODUCT, "keda-operator", at="/keda", user="1000:1000").changed(lambda: (), _rendered),
    program.of_go(ADAPTER, PRODUCT, "keda-adapter", at="/keda-adapter", user="1000:1000"),
)
