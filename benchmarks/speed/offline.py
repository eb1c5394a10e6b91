"""Times the commands that need no cluster, on a small and a large repository and on the runs that they save."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

from benchmarks import corpus
from benchmarks.speed.commands import log, timed

COMMANDS = (  # each may use the files of those before it
    "evenkeel audit manifests --run-dir runs/first",
    "pytest --evenkeel --manifests manifests --run-dir runs/second",
    "evenkeel fix manifests",
    "evenkeel report show runs/first",
    "evenkeel report show runs/first -o html,junit,markdown,allure,sarif,csv --out reports",
    "evenkeel report compare runs/first runs/second",
    "evenkeel report history runs",
    "evenkeel report join runs/first runs/second --out joined",
    "evenkeel report evidence runs/first runs/second --key key --by Ann --out evidence.zip",
    "evenkeel report verify evidence.zip --signers signers",
    "evenkeel init manifests",
    "evenkeel explain",
    "evenkeel cluster role",
)


def table(directory: Path, sizes: Sequence[int]) -> list[str]:
    """Return the lines of a Markdown table, with a column for each number of services."""
    columns = [_measure(directory / f"commands-{services}", services) for services in sizes]
    rows = [
        ["Command", *(f"{services:,} services" for services in sizes)],
        ["---", *("--:" for _ in sizes)],
        *([f"`{line}`", *(f"{seconds[line]:.1f} s" for seconds in columns)] for line in COMMANDS),
    ]
    return [f"| {' | '.join(cells)} |" for cells in rows]


def _measure(directory: Path, services: int) -> dict[str, float]:
    log(f"running each command on {services:,} services")
    corpus.write(directory / "manifests", services)
    (directory / "pytest.ini").touch()
    subprocess.run(["ssh-keygen", "-q", "-ted25519", "-N", "", "-f", directory / "key"], check=True)
    (directory / "signers").write_text(f"Ann {(directory / 'key.pub').read_text()}")
    return {line: timed(line.split(), directory).seconds for line in COMMANDS}
