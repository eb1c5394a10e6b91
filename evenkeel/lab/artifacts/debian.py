"""Downloads Debian or Ubuntu packages and unpacks them into the cache, without installing them.

Nothing is installed: apt works on a private copy of its lists and of dpkg's status, no maintainer script runs, so no
service is enabled, and Docker's own containerd stays what it is. Needs no root.
"""

from __future__ import annotations

import os
import re
import shutil
import tempfile
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError, Progress, told
from evenkeel.lab.artifacts.cache import cache_root, key, made

PACKAGES: tuple[str, ...] = (
    "catatonit",
    "conntrack",
    "containerd",
    "containernetworking-plugins",
    "ethtool",
    "haproxy",
    "iproute2",
    "iptables",
    "keepalived",
    "nftables",
    "prometheus",
    "runc",
    "runit",
    "socat",
    "stress",
    "tini",
)
# What only a web page or a maintainer script would need.
_LEFT_OUT = re.compile(r"^(libjs-|fonts-|javascript-|.*-helper$|adduser$|init-system-helpers$|perl)")
# What a package needs to be installed, and its programs don't need to run.
_ONLY_TO_INSTALL = re.compile(
    r"^(perl|lib(perl|file-find-rule|number-compare|text-glob|json)-?.*perl|libperl|dpkg|debconf|adduser|passwd|usrmerge|"
    r"ucf$|sensible-utils|install-info|libsemanage|init-system-helpers|sysvinit-utils|lsb-base|debianutils|tar$|cron|"
    r"logrotate|ssl-cert|java-common|ca-certificates-java)"
)
# Two C libraries in one process don't work: the loader is the host's.
_MUST_BE_THE_HOSTS = frozenset({"libc6", "libc-bin"})
_LISTS_S = 3600.0
_RECIPE = "1"  # to be raised when what is done with the packages below changes

_INST = re.compile(r"^Inst (\S+)(?: \[[^\]]+\])? \((\S+)", re.M)
_REMV = re.compile(r"^Remv (\S+)", re.M)


def parse_simulation(output: str) -> tuple[dict[str, str], set[str]]:
    """What `apt-get --simulate install` would install (name → version), and what it would remove."""
    return dict(_INST.findall(output)), set(_REMV.findall(output))


def without(status: str, packages: Collection[str]) -> str:
    """dpkg's status file without these packages."""
    stanzas = re.split(r"(?m)^(?=Package: )", status)
    return "".join(one for one in stanzas if one.partition("\n")[0].removeprefix("Package: ") not in packages)


# Read after the host's own configuration, so that proxies, mirrors and keys stay the host's. Its hooks after an update
# (which clear its archive, wake its desktop) don't run.
_SETTINGS = """\
#clear APT::Update;
#clear DPkg;
Dir::State "{base}/state";
Dir::State::status "{base}/status";
Dir::Cache "{base}/cache";
Dir::Log "{base}/log";
APT::Sandbox::User "";
Acquire::Retries "2";
Acquire::http::Timeout "20";
"""


class Apt:
    """apt-get on a private state: may update, resolve and download; never touches the host's."""

    def __init__(self, base: Path, status: str | None = None) -> None:
        """`status` says what is installed, as dpkg's status file does; None: what the host has."""
        self._base = base
        for name in ("state/lists/partial", "cache/archives/partial", "log"):
            (base / name).mkdir(parents=True, exist_ok=True)
        (base / "apt.conf").write_text(_SETTINGS.format(base=base))
        self._status = Path("/var/lib/dpkg/status").read_text() if status is None else status
        (base / "status").write_text(self._status)

    def _run(self, *arguments: str, cwd: Path | None = None) -> str:
        argv = ["apt-get", "-q", f"--config-file={self._base}/apt.conf", *arguments]
        return told(f"apt-get {arguments[0]}", argv, env={**os.environ, "LC_ALL": "C"}, cwd=cwd)

    def update(self) -> None:
        """Read the archive's lists, unless they have just been read: several images are made from one reading."""
        mark = self._base / "updated"
        if not mark.exists() or time.time() - mark.stat().st_mtime > _LISTS_S:
            self._run("update")
            mark.touch()

    def plan(self, packages: Sequence[str]) -> dict[str, str]:
        """What these packages need that the host lacks. What stands in their way is left out of the private status
        (Docker's containerd.io and what depends on it), for nothing is going to be installed beside it."""
        hidden: set[str] = set()
        for _ in range(5):
            (self._base / "status").write_text(without(self._status, hidden))
            install, remove = parse_simulation(self._run("install", "--simulate", "--no-install-recommends", *packages))
            if not remove:
                return install
            hidden |= remove
        raise ArtifactError(f"apt would have to remove {', '.join(sorted(remove))}")

    def extract(self, fetch: Mapping[str, str], target: Path) -> None:
        """Download packages and unpack them into a directory."""
        with tempfile.TemporaryDirectory(dir=self._base) as fetched:
            self._run("download", *(f"{name}={version}" for name, version in fetch.items()), cwd=Path(fetched))
            for package in sorted(Path(fetched).glob("*.deb")):
                told(f"{package.name} could not be unpacked", ["dpkg-deb", "-x", package, target])


def to_fetch(plan: Mapping[str, str]) -> dict[str, str]:
    """The packages to download. Refuses what can't work from a directory beside the host's own."""
    wanted = {name: version for name, version in plan.items() if not _LEFT_OUT.match(name)}
    if broken := sorted(_MUST_BE_THE_HOSTS & wanted.keys()):
        raise ArtifactError(
            f"the packages need a newer {', '.join(broken)} than this machine has: bring it up to date "
            "(apt-get update && apt-get upgrade) and try again"
        )
    return wanted


def home() -> Path:
    release = Path("/etc/os-release")
    return cache_root() / "debian" / key([_RECIPE, *PACKAGES, release.read_text() if release.exists() else ""])


def gather(progress: Progress) -> Path:
    """The directory the packages are unpacked in."""
    return made(home(), lambda building: unpack(PACKAGES, building, progress))


def unpack(packages: Sequence[str], building: Path, progress: Progress) -> None:
    """Packages, and what they need that the host lacks, into a directory."""
    with tempfile.TemporaryDirectory(dir=building) as base:
        apt = Apt(Path(base))
        progress("reading Debian's package lists into the cache; the host's are not changed")
        apt.update()
        fetch = to_fetch(apt.plan(packages))
        progress(f"fetching {len(fetch)} packages into the cache, without installing them: {', '.join(sorted(fetch))}")
        apt.extract(fetch, building)
    # The names that update-alternatives would have made, had the maintainer scripts run.
    sbin = building / "usr" / "sbin"
    if (sbin / "xtables-nft-multi").exists():
        for name in (
            f"{family}{suffix}" for family in ("iptables", "ip6tables") for suffix in ("", "-save", "-restore")
        ):
            if not (sbin / name).exists():
                (sbin / name).symlink_to("xtables-nft-multi")


def unpack_whole(packages: Sequence[str], left_out: str, building: Path, progress: Progress) -> None:
    """Packages and everything that they need into an empty directory, which can then be the "/" of a container. What
    only their installation needs stays away, and packages whose whole name the expression `left_out` matches."""
    apt = Apt(cache_root() / "apt", status="")
    apt.update()
    unwanted = re.compile(left_out)
    fetch = {
        name: version
        for name, version in apt.plan(packages).items()
        if not _ONLY_TO_INSTALL.match(name) and not unwanted.fullmatch(name)
    }
    progress(f"fetching {len(fetch)} packages for an image: {', '.join(packages)} and what they need")
    apt.extract(fetch, building)
    for name in ("bin", "sbin", "lib", "lib64"):  # where a package still says so, it means the one in /usr
        if (building / name).is_dir():
            shutil.copytree(building / name, building / "usr" / name, symlinks=True, dirs_exist_ok=True)
            shutil.rmtree(building / name)
        (building / name).symlink_to(f"usr/{name}")
