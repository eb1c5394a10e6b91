"""The catalogue of extra images, by reference."""

from __future__ import annotations

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.lab.artifacts.extras import envoy, evenkeel, haproxy, keda, locust
from evenkeel.lab.artifacts.extras.extra import ExtraImage

EXTRAS = {image.reference: image for image in (envoy.IMAGE, evenkeel.IMAGE, haproxy.IMAGE, *keda.IMAGES, locust.IMAGE)}


def find(reference: str) -> ExtraImage:
    """Return the extra image with this reference.

    Raises:
        ArtifactError: The lab cannot build it. The message lists the images that it can build.
    """
    if reference not in EXTRAS:
        available = ", ".join(sorted(EXTRAS))
        raise ArtifactError(f"the lab has no image {reference} and can't pull it; it can build {available}")
    return EXTRAS[reference]
