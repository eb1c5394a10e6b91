"""Compare reading a repository with running the same helm and kustomize commands by hand.

    python benchmarks/rendering.py [--applications N] [--pairs N] [--cores N]

Half of the generated applications are charts, and half are bases with two overlays. Each pair times both ways in
alternating order. Evenkeel runs in a new process, so nothing is cached; its time is that of `read_environments`, which
includes parsing and building the snapshots, but not the start of Python. The commands by hand run one after the other,
so both are confined to one core unless `--cores` says otherwise. The output is Markdown.
"""

from __future__ import annotations

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from benchmarks import audit, corpus
from evenkeel.artifacts import renderers
from evenkeel.kube.objects.workload import Deployment
from evenkeel.sources import sandbox
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions

SERVICES_PER_APPLICATION = 3
OVERLAYS = ("staging", "production")


def write_repository(root: Path, applications: int) -> list[list[str]]:
    """Write the applications, and return the commands that render them."""
    files: dict[str, str] = {}
    commands = []
    for application in range(applications):
        numbers = range(application * SERVICES_PER_APPLICATION, (application + 1) * SERVICES_PER_APPLICATION)
        services = {f"{corpus.name(number)}.yaml": yaml.safe_dump_all(corpus.manifests(number)) for number in numbers}
        name = f"app-{application}"
        if application % 2:
            files[f"charts/{name}/Chart.yaml"] = f"apiVersion: v2\nname: {name}\nversion: 1.0.0\n"
            files[f"charts/{name}/values.yaml"] = "enabled: true\n"
            for file, text in services.items():
                files[f"charts/{name}/templates/{file}"] = "{{ if .Values.enabled }}\n" + text + "{{ end }}\n"
            commands.append(["helm", "template", name, f"charts/{name}"])
            continue
        files |= {f"apps/{name}/base/{file}": text for file, text in services.items()}
        files[f"apps/{name}/base/kustomization.yaml"] = yaml.safe_dump({"resources": list(services)})
        for overlay in OVERLAYS:
            fields = {"resources": ["../../base"], "namespace": overlay}
            files[f"apps/{name}/overlays/{overlay}/kustomization.yaml"] = yaml.safe_dump(fields)
            commands.append(["kustomize", "build", f"apps/{name}/overlays/{overlay}"])
    sandbox.write_files(root, {name: text.encode() for name, text in files.items()})
    return commands


def time_by_hand(root: Path, commands: list[list[str]]) -> tuple[float, int]:
    """Return the seconds that the commands take, and the number of Deployments that they print."""
    argvs = [[str(renderers.find(program) or program), *arguments] for program, *arguments in commands]
    started_at = time.perf_counter()
    outputs = [subprocess.run(argv, cwd=root, capture_output=True, check=True).stdout for argv in argvs]
    return time.perf_counter() - started_at, sum(output.count(b"\nkind: Deployment\n") for output in outputs)


def time_evenkeel(root: Path) -> tuple[float, int]:
    """Return the seconds that `read_environments` takes, and the number of Deployments that it finds."""
    started_at = time.perf_counter()
    environments = read_environments([root], RenderOptions(root=root))
    elapsed_s = time.perf_counter() - started_at
    return elapsed_s, sum(len(environment.snapshot.objects.get(Deployment, ())) for environment in environments)


def time_pair(root: Path, commands: list[list[str]], *, by_hand_first: bool) -> tuple[float, float]:
    """Return the seconds by hand and with Evenkeel."""
    by_hand = time_by_hand(root, commands) if by_hand_first else None
    with ProcessPoolExecutor(1, get_context("spawn")) as pool:
        evenkeel_s, found = pool.submit(time_evenkeel, root).result()
    by_hand_s, printed = by_hand or time_by_hand(root, commands)
    if found != printed:
        raise SystemExit(f"Evenkeel found {found} of {printed} Deployments, so its time says nothing")
    return by_hand_s, evenkeel_s


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--applications", type=int, default=40)
    parser.add_argument("--pairs", type=int, default=7)
    parser.add_argument("--cores", type=int, default=1)
    arguments = parser.parse_args()
    print(f"{audit.machine()}\n")
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[: arguments.cores])
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory).resolve()
        commands = write_repository(root, arguments.applications)
        time_by_hand(root, commands)  # loads the programs into the page cache
        pairs = [time_pair(root, commands, by_hand_first=index % 2 == 0) for index in range(arguments.pairs)]
    ratios = [evenkeel_s / by_hand_s for by_hand_s, evenkeel_s in pairs]
    by_hand_s, evenkeel_s = map(statistics.median, zip(*pairs, strict=True))
    print("| commands | cores | by hand | Evenkeel | median ratio | range of the pairs |")
    print("| --- | --- | --- | --- | --- | --- |")
    print(
        f"| {len(commands)} | {arguments.cores} | {by_hand_s:.2f} s | {evenkeel_s:.2f} s "
        f"| {statistics.median(ratios):.2f} | {min(ratios):.2f} to {max(ratios):.2f} |"
    )


if __name__ == "__main__":
    main()
