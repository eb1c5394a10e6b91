"""A sample store of eight services, with three weaknesses that no manifest shows."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from evenkeel.base.installation import content
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

SOURCE_DIR = content.folder("fixtures") / "applications" / "store"
POLICY = SOURCE_DIR / "policy.yaml"
PROGRAMS = (SOURCE_DIR / "store.py", SOURCE_DIR.parent / "web.py")
# In a ConfigMap, the audit could read the addresses that are built into the programs.
IMAGE = packages.image(
    "localhost/store:1", ["python3"], user=("store", 1000), prepare=packages.compile_python
).with_programs(PROGRAMS)


class Store(Component, frozen=True, kw_only=True):
    """The store in its own namespace. The Deployments named in `fixed` run release 2 of the program."""

    fixed: tuple[str, ...] = ()

    @property
    def manifest(self) -> Path:
        return SOURCE_DIR / "store.yaml"

    def objects(self) -> list[dict[str, Any]]:
        objects = super().objects()
        for item in objects:
            name = item["metadata"]["name"]
            if item["kind"] == "Deployment" and name in self.fixed:
                item["spec"]["template"]["spec"]["containers"][0]["args"] = [name, "2"]
        return objects


SYSTEM = Store(name="store", title="store with hidden weaknesses", purpose="application", images=(IMAGE,))
