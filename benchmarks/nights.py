"""Nights in the lab, of which the later ones have a regression that was put in on purpose: is it found, and when?

    python benchmarks/nights.py [--nights 10] [--slower-from 7] > docs/nights.md

Each night is one `evenkeel run` that kills a pod of the application and the leading controller-manager, and then
`evenkeel history`. The measurements are real. Only the time between the nights is left out, and the lab stays up from
one to the next.

The regression: somebody lets the readiness probe of the application wait, so that a killed pod is missing for longer.
"""

from __future__ import annotations

import argparse
import subprocess
import sys
import tempfile
from datetime import UTC, datetime
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks.audit import machine  # noqa: E402
from evenkeel.history import index, shift, stores, trends  # noqa: E402
from evenkeel.history.trends import Trend  # noqa: E402
from evenkeel.kube.rest import Rest  # noqa: E402
from evenkeel.lab.lab import Lab  # noqa: E402
from evenkeel.report.points import Kind  # noqa: E402
from tests.lab.killing import steady  # noqa: E402

WEB = "/apis/apps/v1/namespaces/reference/deployments/web"
CONTROLS = "REC-01,REC-12"
PATCH = "application/strategic-merge-patch+json"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nights", type=int, default=10)
    parser.add_argument("--later", type=int, default=3, metavar="SECONDS", help="that the probe waits")
    parser.add_argument("--slower-from", type=int, default=7, metavar="NIGHT")
    asked = parser.parse_args()
    lab = Lab.open()
    print(
        f"# {asked.nights} nights\n\nMade by `benchmarks/nights.py` on {datetime.now(UTC):%Y-%m-%d}, {machine()}. The "
        f"nights followed each other at once; everything else is as it was measured. From night {asked.slower_from} on "
        f"the readiness probe of the application waits for {asked.later} s.\n"
    )
    print("| night | a killed pod is replaced after | recoveries that have become slower | exit code of the gate |")
    print("| --: | --: | --- | --: |", flush=True)
    with tempfile.TemporaryDirectory(prefix="evenkeel-nights-") as folder:
        try:
            for night in range(1, asked.nights + 1):
                if night == asked.slower_from:
                    delay(lab, asked.later)
                run(Path(folder), night)
                print(row(Path(folder), night), flush=True)
            print(f"\n{conclusion(Path(folder), asked.slower_from)}")
            print(f"\n```text\n{history(Path(folder)).stdout.strip()}\n```")
        finally:
            delay(lab, 0)


def delay(lab: Lab, seconds: int) -> None:
    """Returns when all pods have the new probe."""
    probe = {"initialDelaySeconds": seconds}
    body = {"spec": {"template": {"spec": {"containers": [{"name": "web", "readinessProbe": probe}]}}}}
    Rest.of(lab).request("PATCH", WEB, body=body, content_type=PATCH)
    steady(lab)


def run(folder: Path, night: int) -> None:
    """One night's run, which may fail: that is for the gate to say."""
    options = ["--cluster", "lab", "--allow-disruption", "--set", "complete", "--controls", CONTROLS]
    command = [sys.executable, "-m", "evenkeel", "run", *options, "--run-dir", str(folder / f"night-{night:02}")]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        raise SystemExit(f"night {night} ended with {done.returncode}: {done.stderr[-2000:]}")


def history(folder: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "evenkeel", "history", str(folder), "--fail-on", "regression"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def recoveries(folder: Path) -> list[Trend]:
    with index.opened(stores.store(str(folder))) as found:
        told = trends.read(found)
    return [] if told is None else told.of(Kind.RECOVERY)


def replaced(every: list[Trend]) -> Trend:
    return next(one for one in every if "replacement-ready" in one.thing.part)


def row(folder: Path, night: int) -> str:
    every = recoveries(folder)
    slower = [said(one) for one in every if one.shift is not None and one.shift.slower]
    point = replaced(every).seen[-1]
    seconds = "not measured" if point is None or point.seconds is None else f"{point.seconds:.1f} s"
    return f"| {night} | {seconds} | {'; '.join(slower) or 'none'} | {history(folder).returncode} |"


def conclusion(folder: Path, since: int) -> str:
    """What was put in, beside what could be found by then."""
    trend = replaced(recoveries(folder))
    before, after = trend.seconds[: since - 1], trend.seconds[since - 1 :]
    added, needed = median(after) - median(before), shift.visible(before)
    found = "It was found" if trend.shift is not None and trend.shift.slower else "It was not found"
    return (
        f"The median went from {median(before):.1f} s to {median(after):.1f} s, by {added:.1f} s. {found}: with the "
        f"spread of the nights before, a slowdown of {needed:.1f} s or more is found within ten runs."
    )


def said(trend: Trend) -> str:
    assert trend.shift is not None
    return f"{trend.thing.name} {trend.thing.part}, from {trend.shift.before_s:.1f} to {trend.shift.after_s:.1f} s"


if __name__ == "__main__":
    main()
