"""Describes the images that are built without a registry. Their paths, users and entry points match the originals."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

from evenkeel.lab.artifacts.artifacts import ArtifactError, Artifacts
from evenkeel.lab.artifacts.dockersave import TMP, File, Recipe

# Without /etc/protocols, nft lists protocols by number. kube-proxy expects names, so after a restart it considers all
# existing rules stale, and the node's Services stop working.
_PROTOCOLS = File(
    text="ip 0 IP\nicmp 1 ICMP\ntcp 6 TCP\nudp 17 UDP\nipv6-icmp 58 IPv6-ICMP\nsctp 132 SCTP\n", mode=0o644
)


def recipes(artifacts: Artifacts) -> list[Recipe]:
    """Return the recipes of all images that every lab needs."""
    references = artifacts.images
    programs = artifacts.programs
    libraries = shared_libraries(artifacts, programs["stress"])

    def built(name: str) -> File:
        return File(source=artifacts.binaries / name)

    def by_path(short_name: str, *names: str, tools: Mapping[str, File] = {}) -> Recipe:
        """Static pods and kubeadm's manifests start these by name, from PATH."""
        files = {f"/usr/local/bin/{name}": built(name) for name in names}
        return Recipe(
            reference=references[short_name],
            files={**libraries, **files, **tools},  # conda-forge's Kubernetes needs the C library's loader
            directories={**TMP, "/run": 0o755},
            entrypoint=(f"/usr/local/bin/{names[0]}",),
        )

    tools = {f"/usr/sbin/{name}": File(source=programs[name]) for name in ("nft", "conntrack")}
    tools |= shared_libraries(artifacts, programs["nft"], programs["conntrack"])
    shell = {f"/bin/{name}": File(source=programs[name].resolve()) for name in ("sh", "sleep")}
    shell |= shared_libraries(artifacts, programs["sh"], programs["sleep"])
    return [
        by_path("kube-apiserver", "kube-apiserver"),
        by_path("kube-controller-manager", "kube-controller-manager"),
        by_path("kube-scheduler", "kube-scheduler"),
        # Writes its rules with nft and flushes flows with conntrack.
        by_path("kube-proxy", "kube-proxy", tools={**tools, "/etc/protocols": _PROTOCOLS}),
        by_path("etcd", "etcd", "etcdctl", "etcdutl"),
        Recipe(
            reference=references["coredns"],
            # It runs unprivileged and binds port 53 through a file capability, as in the official image.
            files={"/coredns": File(source=artifacts.binaries / "coredns", capability="cap_net_bind_service")},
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
            files={"/agnhost": built("agnhost"), **shell},  # the official image is based on Alpine, so it has a shell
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
                "/usr/bin/stress": File(source=programs["stress"]),  # used to consume memory
                **libraries,
            },
            entrypoint=("/consumer",),
        ),
    ]


_RESOLVED = re.compile(r"^\s*(?P<name>\S+) => (?P<path>/\S+) \(0x", re.M)
_LOADER = re.compile(r"^\s*(?P<path>/\S*/ld-linux\S*) \(0x", re.M)


def parse_ldd(output: str) -> tuple[dict[str, Path], Path]:
    """Return the shared libraries (name → file) and the dynamic loader in the output of ldd.

    Raises:
        ArtifactError: A library or the loader is missing.
    """
    loader = _LOADER.search(output)
    if "not found" in output or loader is None:
        missing = dict.fromkeys(re.findall(r"(\S+) => not found", output))
        raise ArtifactError(f"a shared library is missing: {', '.join(missing) or output.strip()[:300]}")
    return {m["name"]: Path(m["path"]) for m in _RESOLVED.finditer(output)}, Path(loader["path"])


def shared_libraries(
    artifacts: Artifacts, *programs: Path, bundled_dir: Path = Path("/none"), first_dir: Path | None = None
) -> dict[str, File]:
    """Return the programs' shared libraries and loader as image files, at the paths where the loader searches.

    Libraries under `bundled_dir` are skipped: wheels bundle them and find them there. `first_dir` is searched first.

    Raises:
        ArtifactError: A library is missing.
    """
    env = artifacts.environment()
    env["LD_LIBRARY_PATH"] = ":".join(str(path) for path in (first_dir, env.get("LD_LIBRARY_PATH")) if path)
    result = subprocess.run(["ldd", *programs], env=env, capture_output=True, text=True, check=False)
    lines = (result.stdout + result.stderr).splitlines()
    libraries, loader = parse_ldd("\n".join(line for line in lines if f"=> {bundled_dir}/" not in line))
    # The loader searches the multiarch directory, wherever a library is on this machine.
    multiarch = next(
        (
            str(library_path.parent)
            for library_name, library_path in libraries.items()
            if library_name.startswith("libc.so")
        ),
        "/usr/lib",
    )
    files = {f"{multiarch}/{name}": File(source=path.resolve()) for name, path in libraries.items()}
    return {**files, str(loader): File(source=loader.resolve())}
