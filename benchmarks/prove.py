"""Time `evenkeel prove` on applications that reproduce public incidents, and check that its runs agree.

    python benchmarks/prove.py [--runs 2] [--alone] [CASE ...]

It needs a lab that is up. Each run installs the broken variants anew. A fault's overhead is the time from the end of
the previous fault until its injection: the watch for late damage, any restart, the planning and the baseline. The exit
code is 1 if the runs confirmed different weaknesses. With `--alone`, each case also gets a run of its own, and those
runs together must confirm the same.
"""

from __future__ import annotations

import argparse
import re
import sys
import tempfile
import time
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks.audit import machine  # noqa: E402
from evenkeel.base.result.model import Experiment, parse_timestamp  # noqa: E402
from evenkeel.lab.lab import Lab  # noqa: E402
from tests.lab import incidents  # noqa: E402
from tests.lab.incidents import proving  # noqa: E402

CASES = (
    "haproxy-hard-stop",
    "logins-kept-in-memory",
    "nginx-stale-pod-ips",
    "readiness-checks-shared-cache",
    "ready-before-warm-up",
)


def planned_s(output: str) -> float:
    """Return the duration that `prove` announced with its plan."""
    found = re.search(r"in\s+about\s+(\d+)\s+(s|min)\b", output)
    assert found is not None, output
    return int(found[1]) * (60 if found[2] == "min" else 1)


def overheads_s(experiments: Sequence[Experiment]) -> list[float]:
    """Return the time between each two faults."""
    return [
        (parse_timestamp(later.injected) - parse_timestamp(ended)).total_seconds()
        for earlier, later in pairwise(experiments)
        if later.injected and (ended := earlier.healthy or earlier.healed)
    ]


def measure(lab: Lab, cases: Sequence[str], directory: Path) -> set[tuple[str, str, str]]:
    """Run `prove` on the broken variants, print its row, and return the confirmed weaknesses."""
    with incidents.installed(lab, cases, "broken"):
        started = time.monotonic()
        proof = proving.prove(directory, cases)
        seconds = time.monotonic() - started
    overheads = overheads_s(proof.run.experiments)
    confirmed = ", ".join(f"{kind} in {service}" for kind, service, _ in sorted(proof.confirmed))
    print(
        f"| {directory.name} | {seconds:.0f} s | {seconds / planned_s(proof.output):.1f} "
        f"| {len(proof.run.experiments)} | {median(overheads):.0f} s | {max(overheads):.0f} s | {confirmed} |",
        flush=True,
    )
    return set(proof.confirmed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=CASES, metavar="CASE", help=", ".join(incidents.CAUSES))
    parser.add_argument("--runs", type=int, default=2)
    parser.add_argument("--alone", action="store_true", help="also run each case without the others")
    arguments = parser.parse_args()
    lab = Lab.open()
    folder = Path(tempfile.mkdtemp(prefix="evenkeel-prove-"))
    print(f"{machine()}. The runs are in {folder}.\n")
    print("| run | took | of its plan | faults | overhead, median | longest | confirmed |")
    print("| --: | --: | --: | --: | --: | --: | --- |", flush=True)
    results = [measure(lab, arguments.cases, folder / str(number)) for number in range(1, arguments.runs + 1)]
    if arguments.alone:
        results.append({weakness for case in arguments.cases for weakness in measure(lab, [case], folder / case)})
    return int(any(confirmed != results[0] for confirmed in results))


if __name__ == "__main__":
    sys.exit(main())
