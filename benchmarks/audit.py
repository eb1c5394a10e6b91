"""Measure the time and memory of an audit of 100 to 5,000 services, compared with a lower bound and other tools.

    python benchmarks/audit.py [--services 100 1000 5000] [--times 3] [--kube-score FILE]
                               [--live 1000 5000] [--popeye FILE]

The input is synthetic (benchmarks/corpus.py, benchmarks/cluster_objects.py). Manifests are a directory with one file
per service. A cluster is a replay server for LIST requests (benchmarks/replay.py), so any size can be measured
anywhere. With `--live` it is a real API server (benchmarks/apiserver.py).

Each figure is the best of `--times` runs; other tools run once. Python's bytecode is cached, except in the rows "no
bytecode", which compile every module, also those of the standard library. The output is Markdown.
"""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import psutil
import yaml

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks import apiserver, corpus, populate, replay  # noqa: E402
from benchmarks.measure import Cost, best  # noqa: E402

EVENKEEL = Path(sys.executable).with_name("evenkeel")
FLOOR_COMMAND: list[str | Path] = [sys.executable, str(ROOT / "benchmarks" / "floor.py")]
NO_BYTECODE = ["env", "PYTHONDONTWRITEBYTECODE=1", f"PYTHONPYCACHEPREFIX={os.devnull}"]
PYTEST_COMMAND = [  # as in a project that has no other plugins
    *(sys.executable, "-m", "pytest", f"--config-file={os.devnull}", "-pno:cacheprovider"),
    *("--disable-plugin-autoload", "-pevenkeel.plugin", "--evenkeel"),
]
EXAMPLE = ROOT / "examples" / "four-layers"


def measure_audit(*options: str, times: int) -> Cost:
    return best([EVENKEEL, "audit", *options, "--output", "json"], times)


def print_row(subject: str, tool: str, cost: Cost, floor: Cost | None) -> None:
    ratio = f"{cost.cpu_s / floor.cpu_s:.2f}" if floor else ""
    numbers = f"{cost.wall_s:.2f} | {cost.cpu_s:.2f} | {ratio} | {cost.memory_mib:.0f}"
    print(f"| {subject} | {tool} | {numbers} |", flush=True)


def print_header() -> None:
    print("| what | who | wall s | CPU s | CPU ÷ floor | peak MiB |\n| --- | --- | --- | --- | --- | --- |", flush=True)


def benchmark_manifests(services: int, times: int, kube_score: str | None) -> None:
    with tempfile.TemporaryDirectory(prefix="evenkeel-corpus-") as folder:
        documents, size = corpus.write(Path(folder), services)
        subject = f"{services:,} services: {documents:,} documents, {size / 1e6:.1f} MB"
        floor = best([*FLOOR_COMMAND, "manifests", folder], times)
        print_row(subject, "floor", floor, floor)
        print_row(subject, "evenkeel", measure_audit(folder, times=times), floor)
        print_row(subject, "evenkeel, no bytecode", best([*NO_BYTECODE, EVENKEEL, "audit", folder], times), floor)
        print_row(subject, "pytest --evenkeel", best([*PYTEST_COMMAND, f"--manifests={folder}"], times), floor)
        if kube_score:
            files = sorted(str(path) for path in Path(folder).rglob("*.yaml"))
            print_row(subject, "kube-score", best([kube_score, "score", "--output-format", "ci", *files], 1), floor)


@contextmanager
def kubeconfig(address: str) -> Iterator[str]:
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "replay",
        "clusters": [{"name": "replay", "cluster": {"server": address}}],
        "users": [{"name": "nobody", "user": {}}],
        "contexts": [{"name": "replay", "context": {"cluster": "replay", "user": "nobody"}}],
    }
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        yaml.safe_dump(content, file)
        file.flush()
        yield file.name


def benchmark_replay(services: int, times: int) -> None:
    pods = sum(corpus.replicas(number) for number in range(services))
    with replay.serving(services) as (address, size), kubeconfig(address) as file:
        subject = f"{services:,} services, {pods:,} pods: {size / 1e6:.0f} MB of LISTs"
        floor = best([*FLOOR_COMMAND, "cluster", address], times)
        print_row(subject, "floor", floor, floor)
        print_row(subject, "evenkeel", measure_audit("--kubeconfig", file, "--profile", "managed", times=times), floor)


def benchmark_api_server(services: int, times: int, popeye: str | None) -> None:
    with apiserver.running() as server:
        pods = populate.populate(server, services)
        list_mb = sum(populate.size(server)) / 1e6
        subject = f"{services:,} services, {pods:,} pods in a real API server: {list_mb:.0f} MB of LISTs"
        floor = best([*FLOOR_COMMAND, "cluster", server.address, server.token, server.authority], times)
        print_row(subject, "floor", floor, floor)
        options = ("--kubeconfig", str(server.kubeconfig), "--profile", "managed")
        print_row(subject, "evenkeel", measure_audit(*options, times=times), floor)
        if popeye:
            popeye_options = [
                "--kubeconfig",
                server.kubeconfig,
                "--all-namespaces",
                "--out",
                "json",
                "--force-exit-zero",
            ]
            print_row(subject, "popeye", best([popeye, *popeye_options], 1), floor)


def machine() -> str:
    """Return a description of the host's CPUs, memory, Python version and load average."""
    name = next(
        (
            line.partition(":")[2].strip()
            for line in Path("/proc/cpuinfo").read_text().splitlines()
            if "model name" in line
        ),
        platform.processor(),
    )
    memory = psutil.virtual_memory().total / 2**30
    load = ", ".join(f"{value:.1f}" for value in psutil.getloadavg())
    processors = len(os.sched_getaffinity(0))
    return f"{processors} × {name}, {memory:.0f} GiB, Python {platform.python_version()}; load average before: {load}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--services", type=int, nargs="*", default=[100, 1000, 5000])
    parser.add_argument("--times", type=int, default=3)
    parser.add_argument(
        "--kube-score", default=shutil.which("kube-score"), help="path of the binary; the tool is skipped without it"
    )
    parser.add_argument(
        "--live", type=int, nargs="*", default=[], help="numbers of services to create in a real API server"
    )
    parser.add_argument(
        "--popeye", default=shutil.which("popeye"), help="path of the binary; the tool is skipped without it"
    )
    arguments = parser.parse_args()
    print(f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC, {machine()}\n")
    print_header()
    print_row("examples/four-layers", "evenkeel", measure_audit(str(EXAMPLE), times=arguments.times), None)
    for services in arguments.services:
        benchmark_manifests(services, arguments.times, arguments.kube_score)
    for services in arguments.services:
        benchmark_replay(services, arguments.times)
    for services in arguments.live:
        benchmark_api_server(services, arguments.times, arguments.popeye)


if __name__ == "__main__":
    main()
