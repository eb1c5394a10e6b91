"""Locust as pods run it."""

from __future__ import annotations

from importlib import metadata

from evenkeel.lab.artifacts.extras import python

VERSION = metadata.version("locust")
REFERENCE = f"docker.io/locustio/locust:{VERSION}"
HOME = "/home/locust"
IMAGE = python.image(REFERENCE, "locust", ("locust", "from locust.main import main\n\nmain()\n"), workdir=HOME)
