"""Compare the lab's recovery times with default and tuned timings. It needs root, and no lab may be running.

    .venv/bin/python benchmarks/timings.py
    .venv/bin/python benchmarks/timings.py --only F-01,F-12    # only these faults
    .venv/bin/python benchmarks/timings.py --of DIR DIR        # two existing runs of `evenkeel run --timings …`

Each set of timings gets its own lab and the same faults in the same order. Both runs are saved as run.json for
`evenkeel report compare`. This takes 15 to 20 minutes, because by default a dead node's pods are replaced only after a
grace period of 40 to 50 s and a toleration of 300 s.
"""

from __future__ import annotations

import argparse
import logging
import os
import platform
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec

from evenkeel.base.result.model import Cluster, Profile, Run, State, Tool, timestamp
from evenkeel.base.result.verdict import summarize
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import catalogue
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import discovery
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import start, state, stop
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import Topology
from evenkeel.report import runs
from evenkeel.report.comparison import compare
from evenkeel.report.terminal import comparison_text

TIMINGS = ("default", "fast")
FAULTS = (
    ("pod-kill", "kill"),
    ("container-kill", ""),
    ("api-server-kill", ""),
    ("controller-manager-kill", "controller-manager"),
    ("controller-manager-kill", "scheduler"),
    ("coredns-kill", "one"),
    ("coredns-kill", "all"),
    ("etcd-member-kill", "leader"),
    ("partition", "worker"),
    ("partition", "leader"),
    ("master-power-cut", "leader"),
    ("kubelet-stop", "kubelet"),
    ("node-power-cut", ""),
)
"""Pairs of experiment and target, the quick ones first."""

PAGE = """\
# Recovery times: Kubernetes' defaults against tuned ones

Made by `benchmarks/timings.py` from two runs in the lab that ended {when}: {machine}. The clock is the prober's
(an open-loop client); times are seconds since the fault was injected. *default*
sets nothing, *fast* is `evenkeel/lab/timings.py`, where each value says what it is traded against. What is
**bold** exceeds what the lab's profile allows. Under *where the time went*: who *detected* the fault first, who *acted*
first, what was *recovered* last.

"""


def main() -> int:
    """Run the benchmark. Return 1 if the tuned lab missed a recovery objective, and 4 if it could not start."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="IDS", default="", help="ids of faults, separated by commas")
    parser.add_argument("--runs", type=Path, metavar="DIR", help="where to save the runs; default: as `evenkeel run`")
    parser.add_argument(
        "--of", nargs=2, type=Path, metavar=("DEFAULT", "FAST"), help="directories of two existing runs"
    )
    arguments = parser.parse_args()
    if arguments.of:
        compared_runs = with_common_experiments(
            [runs.read_run(runs.find_run_file(directory)) for directory in arguments.of]
        )
    else:
        try:
            Lab.open()
        except ClusterError:
            pass
        else:
            print("a lab is up; take it down first: evenkeel lab down", file=sys.stderr)
            return 4
        logging.getLogger("chaostoolkit").setLevel(logging.CRITICAL + 1)
        chosen = list(_select_experiments(arguments.only.upper().split(",") if arguments.only else []))
        if not chosen:
            print(
                f"--only {arguments.only}: none of the compared faults; see `evenkeel explain faults`", file=sys.stderr
            )
            return 4
        compared_runs = [measure(timings, chosen, runs.new_run_directory(arguments.runs)) for timings in TIMINGS]
    comparison = compare(*compared_runs)
    when = max(run.finished or run.started for run in compared_runs)
    print(PAGE.format(when=when, machine=machine(now=not arguments.of)) + comparison_text.markdown(comparison), end="")
    for side in (0, 1):
        log(comparison_text.summary(comparison, side))
    return int(bool(comparison.over_limit(TIMINGS.index("fast"))))


def with_common_experiments(compared_runs: Sequence[Run]) -> list[Run]:
    """Return the runs with only the experiments that all of them have.

    Raises:
        SystemExit: The timings of the runs are not `default` and `fast`, in that order.
    """
    if tuple(run.timings for run in compared_runs) != TIMINGS:
        raise SystemExit(
            f"--of: the timings of these runs are {[run.timings for run in compared_runs]}, not {list(TIMINGS)}"
        )
    names = [{result.name for result in run.experiments} for run in compared_runs]
    for run in compared_runs:
        run.experiments = [result for result in run.experiments if all(result.name in run_names for run_names in names)]
    return list(compared_runs)


def measure(timings: str, chosen: Sequence[tuple[str, str]], directory: Path) -> Run:
    """Run the experiments on a new lab, and save them in one run.json."""
    with temporary_lab(timings) as cluster:
        settings = runner.settings_for(cluster, allow_disruption=True, run_directory=str(directory))
        profile = settings.load_profile()
        run = Run(
            id=directory.name,
            started=timestamp(),
            tool=Tool(),
            cluster=msgspec.convert(discovery.read_facts(cluster, connect(cluster)), Cluster),
            profile=Profile(name=profile.name, values=msgspec.to_builtins(profile)),
            timings=timings,
        )
        try:
            for name, target in chosen:
                started_at = time.monotonic()
                result = runner.run(name, settings, target)
                run.experiments.append(result)
                runs.write_run(run, directory)
                log(
                    f"{timings}: {result.fault} {name} {target}: {result.verdict}, "
                    f"{time.monotonic() - started_at:.0f} s"
                )
        finally:
            runner.clean_up(settings)
    run.state = State.FINISHED
    run.finished = timestamp()
    summarize(run)
    log(f"{timings}: {runs.write_run(run, directory)}")
    return run


@contextmanager
def temporary_lab(timings: str) -> Iterator[Lab]:
    """Yield a temporary lab with three control-plane nodes, three workers and these timings."""
    home = state.home()
    start.up(home, Topology(timings=timings), prepare(log), lambda _: None)
    try:
        yield Lab.open()
    finally:
        stop.down(home)


def _select_experiments(only: Sequence[str]) -> Iterator[tuple[str, str]]:
    for name, target in FAULTS:
        if not only or catalogue.fault(name).id in only:
            yield name, target


def machine(*, now: bool) -> str:
    """Return a description of the host. With `now`, include its current load average."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    cpus = Path("/proc/cpuinfo").read_text().splitlines()
    model = next(
        (line.partition(":")[2].strip() for line in cpus if line.startswith("model name")),
        platform.machine(),
    )
    load = f"; load average at the end {', '.join(f'{average:.1f}' for average in os.getloadavg())}" if now else ""
    system = f"Linux {platform.release().partition('-')[0]}"
    return f"{os.cpu_count()} × {model}, {memory:.0f} GiB, {system}{load}"


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())
