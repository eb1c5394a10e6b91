"""Measure the time and memory of `evenkeel audit --fleet` on many clusters of 1,000 pods each.

    python benchmarks/fleet.py [--clusters 100] [--services 400]

The clusters are simulated by one local replay server (benchmarks/replay.py), which also uses CPU. The output is
Markdown.
"""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
from datetime import UTC, datetime
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks import audit, corpus, measure, replay  # noqa: E402


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clusters", type=int, default=100)
    parser.add_argument("--services", type=int, default=400, help="services per cluster; 400 services have 1,000 pods")
    arguments = parser.parse_args()
    pods = sum(corpus.replicas(number) for number in range(arguments.services))
    print(f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC, {audit.machine()}:\n")
    print("| simulated clusters | pods of each | wall s | CPU s | peak MiB | exit code |")
    print("| --- | --- | --- | --- | --- | --- |")
    with (
        replay.serving(arguments.services) as (address, _),
        audit.kubeconfig(address) as file,
        tempfile.TemporaryDirectory(prefix="evenkeel-fleet-") as folder,
    ):
        kubeconfigs = Path(folder) / "kubeconfigs"
        kubeconfigs.mkdir()
        for number in range(arguments.clusters):
            shutil.copy(file, kubeconfigs / f"cluster-{number:03}.yaml")
        options = ("--kubeconfigs", kubeconfigs, "--run-dir", Path(folder) / "runs", "--profile", "managed")
        cost = measure.run([sys.executable, "-m", "evenkeel", "audit", "--fleet", *options])
    numbers = f"{cost.wall_s:.0f} | {cost.cpu_s:.0f} | {cost.memory_mib:.0f} | {cost.exit_code}"
    print(f"| {arguments.clusters} | {pods:,} | {numbers} |")


if __name__ == "__main__":
    main()
