"""Java's servers: Debian's runtime, and jars from Maven's repository with the checksums that `maven/` lists."""

from __future__ import annotations

import shutil
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError, told

RUNTIME = "default-jre-headless"  # the Debian package
MAVEN = Path(__file__).parent / "maven"


def sums(name: str) -> Path:
    """The checksums of all that the server of this name needs."""
    return MAVEN / f"{name}.sha256"


def jars(name: str, target: Path) -> None:
    """Fetch the jars of the server of this name into the directory `target`. Raises `SupplyError`."""
    if shutil.which("mvn") is None:
        raise ArtifactError(f"{name} comes from Maven's repository, and mvn is not on PATH: install Maven")
    target.mkdir(parents=True, exist_ok=True)
    copy = ["mvn", "--quiet", "--batch-mode", f"--file={MAVEN / name}.pom", "dependency:copy-dependencies"]
    told(f"mvn failed for the jars of {name}", [*copy, f"-DoutputDirectory={target}"], cwd=target)
    told(f"other jars of {name} than expected", ["sha256sum", "--quiet", "--check", sums(name)], cwd=target)


def link(root: Path) -> None:
    """Make the link /usr/bin/java. The package's maintainer script would do that, but none is run."""
    java = root / "usr/bin/java"
    java.unlink(missing_ok=True)
    java.symlink_to(f"/{next(root.glob('usr/lib/jvm/*/bin/java')).relative_to(root)}")
