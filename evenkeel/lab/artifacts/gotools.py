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

from evenkeel.lab.artifacts.artifacts import ArtifactError, Progress, architecture, told
from evenkeel.lab.artifacts.cache import cache_root, directory, key
from evenkeel.lab.artifacts.downloads import copy
from evenkeel.lab.artifacts.products import MODULES, Binary, Product

# What the Go project publishes for those whose Go is older: `go` itself takes it from there.
TOOLCHAIN = "1.26.8"
SUMS = {
    "amd64": "30c2b1bf7dcc88d3eb0a1364e47ddd9128edb3110a30e8a0ef61cd5856b31de7",
    "arm64": "02b36b6787b3ac767668f630e2998df45a3b1f9ffee08d1bf3ef6487cd658d99",
}
_PROXY = "https://proxy.golang.org"
_TELL_S = 30.0
_BYTES_PER_COMPILER = 2 << 30  # what one `go build` action may take; linking kube-apiserver is the largest


class Toolchain:
    """A `go` that is new enough, and the environment that makes its output depend on nothing but the module."""

    def __init__(self, go: Path, own: Path | None = None) -> None:
        self._go = str(go)
        self._own = own  # where its caches go when the toolchain is ours and not the user's

    def environment(self) -> dict[str, str]:
        env = {name: value for name, value in os.environ.items() if name not in ("GOOS", "GOARCH", "GOEXPERIMENT")} | {
            "CGO_ENABLED": "0",
            "GOFLAGS": "-buildvcs=false -mod=readonly",
            "GOWORK": "off",
            "GOTOOLCHAIN": "local",
            "GO111MODULE": "on",
            "GOGC": "400",  # memory for time: `workers` leaves room for it
        }
        if self._own is not None:
            places = {"GOCACHE": "build", "GOPATH": "path", "XDG_CONFIG_HOME": "config"}
            env |= {variable: str(self._own / name) for variable, name in places.items()}
            env["GOFLAGS"] += " -modcacherw"  # or `make clean` could not remove it
        return env

    def source(self, product: Product, module: str) -> Path:
        """Where the source of a module is that the product was built from. Raises `SupplyError`."""
        argv = [self._go, "list", "-m", "-f", "{{.Dir}}", module]
        what = f"the source of {module} can't be found"
        return Path(told(what, argv, cwd=product.module, env=self.environment()).strip())

    def module(self, name: str, checksum: str) -> Path:
        """The source of a module, NAME@VERSION, of which nothing is built. `SupplyError`: another checksum."""
        argv = [self._go, "mod", "download", "-json", name]
        with tempfile.TemporaryDirectory() as outside:  # of any module, or its go.mod would be asked for the version
            found = json.loads(told(f"{name} can't be had", argv, cwd=Path(outside), env=self.environment()))
        if found["Sum"] != checksum:
            raise ArtifactError(f"{name} can't be had with checksum {checksum}: {found['Sum']}")
        return Path(found["Dir"])

    def build(self, module: Path, wanted: Mapping[Binary, Path], progress: Progress) -> None:
        """Build programs of one module into their directories, where they appear complete.

        All at once: what they share is compiled once, and one is linked while others are compiled. Go keeps what an
        interrupted build has compiled, so that the next one goes on where it stopped.
        """
        packages = [binary.package for binary in wanted]
        cores = workers(len(os.sched_getaffinity(0)), psutil.virtual_memory().available)
        # The linker would throw away what debuggers need; so it is not made.
        argv = ["build", "-v", "-p", str(cores), "-trimpath", "-gcflags=all=-dwarf=false"]
        argv += [f"-ldflags={binary.package}={binary.linker()}" for binary in wanted]
        with tempfile.TemporaryDirectory(dir=next(iter(wanted.values())), prefix=".") as made:
            if failed := self._compiled(module, [*argv, f"-o={made}/"], packages, progress):
                names = ", ".join(binary.name for binary in wanted)
                raise ArtifactError(
                    f"building {names} from {module}/go.mod failed: {failed} "
                    f"(again by hand: cd {module} && CGO_ENABLED=0 go build -o /dev/null {' '.join(packages)})"
                )
            for binary, target in wanted.items():
                # Go calls a program by the last part of its package, but for a version such as v3.
                called = re.sub(r"/v\d+$", "", binary.package).rpartition("/")[2]
                (Path(made) / called).rename(target / binary.name)

    def _compiled(self, module: Path, argv: Sequence[str], packages: Sequence[str], progress: Progress) -> str:
        """Run a build, and say from time to time how far it is. Returns what went wrong, if anything did."""
        env, count, told_at, said = self.environment(), 0, time.monotonic(), ""
        # How many packages these are made of. An error of Go is reported by the build, too.
        listed = [self._go, "list", "-deps", *packages]
        total = len(subprocess.run(listed, cwd=module, env=env, capture_output=True, check=False).stdout.split())
        command = [self._go, *argv, *packages]
        with subprocess.Popen(command, cwd=module, env=env, stderr=subprocess.PIPE, text=True) as running:
            assert running.stderr is not None
            for line in running.stderr:
                if " " in line.strip():  # all others are names of packages
                    said = line.strip()
                    continue
                count += 1
                if time.monotonic() - told_at > _TELL_S:
                    told_at = time.monotonic()
                    progress(f"compiled {count:,} of {total:,} packages")
        return (said or "no output") if running.returncode else ""


def wanted() -> tuple[int, ...]:
    """The newest language version any of the modules asks for, such as (1, 26, 4)."""
    return max(_version(module.read_text(), r"^go ([\d.]+)$") for module in MODULES.glob("*/go.mod"))


def parse_version(output: str) -> tuple[int, ...]:
    """(1, 26, 8) from `go version go1.26.8 linux/amd64`; () when it isn't a release."""
    return _version(output, r"\bgo(\d+(?:\.\d+)+)\b")


def _version(text: str, pattern: str) -> tuple[int, ...]:
    found = re.search(pattern, text, re.M)
    return tuple(int(number) for number in found[1].split(".")) if found else ()


def toolchain(progress: Progress) -> Toolchain:
    """The host's Go when it is new enough, else that of the module proxy, unpacked into the cache."""
    if found := shutil.which("go"):
        env = {**os.environ, "GOTOOLCHAIN": "local"}
        answer = subprocess.run([found, "version"], capture_output=True, text=True, check=False, env=env).stdout
        if parse_version(answer) >= wanted():
            return Toolchain(Path(found))
        progress(f"{found} is {answer.strip() or 'silent'}, too old for these modules: taking a newer one instead")
    own = cache_root() / "go" / key(SUMS.values())
    if not own.exists():
        progress(f"fetching Go {TOOLCHAIN} from its module proxy (70 MB) into the cache")
        with directory(own) as building:
            unpack(building)
    return Toolchain(own / "bin" / "go", own.parent)


def unpack(target: Path) -> None:
    """The pinned toolchain, as its module holds it. GOPROXY may name another proxy."""
    proxies = [one for one in re.split(r"[,|]", os.environ.get("GOPROXY", "")) if one.startswith("http")]
    module, version = "golang.org/toolchain", f"v0.0.1-go{TOOLCHAIN}.linux-{architecture()}"
    try:
        with tempfile.TemporaryFile(dir=target) as file:
            copy(f"{(*proxies, _PROXY)[0].rstrip('/')}/{module}/@v/{version}.zip", SUMS[architecture()], file)
            with zipfile.ZipFile(file) as packed:
                packed.extractall(target)
    except ArtifactError as error:
        raise ArtifactError(
            f"Go is needed to build the cluster's binaries. {error} "
            f"Install Go {'.'.join(map(str, wanted()))} or newer (https://go.dev/dl)."
        ) from error
    root = target / f"{module}@{version}"
    for program in (*root.glob("bin/*"), *root.glob("pkg/tool/*/*")):
        program.chmod(0o755)  # archives of modules keep no modes
    for part in root.iterdir():
        part.rename(target / part.name)
    shutil.rmtree(target / module.split("/")[0])


def workers(cpus: int, memory: int) -> int:
    """How many compilers at once: one a core, but each must find memory (bytes)."""
    return max(1, min(cpus, memory // _BYTES_PER_COMPILER))
