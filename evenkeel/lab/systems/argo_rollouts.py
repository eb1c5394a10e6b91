"""Argo Rollouts, deployed from the manifest in its source code, with a canary Rollout behind a Service."""

from __future__ import annotations

import shutil
from pathlib import Path

from evenkeel.artifacts import gotools
from evenkeel.artifacts.products import Binary, Product
from evenkeel.artifacts.tools import Progress
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Operator

VERSION = "1.10.0"
PROGRAM = "rollouts-controller"
_MODULE = "github.com/argoproj/argo-rollouts"
_LDFLAGS = f"-X {_MODULE}/utils/version.version=v{VERSION}"
PRODUCT = Product("argo-rollouts", (Binary(PROGRAM, f"{_MODULE}/cmd/{PROGRAM}", ldflags=_LDFLAGS),))


def _manifest_path() -> Path:
    return PRODUCT.home / "install.yaml"


def _copy_manifest(recipe: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    """Copy the upstream manifest into the cache as a side effect of building the image. The recipe is not changed."""
    source = gotools.toolchain(progress).source(PRODUCT, _MODULE)
    shutil.copyfile(source / "manifests" / "install.yaml", _manifest_path())
    return recipe


IMAGE = program.from_go(f"quay.io/argoproj/argo-rollouts:v{VERSION}", PRODUCT, PROGRAM).modified(
    lambda: (), _copy_manifest
)

SYSTEM = Operator(
    name="argo-rollouts",
    title="Argo Rollouts with a canary",
    purpose="delivery",
    images=(IMAGE,),
    upstream_manifest=_manifest_path,
    namespace="argo-rollouts",
    kind="Rollout",
    operand_condition="Healthy",
    generated_size=(1, 0),
)
