"""Inject each fault into an existing cluster, roll it back, and print the results as one Markdown page.

    python benchmarks/faults.py --cluster kind --runs reports/runs/kind > faults-on-kind.md
    python benchmarks/faults.py --cluster kind --runs reports/runs/kind --only F-17 F-17:leader --again

Faults run one at a time, as with `prove --fault`, and each result is saved in run.json under `--runs`. Faults that
have a verdict are skipped unless `--again` is given, so an interrupted run can be resumed. After each fault, the nodes
and API objects are compared with their state before the first one.

`--beside` compares the outages with those of another run of the same cluster. The published page is
docs/explanation/measurements.md.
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

from benchmarks.timings import log, machine  # noqa: E402
from evenkeel.base.result.model import Check, Cluster, Experiment, Profile, RequestResult, Run, Verdict, timestamp  # noqa: E402
from evenkeel.base.timing.waiting import attempts  # noqa: E402
from evenkeel.chaos.context.settings import Settings  # noqa: E402
from evenkeel.chaos.experiment import runner  # noqa: E402
from evenkeel.chaos.faults import catalogue  # noqa: E402
from evenkeel.chaos.safety import interrupt, run_namespace  # noqa: E402
from evenkeel.kube.client import connect  # noqa: E402
from evenkeel.kube.clusters import discovery  # noqa: E402
from evenkeel.report import runs  # noqa: E402
from evenkeel.report.wording import duration, elapsed, format_time, one_line  # noqa: E402
from tests.lab import condition  # noqa: E402

LEFTOVERS_CHECK = "left-behind"
CONCLUSIVE_VERDICTS = (Verdict.PASS, Verdict.FAIL)
SETTLE_TIMEOUT_S = 20.0
ROUNDING_S = 0.05  # smaller differences are shown as none
SUPPORT_NOTE = "docs/reference/fault-support.md says which of them can't be."
PAGE = """\
# Faults on {where}

{made}

    python benchmarks/faults.py --cluster {cluster} --runs DIR

*Out* is the longest time without a successful response. *Recovered* lists the steps that the cluster performed by
itself, timed from the injection. *Healthy after* is timed from the rollback.

| fault | target | verdict | API out | application out | recovered | healthy after | left behind |
| --- | --- | --- | --: | --: | --- | --: | --- |
"""

COMPARISON = """
## Beside the same faults by other means

Longest outages, measured from outside of the cluster. In {alike} further pairs neither run had one.

| fault | target | {here} | {there} | within the error bars |
| --- | --- | --: | --: | --- |
"""


def main() -> int:
    """Run the benchmark. Return 1 if a fault left something behind."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cluster", default="kubeconfig", help="as for `evenkeel prove --fault`")
    parser.add_argument("--context", default="")
    parser.add_argument("--profile", default="")
    parser.add_argument("--policy", default="")
    parser.add_argument("--app", default="reference/web", metavar="NAMESPACE/DEPLOYMENT")
    parser.add_argument("--app-url", default="", help="where it is probed; default: through the API server")
    parser.add_argument(
        "--runs", type=Path, required=True, metavar="DIR", help="where run.json and the probes are kept"
    )
    parser.add_argument("--only", nargs="*", default=[], metavar="ID[:TARGET]", help="these faults, in this order")
    parser.add_argument("--again", action="store_true", help="also run faults that already have a verdict")
    parser.add_argument("--note", default="", help="a sentence about this cluster to add to the page")
    parser.add_argument("--beside", type=Path, metavar="DIR", help="print the outages beside those of this other run")
    arguments = parser.parse_args()
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    settings = Settings(
        cluster=arguments.cluster,
        context=arguments.context,
        context_named_by_user=bool(arguments.context),
        profile=arguments.profile,
        policy=arguments.policy,
        allow_disruption=True,
        accept_outage=True,
        run_directory=str(arguments.runs),
        app=arguments.app,
        app_url=arguments.app_url,
    )
    arguments.runs.mkdir(parents=True, exist_ok=True)
    run = _load_or_create_run(settings, arguments.runs)
    evaluated = [experiment for experiment in run.experiments if experiment.verdict in CONCLUSIVE_VERDICTS]
    completed = set() if arguments.again else {(experiment.name, experiment.variant) for experiment in evaluated}
    _run_experiments(
        settings,
        run,
        arguments.runs,
        [experiment for experiment in _select_experiments(arguments.only) if experiment not in completed],
    )
    print(render_page(run, arguments.note), end="")
    if arguments.beside:
        print(render_comparison(run, runs.read_run(arguments.beside / "run.json")), end="")
    return int(
        any(
            check.verdict is not Verdict.PASS
            for experiment in run.experiments
            for check in _checks_named(experiment, LEFTOVERS_CHECK)
        )
    )


def _load_or_create_run(settings: Settings, folder: Path) -> Run:
    """Return the run that is saved in `folder`, or a new one."""
    if (folder / "run.json").exists():
        return runs.read_run(folder / "run.json")
    cluster = settings.open_cluster()
    profile = settings.load_profile()
    return Run(
        id=folder.name,
        started=timestamp(),
        cluster=msgspec.convert(discovery.read_facts(cluster, connect(cluster)), Cluster),
        profile=Profile(name=profile.name, values=msgspec.to_builtins(profile)),
        timings="default",
    )


def _select_experiments(only: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield (experiment, target) pairs. A fault without a named target gets its first one."""
    for selector in only or catalogue.all_faults():
        name, _, target = selector.partition(":")
        experiment, _ = runner.find_experiment(name, target)
        yield experiment.name, experiment.variant


def _run_experiments(settings: Settings, run: Run, folder: Path, chosen: Sequence[tuple[str, str]]) -> None:
    """Run the experiments, and save the run after each."""
    if not chosen:
        return
    cluster = settings.open_cluster()
    before = condition.capture(cluster)
    audits = runner.audits_for(settings)
    try:
        with interrupt.track_signals() as interrupted:
            for name, target in chosen:
                started_at = time.monotonic()
                result = runner.run(name, settings, target, audits)
                leftovers: list[str] = []
                for _ in attempts(SETTLE_TIMEOUT_S, every_s=1.0):
                    leftovers = condition.left(cluster, before, stays=[run_namespace.NAMESPACE])  # shared by all runs
                    if not leftovers:
                        break
                message = "; ".join(leftovers) or "nothing"
                verdict = Verdict.FAIL if leftovers else Verdict.PASS
                result.checks.append(
                    Check(name=LEFTOVERS_CHECK, verdict=verdict, message=message, affects_verdict=False)
                )
                run.experiments = [e for e in run.experiments if (e.name, e.variant) != (name, target)] + [result]
                run.finished = timestamp()
                runs.write_run(run, folder)
                duration_text = f"{time.monotonic() - started_at:.0f} s"
                log(
                    f"{result.fault} {name}:{target} {result.verdict} in {duration_text}; "
                    f"{result.reason}; left behind: {message}"
                )
                if interrupted():
                    log(interrupt.MESSAGE)
                    break
    finally:
        runner.clean_up(settings)


def render_page(run: Run, note: str) -> str:
    """Return the Markdown page: the table of results, the reasons for those that did not pass, and untested faults."""
    control_planes = sum(node.role == "control-plane" for node in run.cluster.nodes)
    cluster_name = run.cluster.distribution or run.cluster.name
    experiments = sorted(run.experiments, key=lambda experiment: (experiment.fault, experiment.variant))
    tried = {experiment.fault for experiment in experiments}
    untested = [fault.id for fault in catalogue.all_faults().values() if fault.id not in tried]
    introduction = (
        f"Made by `benchmarks/faults.py`: {cluster_name} with Kubernetes {run.cluster.version} and its own "
        f"timings, {control_planes} control planes and {len(run.cluster.nodes) - control_planes} workers, "
        f"on {machine(now=False)}. The last fault ended on {format_time(run.finished)}. {note}"
    )
    text = PAGE.format(where=cluster_name, made=textwrap.fill(introduction, 120), cluster=run.cluster.provider)
    text += "".join(map(_row, experiments))
    failures = [
        f"- {experiment.fault} {experiment.variant}: {one_line(experiment.reason)}"
        for experiment in experiments
        if experiment.verdict is not Verdict.PASS
    ]
    if failures:
        text += "\n## What did not pass\n\n" + "\n".join(failures) + "\n"
    return text + (f"\nNot tried: {', '.join(untested)}. {SUPPORT_NOTE}\n" if untested else "")


def render_comparison(run: Run, other: Run) -> str:
    """Return a table of the longest outages in both runs. Two figures agree if their error bars overlap."""
    other_experiments = {
        (experiment.fault, experiment.variant): experiment
        for experiment in other.experiments
        if experiment.verdict in CONCLUSIVE_VERDICTS
    }
    rows = []
    without_outage = 0
    for experiment in sorted(run.experiments, key=lambda experiment: (experiment.fault, experiment.variant)):
        counterpart = other_experiments.get((experiment.fault, experiment.variant))
        if counterpart is None or experiment.verdict not in CONCLUSIVE_VERDICTS:
            continue
        for kinds, label in ((("api-read", "api-write"), "API"), (("app",), "application")):
            pair = [
                request
                for candidate in (experiment, counterpart)
                if (request := longest_outage_target(candidate, *kinds))
            ]
            if len(pair) < 2 or not any(request.failed for request in pair):
                without_outage += len(pair) == 2
                continue
            ours, theirs = pair
            gap_s = abs(ours.longest_outage_s - theirs.longest_outage_s) - ours.error_bar_s - theirs.error_bar_s
            agreement = "yes" if gap_s < ROUNDING_S else f"{duration(round(gap_s, 1))} apart"
            figures = (f"{request.longest_outage_s:.2f} s ± {request.error_bar_s:.2f}" for request in pair)
            rows.append(
                f"| {experiment.fault} {experiment.variant} | {label} | {' | '.join(figures)} | {agreement} |\n"
            )
    return COMPARISON.format(here=run.cluster.provider, there=other.cluster.provider, alike=without_outage) + "".join(
        rows
    )


def longest_outage_target(experiment: Experiment, *kinds: str) -> RequestResult | None:
    """Return the probe target of these kinds that had the longest outage."""
    return max((t for t in experiment.targets if t.kind in kinds), key=lambda t: t.longest_outage_s, default=None)


def _row(experiment: Experiment) -> str:
    def outage(*kinds: str) -> str:
        request = longest_outage_target(experiment, *kinds)
        return duration(round(request.longest_outage_s, 1)) if request else "not probed"

    steps = [
        f"{check.subject or check.name} {duration(round(check.seconds, 1))}"
        for check in experiment.checks
        if check.seconds is not None
    ]
    leftovers = "; ".join(check.message for check in _checks_named(experiment, LEFTOVERS_CHECK))
    healthy_after_s = elapsed(experiment.healed, experiment.healthy)
    cells = (
        f"{experiment.fault} {catalogue.fault(experiment.fault).title}",
        experiment.variant,
        experiment.verdict.value,
        outage("api-read", "api-write"),
        outage("app"),
        ", ".join(steps) or "–",
        duration(None if healthy_after_s is None else round(max(0.0, healthy_after_s), 1)),
        leftovers,
    )
    return f"| {' | '.join(cells)} |\n"


def _checks_named(experiment: Experiment, name: str) -> list[Check]:
    return [check for check in experiment.checks if check.name == name]


if __name__ == "__main__":
    raise SystemExit(main())
