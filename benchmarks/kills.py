"""Check that runs which are killed or paused at random moments leave nothing behind.

    python benchmarks/kills.py [--kills 50] [--paused 0.5] [--seed 1] [--within 15] [--only pod-kill partition:halves]
    python benchmarks/kills.py --cluster kind --kills 30 --paused 0 --within 60

Each experiment is started through the CLI. One in five is killed or paused before its fault, the others up to 12 s
after the fault was recorded in the rollback journal. A paused run resumes up to 12 s later, half of them after the
watchdog has rolled back, and is then interrupted or killed. Afterwards every node, control-plane pod and replica must
be Ready, no service or process stopped, and the qdiscs, rules, cordons, taints and objects must be as before.

Times count from the end of the run. Terminating namespaces get 120 s to disappear. The exit code is 1 if something was
left behind, or if recovery took longer than both `--within` and the profile's limit for that fault (`return` or `*`).
The profile matters because after a total outage the cluster's own recovery only starts with the rollback.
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

from evenkeel.base import profile as profiles  # noqa: E402
from evenkeel.chaos.context.settings import Settings  # noqa: E402
from evenkeel.chaos.faults import catalogue  # noqa: E402
from evenkeel.kube.clusters.cluster import Cluster  # noqa: E402
from tests.lab import killing  # noqa: E402
from tests.lab.killing import Kill  # noqa: E402


def targets(cluster: Cluster, only: list[str]) -> list[tuple[str, str]]:
    """Return every (experiment, target) pair that the cluster supports."""
    pairs = []
    for fault in sorted(catalogue.all_faults().values(), key=catalogue.name_of):
        name = catalogue.name_of(fault)
        if fault.requirements.capabilities - cluster.capabilities:
            continue
        pairs += [
            (name, target)
            for target in fault.variants
            if not fault.requirements.variant_capabilities.get(target, frozenset()) - cluster.capabilities
            and target not in fault.retried_variants
            and (not only or name in only or f"{name}:{target}" in only)
        ]
    return pairs


def recovery_limit_s(profile: profiles.Profile, name: str, within_s: float) -> float:
    """Return the recovery limit in seconds: `within_s`, or the profile's limit for the fault if that is longer."""
    limits = profile.budgets.get(catalogue.fault(name).id, {})
    return max(within_s, limits.get("return", 0.0), limits.get("*", 0.0))


def row(number: int, kill: Kill, within_s: float, requested_s: float) -> str:
    undone, seconds, gone = (
        "never" if at is None else f"{at:.1f}" for at in (kill.undone_s, kill.healthy_s, kill.gone_s)
    )
    rolled_back = "; ".join(kill.undone) or ("had ended" if kill.ended else "nothing to undo")
    if kill.good(requested_s):
        verdict = "ok"
    elif kill.good(within_s):
        verdict = f"ok, allowed {within_s:.0f} s; last problems: {'; '.join(kill.last[:2])}"
    else:
        verdict = f"LATE: {'; '.join((kill.left or kill.last)[:4])}"
    return f"| {number} | {kill.plan} | {undone} | {seconds} | {gone} | {rolled_back} | {verdict} |"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=50)
    parser.add_argument("--paused", type=float, default=0.5, help="fraction of the runs to pause instead of kill")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--within", type=float, default=15.0, help="seconds from the kill to a healthy cluster")
    parser.add_argument("--minutes", type=float, default=0.0, help="start no new run after this time; 0: no limit")
    parser.add_argument("--only", nargs="*", default=[], help="names of experiments, or NAME:TARGET")
    parser.add_argument(
        "--cluster", default="lab", help="as for `evenkeel prove --fault`; it needs the reference application"
    )
    parser.add_argument("--context", default="")
    arguments = parser.parse_args()
    settings = Settings(cluster=arguments.cluster, context=arguments.context)
    cluster = settings.open_cluster()
    pairs = targets(cluster, arguments.only)
    started_at = time.monotonic()
    kills: list[tuple[Kill, float]] = []  # each with its recovery limit in seconds
    print(f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC, seed {arguments.seed}, {len(cluster.nodes())} nodes\n")
    print("| | what was done | undone s | healthy s | all gone s | what was undone | |")
    print("| --- | --- | --- | --- | --- | --- | --- |", flush=True)
    with tempfile.TemporaryDirectory(prefix="evenkeel-kills-") as folder:
        for number, plan in enumerate(killing.plans(arguments.kills, arguments.seed, pairs, arguments.paused), 1):
            if arguments.minutes and time.monotonic() - started_at > arguments.minutes * 60:
                break
            before = killing.steady(cluster)
            within_s = recovery_limit_s(settings.load_profile(), plan.experiment, arguments.within)
            kill = killing.kill(cluster, plan, Path(folder) / str(number), before)
            kills.append((kill, within_s))
            print(row(number, kill, within_s, arguments.within), flush=True)
    clean = sum(kill.gone_s is not None for kill, _ in kills)
    within_requested = sum(kill.good(arguments.within) for kill, _ in kills)
    within_limit = sum(kill.good(within_s) for kill, within_s in kills)
    print(f"\n{clean} of {len(kills)} left nothing behind; healthy within {arguments.within:g} s: {within_requested}")
    print(f"healthy within what the cluster is allowed: {within_limit}")
    return 0 if within_limit == len(kills) else 1


if __name__ == "__main__":
    raise SystemExit(main())
