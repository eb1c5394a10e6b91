"""What each fault does to a cluster that you have, as one page. It breaks that cluster, and mends it again.

    python benchmarks/faults.py --cluster kind --runs reports/runs/kind > docs/faults-on-kind.md
    python benchmarks/faults.py --cluster kind --runs reports/runs/kind --only F-17 F-17:leader --again

Faults are run one after the other, as `evenkeel chaos run` does, and each result is kept in run.json below `--runs`.
What was judged is not run again, so that the first line may be stopped with Ctrl-C and repeated; `--again` runs it
anew. After each fault the nodes and the API's objects are compared with what they were before the first.

Two ways to break the same cluster are compared by `--beside` with the folder of the other one's run.
"""

from __future__ import annotations

import argparse
import logging
import sys
import textwrap
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks.timings import machine, say  # noqa: E402
from evenkeel.chaos import interrupt, runner  # noqa: E402
from evenkeel.chaos.faults import catalogue  # noqa: E402
from evenkeel.chaos.settings import Settings  # noqa: E402
from evenkeel.clusters import reach  # noqa: E402
from evenkeel.kube.client import connect  # noqa: E402
from evenkeel.report import runs  # noqa: E402
from evenkeel.report.wording import clock, duration, elapsed, one_line  # noqa: E402
from evenkeel.result.model import Check, Cluster, Experiment, Profile, Run, Target, Verdict, timestamp  # noqa: E402
from evenkeel.safety import ground  # noqa: E402
from evenkeel.timing.waiting import attempts  # noqa: E402
from tests.lab import condition  # noqa: E402

LEFT = "left-behind"
JUDGED = (Verdict.PASS, Verdict.FAIL)
SETTLES_WITHIN_S = 20.0
ROUNDED_S = 0.05  # what is nearer is shown as no difference
ELSEWHERE = "[Where faults work](where-faults-work.md) says which of them can't be."
PAGE = """\
# Faults on {where}

{made}

    python benchmarks/faults.py --cluster {cluster} --runs DIR

*Out* is the longest time without a good answer, of the API and of the application. *Recovered* are the steps that the
cluster had to do by itself, counted from the injection. *Well again* is counted from the end of the fault.

| fault | target | verdict | API out | application out | recovered | well again after | left behind |
| --- | --- | --- | --: | --: | --- | --: | --- |
"""

BESIDE = """
## Beside the same faults by other means

Longest outages, measured from outside of the cluster. In {alike} further pairs neither run had one.

| fault | target | {here} | {there} | within the error bars |
| --- | --- | --: | --: | --- |
"""


def main() -> int:
    """Exit code 1 when a fault left something behind."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cluster", default="kubeconfig", help="as of `evenkeel chaos run`")
    parser.add_argument("--context", default="")
    parser.add_argument("--profile", default="")
    parser.add_argument("--app", default="reference/web", metavar="NAMESPACE/DEPLOYMENT")
    parser.add_argument("--app-url", default="", help="where it is probed; default: through the API server")
    parser.add_argument(
        "--runs", type=Path, required=True, metavar="DIR", help="where run.json and the probes are kept"
    )
    parser.add_argument("--only", nargs="*", default=[], metavar="ID[:TARGET]", help="these faults, in this order")
    parser.add_argument("--again", action="store_true", help="also those that were judged")
    parser.add_argument("--note", default="", help="what else has to be known of this cluster, in a sentence")
    parser.add_argument("--beside", type=Path, metavar="DIR", help="print the outages beside those of this other run")
    given = parser.parse_args()
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    settings = Settings(
        cluster=given.cluster,
        context=given.context,
        confirmed=bool(given.context),
        profile=given.profile,
        allow_disruption=True,
        accept_outage=True,
        run_directory=str(given.runs),
        app=given.app,
        app_url=given.app_url,
    )
    given.runs.mkdir(parents=True, exist_ok=True)
    run = _begun(settings, given.runs)
    judged = [one for one in run.experiments if one.verdict in JUDGED]
    done = set() if given.again else {(one.name, one.variant) for one in judged}
    _break(settings, run, given.runs, [one for one in _chosen(given.only) if one not in done])
    print(page(run, given.note), end="")
    if given.beside:
        print(beside(run, runs.read_run(given.beside / "run.json")), end="")
    return int(any(check.verdict is not Verdict.PASS for one in run.experiments for check in _of(one, LEFT)))


def _begun(settings: Settings, folder: Path) -> Run:
    """The run that is in this folder, or a new one."""
    if (folder / "run.json").exists():
        return runs.read_run(folder / "run.json")
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    return Run(
        id=folder.name,
        started=timestamp(),
        cluster=msgspec.convert(reach.facts(cluster, connect(cluster)), Cluster),
        profile=Profile(name=profile.name, values=msgspec.to_builtins(profile)),
        timings="default",
    )


def _chosen(only: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Experiments with their targets; the first of each fault where none is named."""
    for one in only or catalogue.every():
        name, _, target = one.partition(":")
        found, _ = runner.find_experiment(name, target)
        yield found.name, found.target


def _break(settings: Settings, run: Run, folder: Path, chosen: Sequence[tuple[str, str]]) -> None:
    """Run them, and write the run after each."""
    if not chosen:
        return
    cluster = settings.open_cluster()
    before = condition.of(cluster)
    audits = runner.audits_for(settings)
    try:
        with interrupt.asked_to_end() as asked:
            for name, target in chosen:
                began = time.monotonic()
                result = runner.run(name, settings, target, audits)
                left: list[str] = []
                for _ in attempts(SETTLES_WITHIN_S, every_s=1.0):
                    left = condition.left(cluster, before, stays=[ground.NAMESPACE])  # the runs share that one
                    if not left:
                        break
                said = "; ".join(left) or "nothing"
                verdict = Verdict.FAIL if left else Verdict.PASS
                result.checks.append(Check(name=LEFT, verdict=verdict, message=said, judged=False))
                run.experiments = [e for e in run.experiments if (e.name, e.variant) != (name, target)] + [result]
                run.finished = timestamp()
                runs.write_run(run, folder)
                took = f"{time.monotonic() - began:.0f} s"
                say(f"{result.fault} {name}:{target} {result.verdict} in {took}; {result.reason}; left behind: {said}")
                if asked():
                    say(interrupt.SAID)
                    break
    finally:
        runner.leave(settings)


def page(run: Run, note: str) -> str:
    """The run as a table, what speaks against each fault that did not pass, and what was not tried."""
    masters = sum(node.role == "control-plane" for node in run.cluster.nodes)
    where = run.cluster.distribution or run.cluster.name
    order = sorted(run.experiments, key=lambda one: (one.fault, one.variant))
    tried = {one.fault for one in order}
    rest = [fault.id for fault in catalogue.every().values() if fault.id not in tried]
    made = (
        f"Made by `benchmarks/faults.py`: {where} with Kubernetes {run.cluster.version} and its own timings, {masters} "
        f"control planes and {len(run.cluster.nodes) - masters} workers, on {machine(now=False)}. The last fault ended "
        f"on {clock(run.finished)}. {note}"
    )
    text = PAGE.format(where=where, made=textwrap.fill(made, 120), cluster=run.cluster.provider)
    text += "".join(map(_row, order))
    doubts = [
        f"- {one.fault} {one.variant}: {one_line(one.reason)}" for one in order if one.verdict is not Verdict.PASS
    ]
    if doubts:
        text += "\n## What did not pass\n\n" + "\n".join(doubts) + "\n"
    return text + (f"\nNot tried: {', '.join(rest)}. {ELSEWHERE}\n" if rest else "")


def beside(run: Run, other: Run) -> str:
    """A table of the longest outages that both runs measured. Two figures agree if their error bars touch."""
    there = {(one.fault, one.variant): one for one in other.experiments if one.verdict in JUDGED}
    rows, alike = [], 0
    for one in sorted(run.experiments, key=lambda one: (one.fault, one.variant)):
        same = there.get((one.fault, one.variant))
        if same is None or one.verdict not in JUDGED:
            continue
        for kinds, what in ((("api-read", "api-write"), "API"), (("app",), "application")):
            pair = [found for each in (one, same) if (found := longest(each, *kinds))]
            if len(pair) < 2 or not any(found.failed for found in pair):
                alike += len(pair) == 2
                continue
            ours, theirs = pair
            apart = abs(ours.longest_outage_s - theirs.longest_outage_s) - ours.error_bar_s - theirs.error_bar_s
            said = "yes" if apart < ROUNDED_S else f"{duration(round(apart, 1))} apart"
            figures = (f"{found.longest_outage_s:.2f} s ± {found.error_bar_s:.2f}" for found in pair)
            rows.append(f"| {one.fault} {one.variant} | {what} | {' | '.join(figures)} | {said} |\n")
    return BESIDE.format(here=run.cluster.provider, there=other.cluster.provider, alike=alike) + "".join(rows)


def longest(one: Experiment, *kinds: str) -> Target | None:
    """Of these kinds of targets the one that was out for the longest time."""
    return max((t for t in one.targets if t.kind in kinds), key=lambda t: t.longest_outage_s, default=None)


def _row(one: Experiment) -> str:
    def out(*kinds: str) -> str:
        found = longest(one, *kinds)
        return duration(round(found.longest_outage_s, 1)) if found else "not asked"

    steps = [
        f"{check.subject or check.name} {duration(round(check.seconds, 1))}"
        for check in one.checks
        if check.seconds is not None
    ]
    left = "; ".join(check.message for check in _of(one, LEFT))
    well = elapsed(one.healed, one.healthy)
    cells = (
        f"{one.fault} {catalogue.fault(one.fault).title}",
        one.variant,
        one.verdict.value,
        out("api-read", "api-write"),
        out("app"),
        ", ".join(steps) or "–",
        duration(None if well is None else round(max(0.0, well), 1)),
        left,
    )
    return f"| {' | '.join(cells)} |\n"


def _of(one: Experiment, name: str) -> list[Check]:
    return [check for check in one.checks if check.name == name]


if __name__ == "__main__":
    raise SystemExit(main())
