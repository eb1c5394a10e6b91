"""Helps to build images of Java servers from Debian's runtime and Maven jars, verified by the checksums in `maven/`."""

from __future__ import annotations

import shutil
from pathlib import Path

from evenkeel.artifacts.tools import ArtifactError, run_tool

JRE_PACKAGE = "default-jre-headless"  # the Debian package
MAVEN_FILES_DIR = Path(__file__).parent / "maven"
_OLDEST_RUNTIME = "11"  # the Java version of that package in Ubuntu 22.04


def checksum_file(name: str) -> Path:
    """Return the path of the file with the checksums of the named server's jars."""
    return MAVEN_FILES_DIR / f"{name}.sha256"


def download_jars(name: str, target: Path) -> None:
    """Download the named server's jars into the directory `target`, and verify them.

    Raises:
        ArtifactError: Maven is missing or fails, or a checksum is wrong.
    """
    if shutil.which("mvn") is None:
        raise ArtifactError(f"{name} comes from Maven's repository, and mvn is not on PATH: install Maven")
    target.mkdir(parents=True, exist_ok=True)
    copy = ["mvn", "--quiet", "--batch-mode", f"--file={MAVEN_FILES_DIR / name}.pom", "dependency:copy-dependencies"]
    run_tool(f"mvn failed for the jars of {name}", [*copy, f"-DoutputDirectory={target}"], cwd=target)
    run_tool(
        f"the jars of {name} do not match their checksums",
        ["sha256sum", "--quiet", "--check", checksum_file(name)],
        cwd=target,
    )


def compile_program(source: Path, jars: Path, target: Path) -> None:
    """Compile a Java source file against the jars in the directory `jars`, into the directory `target`.

    Raises:
        ArtifactError: The compiler is missing or fails.
    """
    if shutil.which("javac") is None:
        raise ArtifactError(f"{source.name} must be compiled, and javac is not on PATH: install a JDK")
    options = ["--release", _OLDEST_RUNTIME, "-proc:none", "-classpath", f"{jars}/*"]
    run_tool(f"javac failed for {source.name}", ["javac", *options, "-d", target, source])


def link_java(root: Path) -> None:
    """Create the link /usr/bin/java under `root`, as the package's maintainer script would."""
    java = root / "usr/bin/java"
    java.unlink(missing_ok=True)
    java.symlink_to(f"/{next(root.glob('usr/lib/jvm/*/bin/java')).relative_to(root)}")
