"""A sample shop whose orders pass through the gateway, two services, the cache, the database and the queue."""

from __future__ import annotations

from typing import Any

from evenkeel.base.installation import content
from evenkeel.kube.clusters.systems import NAMESPACE
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

SOURCE_DIR = content.folder("fixtures") / "applications" / "shop"
IMAGE = packages.image(
    "localhost/shop:2",
    ["python3", "python3-redis", "python3-psycopg2", "python3-amqp"],
    user=("shop", 1000),
    prepare=packages.compile_python,
)


class Shop(Component, frozen=True, kw_only=True):
    """The shop, whose source files in `fixtures/applications` are deployed as a ConfigMap."""

    def objects(self) -> list[dict[str, Any]]:
        programs = [*SOURCE_DIR.glob("*.py"), SOURCE_DIR.parent / "web.py"]
        config = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": self.name, "namespace": NAMESPACE},
            "data": {file.name: file.read_text(encoding="utf-8") for file in sorted(programs)},
        }
        return [config, *super().objects()]


SYSTEM = Shop(
    name="shop",
    title="shop of two services",
    purpose="application",
    images=(IMAGE,),
    depends_on=("traefik", "etcd", "redis", "postgresql", "rabbitmq"),
    secrets=("username", "password"),
)
