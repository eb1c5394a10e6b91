"""Whether runs that die or are paused at moments of chance leave anything behind, across faults.

    python benchmarks/kills.py [--kills 50] [--paused 0.5] [--seed 1] [--within 15] [--only pod-kill partition:halves]
    python benchmarks/kills.py --cluster kind --kills 30 --paused 0 --within 60    # another cluster than the lab

Every experiment is started as a user starts it. It is killed or paused: one in five before its fault, the others up to
12 s after its fault was written into the undo journal. One that is paused goes on up to 12 s later, half of them after
their watchdog has undone the fault, and is ended with Ctrl-C or killed a moment after that. Then the cluster must be as
it was: every node, control-plane pod and replica Ready, no service or process stopped, no queueing discipline, rule,
cordon, taint or object more or less than before.
Seconds are counted from the end of the run; namespaces that are being deleted have 120 of them to be gone. Prints a
table; exit code 1 when something was left, or took longer than `--within`, or than the profile grants the cluster
itself to come back from that fault (`return` and `*` in its budgets): where all six nodes were without power, or no API
server was left, undoing it is only where the cluster's work begins.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from datetime import UTC, datetime
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from evenkeel import profile as profiles  # noqa: E402
from evenkeel.chaos import experiment  # noqa: E402
from evenkeel.chaos.faults import catalogue  # noqa: E402
from evenkeel.chaos.settings import Settings  # noqa: E402
from evenkeel.clusters.cluster import Cluster  # noqa: E402
from tests.lab import killing  # noqa: E402
from tests.lab.killing import Kill  # noqa: E402


def targets(cluster: Cluster, only: list[str]) -> list[tuple[str, str]]:
    """Every experiment that this cluster can do, with each of its targets."""
    found = []
    for name, one in experiment.every().items():
        fault = catalogue.fault(one.fault)
        if fault.needs - cluster.capabilities:
            continue
        found += [
            (name, target)
            for target in fault.targets
            if not fault.also_needs.get(target, frozenset()) - cluster.capabilities
            and (not only or name in only or f"{name}:{target}" in only)
        ]
    return found


def allowed(profile: profiles.Profile, name: str, within_s: float) -> float:
    """Seconds for an experiment: what was asked for, or the cluster's own budget for its faults, if that is longer."""
    granted = profile.budgets.get(experiment.find(name).fault, {})
    return max(within_s, granted.get("return", 0.0), granted.get("*", 0.0))


def row(number: int, kill: Kill, within_s: float, least_s: float) -> str:
    undone, seconds, gone = (
        "never" if at is None else f"{at:.1f}" for at in (kill.undone_s, kill.healthy_s, kill.gone_s)
    )
    what = "; ".join(kill.undone) or ("had ended" if kill.ended else "nothing to undo")
    if kill.good(least_s):
        verdict = "ok"
    elif kill.good(within_s):
        verdict = f"ok, allowed {within_s:.0f} s; last amiss: {'; '.join(kill.last[:2])}"
    else:
        verdict = f"LATE: {'; '.join((kill.left or kill.last)[:4])}"
    return f"| {number} | {kill.plan} | {undone} | {seconds} | {gone} | {what} | {verdict} |"


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--kills", type=int, default=50)
    options.add_argument("--paused", type=float, default=0.5, help="share of them that is paused, not killed")
    options.add_argument("--seed", type=int, default=1)
    options.add_argument("--within", type=float, default=15.0, help="seconds from the kill to a healthy cluster")
    options.add_argument("--minutes", type=float, default=0.0, help="begin no further kill after so long; 0: all")
    options.add_argument("--only", nargs="*", default=[], help="names of experiments, or NAME:TARGET")
    options.add_argument(
        "--cluster", default="lab", help="as of `evenkeel chaos run`; it needs the reference application"
    )
    options.add_argument("--context", default="")
    asked = options.parse_args()
    settings = Settings(cluster=asked.cluster, context=asked.context)
    cluster = settings.open_cluster()
    every = targets(cluster, asked.only)
    began = time.monotonic()
    kills: list[tuple[Kill, float]] = []  # each with the seconds it is allowed
    print(f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC, seed {asked.seed}, {len(cluster.nodes())} nodes\n")
    print("| | what was done | undone s | healthy s | all gone s | what was undone | |")
    print("| --- | --- | --- | --- | --- | --- | --- |", flush=True)
    with tempfile.TemporaryDirectory(prefix="evenkeel-kills-") as folder:
        for number, plan in enumerate(killing.plans(asked.kills, asked.seed, every, asked.paused), 1):
            if asked.minutes and time.monotonic() - began > asked.minutes * 60:
                break
            before = killing.steady(cluster)
            within_s = allowed(settings.load_profile(), plan.experiment, asked.within)
            kill = killing.kill(cluster, plan, Path(folder) / str(number), before)
            kills.append((kill, within_s))
            print(row(number, kill, within_s, asked.within), flush=True)
    clean = sum(kill.gone_s is not None for kill, _ in kills)
    quick = sum(kill.good(asked.within) for kill, _ in kills)
    good = sum(kill.good(within_s) for kill, within_s in kills)
    print(f"\n{clean} of {len(kills)} left nothing behind; healthy within {asked.within:g} s: {quick}")
    print(f"healthy within what the cluster is allowed: {good}")
    return 0 if good == len(kills) else 1


if __name__ == "__main__":
    raise SystemExit(main())
