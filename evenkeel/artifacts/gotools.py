"""Builds binaries from pinned Go modules with `go build`, through the module proxy."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

import psutil

from evenkeel.artifacts.cache import atomic_directory, cache_root, key
from evenkeel.artifacts.downloads import download_verified
from evenkeel.artifacts.products import GO_MODULES_DIR, Binary, Product
from evenkeel.artifacts.tools import ArtifactError, Progress, architecture, run_tool
from evenkeel.base.cpus import usable_cpus

# The toolchain that is downloaded from the module proxy if the host's Go is missing or too old.
TOOLCHAIN = "1.27.5"
TOOLCHAIN_SHA256 = {
    "amd64": "4759eb3a2fe575e774414e1d470f4ba6306dabcd41721064d788ef09836a1476",
    "arm64": "925e6c32e83fc4081e5728484cfb43feefb530e39d38ee355a9753dba7d0993e",
}
_PROXY = "https://proxy.golang.org"
_PROGRESS_INTERVAL_S = 30.0
_BYTES_PER_COMPILER = 2 << 30  # what one `go build` action may take; linking kube-apiserver is the largest
# These 280 generated packages only forward calls, and compile a third faster without optimization.
_UNOPTIMIZED = [
    f"k8s.io/client-go/{name}/..." for name in ("applyconfigurations", "informers", "kubernetes", "listers")
]


class Toolchain:
    """A sufficiently new `go`, with an environment that makes builds depend only on the module."""

    def __init__(self, go: Path, cache_dir: Path | None = None) -> None:
        self._go = str(go)
        self._cache_dir = cache_dir  # set only for a downloaded toolchain

    def environment(self) -> dict[str, str]:
        """Return the environment variables for running `go`."""
        env = {name: value for name, value in os.environ.items() if name not in ("GOOS", "GOARCH", "GOEXPERIMENT")} | {
            "CGO_ENABLED": "0",
            "GOFLAGS": "-buildvcs=false -mod=readonly",
            "GOWORK": "off",
            "GOTOOLCHAIN": "local",
            "GO111MODULE": "on",
            "GOGC": "off",  # trades memory for speed; `build_parallelism` accounts for it
            "GOMEMLIMIT": str(_BYTES_PER_COMPILER * 3 // 4),
        }
        if self._cache_dir is not None:
            subdirectories = {"GOCACHE": "build", "GOPATH": "path", "XDG_CONFIG_HOME": "config"}
            env |= {variable: str(self._cache_dir / name) for variable, name in subdirectories.items()}
            env["GOFLAGS"] += " -modcacherw"  # or `make clean` could not remove it
        return env

    def source(self, product: Product, module: str) -> Path:
        """Return the source directory of one of the modules that the product depends on.

        Raises:
            ArtifactError: The module cannot be found.
        """
        argv = [self._go, "list", "-m", "-f", "{{.Dir}}", module]
        failure_message = f"the source of {module} can't be found"
        return Path(run_tool(failure_message, argv, cwd=product.module, env=self.environment()).strip())

    def module(self, name: str, checksum: str) -> Path:
        """Download the module `NAME@VERSION`, and return its source directory.

        Raises:
            ArtifactError: The download fails, or the module's checksum is not `checksum`.
        """
        argv = [self._go, "mod", "download", "-json", name]
        with tempfile.TemporaryDirectory() as outside:  # outside any module, whose go.mod would override the version
            module_info = json.loads(
                run_tool(f"{name} can't be downloaded", argv, cwd=Path(outside), env=self.environment())
            )
        if module_info["Sum"] != checksum:
            raise ArtifactError(
                f"the downloaded Go module {name} has checksum {module_info['Sum']} instead of {checksum}; "
                "check GOPROXY"
            )
        return Path(module_info["Dir"])

    def build(self, module: Path, destinations: Mapping[Binary, Path], progress: Progress) -> None:
        """Build binaries of one module, and move each into its directory atomically.

        One `go build` builds them all, so shared packages are compiled once and linking overlaps with compiling. Go's
        build cache lets an interrupted build resume.

        Raises:
            ArtifactError: The build fails.
        """
        packages = [binary.package for binary in destinations]
        cores = build_parallelism(usable_cpus(), psutil.virtual_memory().available)
        # The linker strips debug information, so the compiler need not generate it.
        argv = ["build", "-v", "-p", str(cores), "-trimpath", "-gcflags=all=-dwarf=false"]
        argv += [f"-gcflags={pattern}=-dwarf=false -N -l" for pattern in _UNOPTIMIZED]
        argv += [f"-ldflags={binary.package}={binary.linker_flags()}" for binary in destinations]
        with tempfile.TemporaryDirectory(dir=next(iter(destinations.values())), prefix=".") as output_dir:
            if error_message := self._run_build(module, [*argv, f"-o={output_dir}/"], packages, progress):
                names = ", ".join(binary.name for binary in destinations)
                raise ArtifactError(
                    f"building {names} from {module}/go.mod failed: {error_message} "
                    f"(again by hand: cd {module} && CGO_ENABLED=0 go build -o /dev/null {' '.join(packages)})"
                )
            for binary, target in destinations.items():
                # Go names a binary after the last element of its package path, ignoring a major version such as v3.
                output_name = re.sub(r"/v\d+$", "", binary.package).rpartition("/")[2]
                (Path(output_dir) / output_name).rename(target / binary.name)

    def _run_build(self, module: Path, argv: Sequence[str], packages: Sequence[str], progress: Progress) -> str:
        """Run a build with periodic progress messages, and return its error message, or an empty string on success."""
        env = self.environment()
        count = 0
        reported_at = time.monotonic()
        last_message = ""
        # Count the packages to compile. If this fails, the build reports the same error.
        list_command = [self._go, "list", "-deps", *packages]
        total = len(subprocess.run(list_command, cwd=module, env=env, capture_output=True, check=False).stdout.split())
        command = [self._go, *argv, *packages]
        env["GOMAXPROCS"] = "1"  # there is a compiler for each CPU, and more threads would only contend
        with subprocess.Popen(command, cwd=module, env=env, stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr is not None
            for line in process.stderr:
                if " " in line.strip():  # other lines are package names
                    last_message = line.strip()
                    continue
                count += 1
                if time.monotonic() - reported_at > _PROGRESS_INTERVAL_S:
                    reported_at = time.monotonic()
                    progress(f"compiled {count:,} of {total:,} packages")
        return (last_message or "no output") if process.returncode else ""


def required_version() -> tuple[int, ...]:
    """Return the newest Go version that any of the modules requires, such as (1, 26, 4)."""
    return max(_version(module.read_text(), r"^go ([\d.]+)$") for module in GO_MODULES_DIR.glob("*/go.mod"))


def parse_version(output: str) -> tuple[int, ...]:
    """Return (1, 26, 8) for `go version go1.26.8 linux/amd64`, or an empty tuple if it is not a release."""
    return _version(output, r"\bgo(\d+(?:\.\d+)+)\b")


def _version(text: str, pattern: str) -> tuple[int, ...]:
    match = re.search(pattern, text, re.M)
    return tuple(int(number) for number in match[1].split(".")) if match else ()


def toolchain(progress: Progress) -> Toolchain:
    """Return the host's Go if it is new enough, and otherwise one from the module proxy, unpacked into the cache.

    Raises:
        ArtifactError: Go must be downloaded, and the download fails.
    """
    if host_go := shutil.which("go"):
        env = {**os.environ, "GOTOOLCHAIN": "local"}
        version_output = subprocess.run(
            [host_go, "version"], capture_output=True, text=True, check=False, env=env
        ).stdout
        if parse_version(version_output) >= required_version():
            return Toolchain(Path(host_go))
        progress(
            f"{host_go} is {version_output.strip() or 'silent'}, too old for these modules: taking a newer one instead"
        )
    cache_dir = cache_root() / "go" / key(TOOLCHAIN_SHA256.values())
    if not cache_dir.exists():
        progress(f"fetching Go {TOOLCHAIN} from its module proxy (70 MB) into the cache")
        with atomic_directory(cache_dir) as staging:
            unpack(staging)
    return Toolchain(cache_dir / "bin" / "go", cache_dir.parent)


def unpack(target: Path) -> None:
    """Download the pinned toolchain from the first proxy in GOPROXY, or the default one, and unpack it into `target`.

    Raises:
        ArtifactError: The download fails.
    """
    proxies = [proxy for proxy in re.split(r"[,|]", os.environ.get("GOPROXY", "")) if proxy.startswith("http")]
    module = "golang.org/toolchain"
    version = f"v0.0.1-go{TOOLCHAIN}.linux-{architecture()}"
    try:
        with tempfile.TemporaryFile(dir=target) as file:
            download_verified(
                f"{(*proxies, _PROXY)[0].rstrip('/')}/{module}/@v/{version}.zip", TOOLCHAIN_SHA256[architecture()], file
            )
            with zipfile.ZipFile(file) as archive:
                archive.extractall(target)
    except ArtifactError as error:
        raise ArtifactError(
            f"Go is needed to build the cluster's binaries. {error} "
            f"Install Go {'.'.join(map(str, required_version()))} or newer (https://go.dev/dl)."
        ) from error
    root = target / f"{module}@{version}"
    for program in (*root.glob("bin/*"), *root.glob("pkg/tool/*/*")):
        program.chmod(0o755)  # archives of modules keep no modes
    for part in root.iterdir():
        part.rename(target / part.name)
    shutil.rmtree(target / module.split("/")[0])


def build_parallelism(cpus: int, memory: int) -> int:
    """Return how many compilers to run at once: one for each CPU, limited by the available `memory` in bytes."""
    return max(1, min(cpus, memory // _BYTES_PER_COMPILER))
