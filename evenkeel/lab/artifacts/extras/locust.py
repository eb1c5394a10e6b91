"""The Locust image, built from the Locust that is installed on this machine."""

from __future__ import annotations

from evenkeel.kube.clusters import versions
from evenkeel.lab.artifacts.extras import python

REFERENCE = versions.locust_image()
HOME = "/home/locust"
IMAGE = python.image(REFERENCE, "locust", ("locust", "from locust.main import main\n\nmain()\n"), workdir=HOME)
