"""The images that only some tests need. They are built when first needed."""

from __future__ import annotations

from evenkeel.lab.artifacts.artifacts import ArtifactError
from evenkeel.lab.artifacts.extras import envoy, evenkeel, haproxy, keda, locust
from evenkeel.lab.artifacts.extras.extra import Extra

EXTRAS = {image.reference: image for image in (envoy.IMAGE, evenkeel.IMAGE, haproxy.IMAGE, *keda.IMAGES, locust.IMAGE)}


def find(reference: str) -> Extra:
    """Raises SupplyError naming those there are."""
    if reference not in EXTRAS:
        known = ", ".join(sorted(EXTRAS))
        raise ArtifactError(f"the lab has no image {reference} and can't pull it; it can build {known}")
    return EXTRAS[reference]
