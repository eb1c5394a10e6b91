"""Time `evenkeel report history` on a year of synthetic nights, with an empty index and with a full one.

    python -m benchmarks.history [--nights 365] [--tests 500]

Three in ten tests are faults with a recovery time, and the others are controls. About one result in fifty fails.
"""

from __future__ import annotations

import argparse
import random
import sys
import tempfile
from pathlib import Path

from msgspec.structs import replace

from benchmarks.speed.commands import timed
from evenkeel.base.result.model import Run, Verdict
from tests.report.history.synthetic_runs import nightly_run, replica_control, takeover, write_runs


def night(days_ago: int, tests: int, rng: random.Random) -> Run:
    faults = tests * 3 // 10
    failed = [rng.random() < 0.02 for _ in range(tests - faults)]
    results = (replica_control(Verdict.FAIL, "Deployment shop/web"), replica_control(Verdict.PASS))
    run = nightly_run(-days_ago, controls=[replace(results[not fails], id=f"T-{n}") for n, fails in enumerate(failed)])
    run.experiments = [
        replace(takeover(rng.gauss(5, 0.3)), application=f"Deployment shop/web-{n}") for n in range(faults)
    ]
    return run


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nights", type=int, default=365)
    parser.add_argument("--tests", type=int, default=500)
    options, rng = parser.parse_args(), random.Random(1)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_runs(folder / "runs", (night(days_ago, options.tests, rng) for days_ago in range(options.nights)))
        start_s = timed(["evenkeel", "--version"], folder).seconds
        for index in ("empty", "full"):
            seconds = timed(["evenkeel", "report", "history", "runs", f"--last={options.nights}"], folder).seconds
            sys.stdout.write(f"{index} index: {seconds:.1f} s, {seconds / start_s:.0f} times `evenkeel --version`\n")


if __name__ == "__main__":
    main()
