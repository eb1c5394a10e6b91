"""CloudNativePG, deployed from the release manifest in its source code, with a Cluster of three instances.

This module defines no way to find the leader. Faults find it in the same way as for a user's own database.
"""

from __future__ import annotations

import shutil
from pathlib import Path

import msgspec

from evenkeel.artifacts import gotools
from evenkeel.artifacts.products import Binary, Product
from evenkeel.artifacts.tools import Progress, architecture
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import PATH, Recipe
from evenkeel.lab.artifacts.extras import packages, program
from evenkeel.lab.systems.system import Operator

VERSION = "1.30.0"
_MODULE = "github.com/cloudnative-pg/cloudnative-pg"
_LDFLAGS = f"-X {_MODULE}/pkg/versions.buildVersion={VERSION}"
PRODUCT = Product("cloudnative-pg", (Binary("manager", f"{_MODULE}/cmd/manager", ldflags=_LDFLAGS),))


def _manifest_path() -> Path:
    return PRODUCT.home / "install.yaml"


def _as_upstream(base: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    """Link the binary under the name with its architecture that the operator needs, and cache the upstream manifest."""
    source = gotools.toolchain(progress).source(PRODUCT, _MODULE)
    shutil.copyfile(source / "releases" / f"cnpg-{VERSION}.yaml", _manifest_path())
    return msgspec.structs.replace(base, links={f"/operator/manager_{architecture()}": "/manager"})


def _with_programs_in_path(base: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    [programs] = [Path(path).parent for path in base.files if path.endswith("/bin/initdb")]
    return msgspec.structs.replace(base, env={**base.env, "PATH": f"{programs}:{PATH['PATH']}"})


OPERATOR_IMAGE = program.from_go(
    f"ghcr.io/cloudnative-pg/cloudnative-pg:{VERSION}", PRODUCT, "manager", image_path="/manager"
).modified(lambda: (), _as_upstream)
POSTGRESQL_IMAGE = packages.image(
    "localhost/postgresql:15",
    ["postgresql"],
    user=("postgres", 26),  # the operator's default
    # LLVM is only for compiling queries, which is switched off.
    excluded=r"libllvm.*|libz3-4|postgresql-(client-)?common|locales|libc-l10n",
).modified(lambda: (), _with_programs_in_path)

SYSTEM = Operator(
    name="cloudnative-pg",
    title="PostgreSQL ×3 with CloudNativePG",
    purpose="SQL",
    images=(OPERATOR_IMAGE, POSTGRESQL_IMAGE),
    upstream_manifest=_manifest_path,
    namespace="cnpg-system",
    kind="Cluster",
    generated_size=(4, (100 + 3 * 128) << 20),
)
