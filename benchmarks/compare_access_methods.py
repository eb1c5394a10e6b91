"""Compare the outages of the same faults when they are injected through a kubeconfig and SSH, and through the lab.

    evenkeel lab up
    python benchmarks/compare_access_methods.py --runs DIR --rounds 4 F-15 F-16 F-33

The two methods alternate, so that both see the same host load. The output has each longest outage and the difference of
the means with its 95 % confidence interval. Completed runs are reused, so rounds can be added later.
"""

from __future__ import annotations

import argparse
import subprocess
import sys
from collections.abc import Sequence
from math import sqrt
from pathlib import Path
from statistics import fmean, variance

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from benchmarks.faults import CONCLUSIVE_VERDICTS, longest_outage_target
from evenkeel.chaos.faults import catalogue
from evenkeel.report import runs

METHODS = {"kubeconfig": ("benchmarks/faults_by_kubeconfig.py",), "lab": ("benchmarks/faults.py", "--cluster=lab")}
# Student's t for 95 %, by the number of rounds: for two samples of that size.
STUDENT_T = {2: 4.30, 3: 2.78, 4: 2.45, 5: 2.31, 6: 2.23, 7: 2.18, 8: 2.14}
TABLE_HEADER = """\
| fault | kubeconfig | lab | difference | within the error bar |
| --- | --- | --- | --: | --- |
"""


def main() -> int:
    """Run the benchmark. Return 1 if the methods differ by more than the confidence interval."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("faults", nargs="+", metavar="ID[:TARGET]")
    parser.add_argument("--runs", type=Path, required=True, metavar="DIR")
    parser.add_argument("--rounds", type=int, default=4, choices=STUDENT_T)
    arguments = parser.parse_args()
    for number in range(arguments.rounds):
        for method, command in METHODS.items():
            options = ("--runs", arguments.runs / f"{method}-{number}", "--only", *arguments.faults)
            subprocess.run([sys.executable, *command, *options], stdout=subprocess.DEVNULL, check=False)
    outages = {
        method: [_outages(arguments.runs / f"{method}-{n}") for n in range(arguments.rounds)] for method in METHODS
    }
    print(TABLE_HEADER, end="")
    agreements = [_row(fault.partition(":")[0], *outages.values()) for fault in arguments.faults]
    return int(not all(agreements))


def _outages(folder: Path) -> dict[str, float]:
    """Return the longest API outage in seconds for each fault that has a verdict."""
    run = runs.read_run(folder / "run.json")
    evaluated = [experiment for experiment in run.experiments if experiment.verdict in CONCLUSIVE_VERDICTS]
    request_results = {
        experiment.fault: longest_outage_target(experiment, "api-read", "api-write") for experiment in evaluated
    }
    return {fault: request.longest_outage_s for fault, request in request_results.items() if request}


def _row(fault: str, *methods: Sequence[dict[str, float]]) -> bool:
    """Print the fault's row, and return whether the two methods agree."""
    by_kubeconfig, by_lab = ([outages[fault] for outages in rounds if fault in outages] for rounds in methods)
    difference = fmean(by_kubeconfig) - fmean(by_lab)
    sample_size = min(len(by_kubeconfig), len(by_lab))
    error_bar = STUDENT_T[sample_size] * sqrt((variance(by_kubeconfig) + variance(by_lab)) / sample_size)
    agree = abs(difference) <= error_bar
    columns = (", ".join(f"{seconds:.1f}" for seconds in sorted(outages)) for outages in (by_kubeconfig, by_lab))
    title = catalogue.fault(fault).title
    agreement = "yes" if agree else "no"
    print(f"| {fault} {title} | {' | '.join(columns)} | {difference:+.1f} s ± {error_bar:.1f} | {agreement} |")
    return agree


if __name__ == "__main__":
    raise SystemExit(main())
