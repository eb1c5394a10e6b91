"""The content of each image that is built without a registry: same paths, users and entry points as the original."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError, Artifacts
from evenkeel.lab.artifacts.dockersave import TMP, File, Recipe

# Without it nft calls protocols by number when it lists what is there, and kube-proxy, which knows them by name, takes
# every rule of an earlier kube-proxy for a stale one: after a restart the node's Services are gone.
_PROTOCOLS = File(
    text="ip 0 IP\nicmp 1 ICMP\ntcp 6 TCP\nudp 17 UDP\nipv6-icmp 58 IPv6-ICMP\nsctp 132 SCTP\n", mode=0o644
)


def recipes(supply: Artifacts) -> list[Recipe]:
    """All of the lab's images."""
    references, programs = supply.images, supply.programs
    libraries = closure(supply, programs["stress"])

    def built(name: str) -> File:
        return File(source=supply.binaries / name)

    def by_path(short: str, *names: str, tools: Mapping[str, File] = {}) -> Recipe:
        """Static pods and kubeadm's manifests start these by name, from PATH."""
        files = {f"/usr/local/bin/{name}": built(name) for name in names}
        return Recipe(
            reference=references[short],
            files={**libraries, **files, **tools},  # C's library: Kubernetes of conda-forge asks for its loader
            directories={**TMP, "/run": 0o755},
            entrypoint=(f"/usr/local/bin/{names[0]}",),
        )

    tools = {f"/usr/sbin/{name}": File(source=programs[name]) for name in ("nft", "conntrack")}
    tools |= closure(supply, programs["nft"], programs["conntrack"])
    return [
        by_path("kube-apiserver", "kube-apiserver"),
        by_path("kube-controller-manager", "kube-controller-manager"),
        by_path("kube-scheduler", "kube-scheduler"),
        # Writes its rules with nft and flushes flows with conntrack.
        by_path("kube-proxy", "kube-proxy", tools={**tools, "/etc/protocols": _PROTOCOLS}),
        by_path("etcd", "etcd", "etcdctl", "etcdutl"),
        Recipe(
            reference=references["coredns"],
            # Runs as nobody of importance and binds port 53: the capability is the file's, as in the released image.
            files={"/coredns": File(source=supply.binaries / "coredns", capability="cap_net_bind_service")},
            user="65532:65532",
            entrypoint=("/coredns",),
        ),
        Recipe(
            reference=references["pause"],
            # `catatonit -P` waits and reaps, as pause does, in 0.7 MB of memory; agnhost's pause takes 42 MB.
            files={"/pause": File(source=programs["catatonit"])},
            user="65535:65535",
            entrypoint=("/pause", "-P"),
        ),
        Recipe(
            reference=references["metrics-server"],
            files={"/metrics-server": built("metrics-server")},
            user="65534",
            entrypoint=("/metrics-server",),
        ),
        Recipe(
            reference=references["agnhost"],
            files={"/agnhost": built("agnhost")},
            links={"/agnhost-2": "agnhost"},
            directories={**TMP, "/uploads": 0o755},
            entrypoint=("/agnhost",),
            cmd=("pause",),
        ),
        Recipe(
            reference=references["resource-consumer"],
            files={
                "/consumer": built("resource-consumer"),
                "/consume-cpu/consume-cpu": built("consume-cpu"),
                "/usr/bin/stress": File(source=programs["stress"]),  # what it consumes memory with
                **libraries,
            },
            entrypoint=("/consumer",),
        ),
    ]


_RESOLVED = re.compile(r"^\s*(?P<name>\S+) => (?P<path>/\S+) \(0x", re.M)
_LOADER = re.compile(r"^\s*(?P<path>/\S*/ld-linux\S*) \(0x", re.M)


def parse_ldd(output: str) -> tuple[dict[str, Path], Path]:
    """The shared libraries a program needs (name → file) and its loader."""
    loader = _LOADER.search(output)
    if "not found" in output or loader is None:
        raise ArtifactError(f"a shared library is missing: {output.strip()[:300]}")
    return {m["name"]: Path(m["path"]) for m in _RESOLVED.finditer(output)}, Path(loader["path"])


def closure(supply: Artifacts, *programs: Path, beside: Path = Path("/none")) -> dict[str, File]:
    """The shared libraries of programs, where the loader looks for them in an image that has nothing else. A wheel's
    own lie in the folder `beside` and are found from there."""
    done = subprocess.run(["ldd", *programs], env=supply.environment(), capture_output=True, text=True, check=False)
    said = (done.stdout + done.stderr).splitlines()
    libraries, loader = parse_ldd("\n".join(line for line in said if f"=> {beside}/" not in line))
    # The multiarch directory is the one the loader itself searches, wherever the library lay here.
    multiarch = next((str(p.parent) for n, p in libraries.items() if n.startswith("libc.so")), "/usr/lib")
    files = {f"{multiarch}/{name}": File(source=path.resolve()) for name, path in libraries.items()}
    return {**files, str(loader): File(source=loader.resolve())}
