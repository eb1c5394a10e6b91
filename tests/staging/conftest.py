"""The `staging` fixture. Each test runs on the lab in `make nightly PART=staging`, and on kind in `make test-kind`."""

from __future__ import annotations

import secrets
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.kind.kind import CONTEXT_PREFIX
from evenkeel.lab import image_import
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.artifacts.extras.extra import archive
from evenkeel.lab.lab import Lab
from tests.kind.conftest import bare_kind
from tests.lab.conftest import lab
from tests.lab.incidents import IMAGE
from tests.staging.namespace import Staging

__all__ = ["bare_kind", "lab"]

ON_THE_LAB = pytest.param("lab", marks=[pytest.mark.lab, pytest.mark.nightly(part="staging")])
ON_KIND = pytest.param("kind", marks=pytest.mark.kind)


@pytest.fixture(scope="session", params=[ON_THE_LAB, ON_KIND])
def staging_cluster(request: pytest.FixtureRequest) -> Cluster:
    """A cluster whose nodes have the image of the test applications."""
    if request.param == "lab":
        running_lab: Lab = request.getfixturevalue("lab")
        image_import.load_images(running_lab.spec, [IMAGE], lambda _: None)
        return running_lab
    cluster: Cluster = request.getfixturevalue("bare_kind")
    if cluster.exec(cluster.nodes()[-1].name, ["crictl", "inspecti", IMAGE.reference]).returncode:
        file = archive(IMAGE, prepare(lambda _: None), lambda _: None)
        assert cluster.context is not None
        name = cluster.context.removeprefix(CONTEXT_PREFIX)
        subprocess.run(["kind", "load", "image-archive", f"--name={name}", file], check=True)
    return cluster


@pytest.fixture
def staging(staging_cluster: Cluster, tmp_path: Path) -> Iterator[Staging]:
    """A new, empty namespace."""
    with Staging(staging_cluster, f"staging-{secrets.token_hex(2)}", tmp_path).created() as namespace:
        yield namespace
