"""A Dubbo provider and its consumer, which finds the provider's pods in ZooKeeper instead of through a Service."""

from __future__ import annotations

from pathlib import Path

from evenkeel.base.installation import content
from evenkeel.lab.artifacts import java
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

SOURCE_DIR = content.folder("fixtures") / "applications" / "dubbo"
POLICY = SOURCE_DIR / "policy.yaml"
PROGRAM = SOURCE_DIR / "Greetings.java"


def _prepare(root: Path) -> None:
    """Add the jars and the compiled program."""
    java.link_java(root)
    java.download_jars("dubbo", root / "app/libs")
    java.compile_program(PROGRAM, root / "app/libs", root / "app/classes")


IMAGE = packages.image(
    "localhost/dubbo:1",
    [java.JRE_PACKAGE],
    user=("dubbo", 1000),
    prepare=_prepare,
    locks=(java.checksum_file("dubbo"), PROGRAM),
)

SYSTEM = Component(
    name="dubbo", title="Dubbo provider and consumer", purpose="application", images=(IMAGE,), depends_on=("zookeeper",)
)
