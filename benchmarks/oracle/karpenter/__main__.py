"""Compare the failure matrix's `upgrade` cells with what the real Karpenter does to random NodePools.

    python -m benchmarks.oracle.karpenter record DIRECTORY 1001 1002 1003 --parallel 3   # slow; needs no root
    python -m benchmarks.oracle.karpenter compare DIRECTORY                              # fast

`compare` exits with 1 if a cell is a false ok.
docs/explanation/measurements.md describes the method.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from benchmarks.oracle import recording
from benchmarks.oracle.comparison import Verdict
from benchmarks.oracle.karpenter import comparison, generator, recorder
from benchmarks.oracle.karpenter.recording import Rotations
from benchmarks.oracle.recorder import progress
from evenkeel.audit.rehearsal import binaries
from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.base.timing.waiting import map_in_threads


def record(arguments: argparse.Namespace) -> int:
    """Record each seed on a local control plane of its own."""
    programs = binaries.obtain(progress) | binaries.obtain_karpenter(progress)

    def record_seed(seed: int) -> bool:
        try:
            with ControlPlane(programs) as plane:
                for so_far in recorder.record(plane, generator.generate(seed), arguments.searches):
                    recording.save(so_far, arguments.directory / f"seed-{seed}{recording.SUFFIX}")
        except RehearsalError as error:
            progress(f"seed-{seed}: not recorded to the end: {error}")
            return False
        return True

    return int(not all(map_in_threads(record_seed, arguments.seeds, arguments.parallel)))


def compare(arguments: argparse.Namespace) -> int:
    """Print each cell that a recording contradicts, and a summary."""
    paths = sorted(arguments.directory.glob(f"*{recording.SUFFIX}"))
    if not paths:
        sys.exit(f"{arguments.directory}: no recording; make one with the command `record`")
    cells = [cell for path in paths for cell in comparison.compare(recording.load_as(path, Rotations))]
    for cell in cells:
        if arguments.all or cell.verdict is not Verdict.AGREE:
            print(comparison.describe(cell))
    print(comparison.summarize(cells))
    return int(any(cell.verdict is Verdict.FALSE_OK for cell in cells))


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        "python -m benchmarks.oracle.karpenter",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    subparsers = parser.add_subparsers(required=True)
    parsers = {}
    for command in (record, compare):
        parsers[command] = subparsers.add_parser(command.__name__, help=command.__doc__, description=command.__doc__)
        parsers[command].set_defaults(command=command)
        parsers[command].add_argument("directory", type=Path)
    parsers[record].add_argument("seeds", type=int, nargs="+")
    parsers[record].add_argument("--parallel", type=int, default=1, help="how many seeds are recorded side by side")
    parsers[record].add_argument("--searches", type=int, default=40, help="how many runs look for further outages")
    parsers[compare].add_argument("--all", action="store_true", help="print every cell")
    return parser


if __name__ == "__main__":
    parsed = _parser().parse_args()
    try:
        sys.exit(parsed.command(parsed))
    except RehearsalError as error:
        sys.exit(str(error))
