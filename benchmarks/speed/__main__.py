"""Time jobs against their aims, check `prove` on known weaknesses, or show where a run's time went.

    python -m benchmarks.speed table [ROW ...] [--context kind-NAME] [--runs DIR] [--rounds 3]
    python -m benchmarks.speed cases [CASE ...] [--variant broken fixed] [--together 5] [--scenario NAMES] [--time 60m]
                                     [--overloaded]
    python -m benchmarks.speed commands [--services 100 1000] [--runs DIR]
    python -m benchmarks.speed breakdown RUN_DIRECTORY ... [--faults]

`table` and `cases` need Linux, root, Docker and kind. Without --context, they create a cluster and delete it again.
Progress goes to standard error, and the results to standard output and to results.md beside the runs, which are kept.
The exit code is 1 if a job failed, an aim was missed, or a run did not confirm exactly the known weaknesses.
"""

from __future__ import annotations

import argparse
import shlex
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import batched
from pathlib import Path
from statistics import median
from typing import NamedTuple

from benchmarks import corpus
from benchmarks.audit import machine
from benchmarks.speed import breakdown, cases, cluster, offline, pod_kills
from benchmarks.speed.commands import BenchmarkError, log, timed
from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base.result.verdict import EXIT_FAILED
from evenkeel.chaos.history.history_file import HistoryError
from evenkeel.chaos.safety import interrupt
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.report.runs import NoRunError
from tests.documentation import tutorial
from tests.lab import incidents
from tests.lab.incidents.proving import ON_PODS

ERRORS = (BenchmarkError, ClusterError, ArtifactError, NoRunError, HistoryError)


class Job(NamedTuple):
    title: str
    aim: float  # seconds; for a pod kill, a multiple of Chaos Toolkit's time
    cases: Sequence[str] = ()


JOBS = {
    "pytest": Job("Kill a pod and verify the recovery, in pytest", 1),
    "fault": Job("The same by `prove --fault`, with probe pods", 2),
    "web": Job("A web service and its database", 5 * 60, ["pool-keeps-dead-connections"]),
    "four": Job(
        "Four broken applications",
        12 * 60,
        [
            "failed-lookup-cached",
            "signing-keys-not-refetched",
            "slow-store-drains-db-pool",
            "two-leaders-after-db-restart",
        ],
    ),
    "tutorial": Job("The tutorial's first run", 7 * 60),
    "audit": Job("An audit of 100 services", 2.5),
}
AUDITED_SERVICES = (100, 1000)


@dataclass
class Results:
    """The rows of the table by job, and the text below it. results.md has them as soon as they are known."""

    directory: Path
    heading: str = field(default_factory=machine)
    rows: dict[str, str] = field(default_factory=dict)
    details: list[str] = field(default_factory=list)
    is_good: bool = True

    def add(self, name: str, took: str, beside: str, seconds: float, aim_s: float, flaw: str = "") -> None:
        verdict = flaw or ("met" if seconds <= aim_s else "missed")
        self.is_good &= verdict == "met"
        self._row(name, took, beside, _duration(aim_s), f"{seconds / aim_s:.2f}", verdict)

    def leave_out(self, name: str, reason: str) -> None:
        self._row(name, "", "", "", "", reason)

    def add_run(self, title: str, outcome: cases.Outcome) -> None:
        self.is_good &= outcome.is_right
        summary = f"{_took(outcome)}; {_beside_plan(outcome)}; exit code {outcome.proof.code}; in {outcome.directory}"
        self.details += ["", f"## {title}", "", summary, "", *(f"- {line}" for line in outcome.findings()), ""]
        self.save()
        if divided := breakdown.of_run(outcome.directory):
            self.details += [f"    {line}" for line in divided.lines()]
            self.save()

    @contextmanager
    def attempt(self, *names: str) -> Iterator[None]:
        """Let the other jobs run if these fail."""
        try:
            yield
        except ERRORS as error:
            self.is_good = False
            for name in (name for name in names if name not in self.rows):
                self.leave_out(name, f"failed: {error}")

    def _row(self, name: str, *cells: str) -> None:
        self.rows[name] = f"| {' | '.join([JOBS[name].title if name in JOBS else name, *cells])} |"
        log(self.rows[name])
        self.save()

    def save(self) -> None:
        (self.directory / "results.md").write_text(f"{self}\n")

    def __str__(self) -> str:
        header = ["", "| Job | Took | Beside it | Aim | Took ÷ aim | |", "| --- | --: | --- | --: | --: | --- |"]
        rows = [self.rows[name] for name in dict.fromkeys([*JOBS, *self.rows]) if name in self.rows]
        return "\n".join([self.heading, *(header if rows else ()), *rows, *self.details])


def _duration(seconds: float) -> str:
    return f"{seconds:.1f} s" if seconds < 90 else f"{seconds / 60:.1f} min"


def _took(outcome: cases.Outcome) -> str:
    return f"{outcome.tests} in {_duration(outcome.seconds)}"


def _beside_plan(outcome: cases.Outcome) -> str:
    if not (planned_s := outcome.planned_s):
        return "its plan named no duration"
    return f"{outcome.seconds / planned_s:.2f} times its first plan of {_duration(planned_s)}"


def _add_proof(results: Results, name: str, outcome: cases.Outcome) -> None:
    flaw = "" if outcome.is_complete else "tests were left out"
    flaw = flaw if outcome.is_right else "wrong weaknesses"
    results.add(name, _took(outcome), _beside_plan(outcome), outcome.seconds, JOBS[name].aim, flaw)
    results.add_run(": ".join(filter(None, [JOBS[name].title, ", ".join(JOBS[name].cases)])), outcome)


def table(arguments: argparse.Namespace, results: Results) -> None:
    names = [name for name in JOBS if name in (arguments.rows or JOBS)]
    if "audit" in names:  # before a cluster competes for the CPUs
        with results.attempt("audit"):
            _time_audits(results, arguments.rounds)
    tools = [name for name in names if name in pod_kills.TOOLS]
    proofs = [name for name in names if JOBS[name].cases]
    if tools or proofs:
        with results.attempt(*tools, *proofs), cluster.opened(arguments.context) as opened:
            with results.attempt(*tools):
                kills = pod_kills.measure(opened, results.directory / "kills", tools, arguments.rounds) if tools else {}
                for name in tools:
                    seconds, baseline_s = kills[name], kills[pod_kills.BASELINE]
                    beside = f"{seconds / baseline_s:.2f} times plain Chaos Toolkit's {_duration(baseline_s)}"
                    results.add(name, _duration(seconds), beside, seconds, JOBS[name].aim * baseline_s)
            for name in proofs:
                with results.attempt(name):
                    directory, options = results.directory / name, [f"--scenario={ON_PODS}"]
                    _add_proof(results, name, cases.prove(opened, directory, JOBS[name].cases, "broken", options))
    if "tutorial" in names and arguments.context:
        results.leave_out("tutorial", "not run: it creates a cluster, so leave out --context")
    elif "tutorial" in names:
        with results.attempt("tutorial"):
            _add_proof(results, "tutorial", _follow_tutorial(results.directory / "tutorial"))


def _time_audits(results: Results, rounds: int) -> None:
    medians: list[float] = []
    for services in AUDITED_SERVICES:
        log(f"auditing {services:,} services")
        directory = results.directory / f"audit-{services}"
        corpus.write(directory / "manifests", services)
        command = ["evenkeel", "audit", "manifests"]
        warm_up = 0 if medians else 1
        seconds = [timed(command, directory, codes=(0, EXIT_FAILED)).seconds for _ in range(warm_up + rounds)]
        medians.append(median(seconds[warm_up:]))
    small_s, large_s = medians
    beside = f"{AUDITED_SERVICES[1]:,} services take {_duration(large_s)}"
    results.add("audit", _duration(small_s), beside, small_s, JOBS["audit"].aim)


def _follow_tutorial(directory: Path) -> cases.Outcome:
    cluster.require_no_cluster()
    page = "first-weakness.md"
    for name, text in tutorial.files(page).items():
        tutorial.File(name, text).save(directory)
    commands = (shlex.split(step.line) for step in tutorial.steps(page) if isinstance(step, tutorial.Command))
    command = next(words for words in commands if "--run-dir" in words)
    log(shlex.join(command))
    finished = timed(command, directory, codes=cases.EXIT_CODES, show=True)
    run = directory / command[command.index("--run-dir") + 1]
    return cases.Outcome.read(finished, run, [("ready-too-early", "web", "")], ())


def check_cases(arguments: argparse.Namespace, results: Results) -> None:
    options = [f"--{name}={value}" for name in ("scenario", "time") if (value := getattr(arguments, name))]
    groups = batched(dict.fromkeys(arguments.cases or incidents.CAUSES), arguments.together, strict=False)
    with cluster.opened(arguments.context) as opened:
        for number, group in enumerate(groups, 1):
            for variant in dict.fromkeys(arguments.variant):
                title = f"{variant}: {', '.join(group)}"
                with results.attempt(title):
                    directory = results.directory / f"{number}-{variant}"
                    outcome = cases.prove(
                        opened, directory, group, variant, options, is_overloaded=arguments.overloaded
                    )
                    results.add_run(title, outcome)


def time_commands(arguments: argparse.Namespace, results: Results) -> None:
    results.details += ["", *offline.table(results.directory, arguments.services)]
    results.save()


def show_breakdowns(arguments: argparse.Namespace) -> None:
    for directory in arguments.directories:
        divided = breakdown.of_run(directory)
        print(directory, *(divided.lines(each_fault=arguments.faults) if divided else ["It has no history."]), sep="\n")


def _positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("it must be at least 1")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    saving = argparse.ArgumentParser(add_help=False)
    saving.add_argument("--runs", type=Path, metavar="DIR", help="a new directory; default: a temporary one")
    common = argparse.ArgumentParser(add_help=False, parents=[saving])
    common.add_argument("--context", default="", help="a kind cluster that may be disrupted; default: a new one")
    commands = parser.add_subparsers(required=True)

    command = commands.add_parser("table", parents=[common], help="time the jobs, and compare them with their aims")
    command.add_argument("rows", nargs="*", choices=JOBS, metavar="ROW", help=f"{', '.join(JOBS)}; default: all")
    command.add_argument("--rounds", type=_positive, default=3, help="of the pod kills and the audits")
    command.set_defaults(job=table)

    command = commands.add_parser("cases", parents=[common], help="run `prove` on applications with known weaknesses")
    command.add_argument("cases", nargs="*", choices=incidents.CAUSES, metavar="CASE", help="%(choices)s; default: all")
    command.add_argument("--variant", nargs="+", choices=("broken", "fixed"), default=["broken"])
    command.add_argument("--together", type=_positive, default=5, metavar="N", help="the cases in one run; default: 5")
    command.add_argument("--scenario", metavar="NAMES", help=f"as for `prove`; the table uses {ON_PODS}")
    command.add_argument("--time", metavar="DURATION", help="as for `prove`")
    command.add_argument("--overloaded", action="store_true", help="keep the CPUs busy; use it with the fixed variants")
    command.set_defaults(job=check_cases)

    command = commands.add_parser("commands", parents=[saving], help="time the commands that need no cluster")
    command.add_argument("--services", nargs="+", type=_positive, default=AUDITED_SERVICES, metavar="N")
    command.set_defaults(job=time_commands)

    command = commands.add_parser("breakdown", help="show where the time of saved runs went")
    command.add_argument("directories", nargs="+", type=Path, metavar="RUN_DIRECTORY")
    command.add_argument("--faults", action="store_true", help="add a line for each fault")
    command.set_defaults(job=None)
    return parser


def main(words: Sequence[str] | None = None) -> int:
    arguments = _parser().parse_args(words)
    try:
        if arguments.job is None:
            show_breakdowns(arguments)
            return 0
        if arguments.runs:
            arguments.runs.mkdir(parents=True)
        results = Results(Path(arguments.runs or tempfile.mkdtemp(prefix="evenkeel-speed-")).resolve())
        log(f"the runs are in {results.directory}")
        try:
            with interrupt.graceful_shutdown():
                arguments.job(arguments, results)
        finally:
            print(results)
    except (*ERRORS, OSError) as error:
        log(f"ERROR: {error}")
        return 1
    except KeyboardInterrupt:
        return 2
    return int(not results.is_good)


if __name__ == "__main__":
    sys.exit(main())
