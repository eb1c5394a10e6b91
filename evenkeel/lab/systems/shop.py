"""A shop whose orders cross the gateway, two services, the cache, the database and the queue."""

from __future__ import annotations

from typing import Any

from evenkeel.installation import content
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import NAMESPACE, Addition

PROGRAMS = content.folder("fixtures") / "applications" / "shop"
IMAGE = packages.image(
    "localhost/shop:2",
    ["python3", "python3-redis", "python3-psycopg2", "python3-amqp"],
    user=("shop", 1000),
    prepare=packages.compile_python,
)


class Shop(Addition, frozen=True, kw_only=True):
    """Its programs stand beside those of the other applications."""

    def objects(self) -> list[dict[str, Any]]:
        programs = [*PROGRAMS.glob("*.py"), PROGRAMS.parent / "web.py"]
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
    needs=("traefik", "etcd", "redis", "postgresql", "rabbitmq"),
    secrets=("username", "password"),
)
