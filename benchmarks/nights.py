"""Run nightly runs in the lab, introduce a regression, and report on which night it is detected.

    python benchmarks/nights.py [--nights 10] [--slower-from 7]

Each night is one `evenkeel run` that kills an application pod and the leading controller-manager, followed by `evenkeel
history`. The measurements are real, but the nights follow each other immediately on the same lab.

The regression is an initial delay on the application's readiness probe, so a killed pod is missing for longer.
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
from evenkeel.kube.rest import Rest  # noqa: E402
from evenkeel.lab.lab import Lab  # noqa: E402
from evenkeel.report import shift  # noqa: E402
from evenkeel.report.history import index, series, stores  # noqa: E402
from evenkeel.report.points import Kind  # noqa: E402
from evenkeel.report.trends import Trend  # noqa: E402
from tests.lab.killing import steady  # noqa: E402

DEPLOYMENT_PATH = "/apis/apps/v1/namespaces/reference/deployments/web"
CONTROLS = "REC-01,REC-12"
PATCH_CONTENT_TYPE = "application/strategic-merge-patch+json"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nights", type=int, default=10)
    parser.add_argument("--later", type=int, default=3, metavar="SECONDS", help="initial delay of the probe")
    parser.add_argument("--slower-from", type=int, default=7, metavar="NIGHT")
    arguments = parser.parse_args()
    lab = Lab.open()
    print(
        f"# {arguments.nights} nights\n\nMade by `benchmarks/nights.py` on {datetime.now(UTC):%Y-%m-%d}, "
        f"{machine()}. The nights followed each other at once; everything else is as it was measured. "
        f"From night {arguments.slower_from} on the readiness probe of the application "
        f"waits for {arguments.later} s.\n"
    )
    print("| night | a killed pod is replaced after | recoveries that have become slower | exit code of the gate |")
    print("| --: | --: | --- | --: |", flush=True)
    with tempfile.TemporaryDirectory(prefix="evenkeel-nights-") as folder:
        try:
            for night in range(1, arguments.nights + 1):
                if night == arguments.slower_from:
                    set_probe_delay(lab, arguments.later)
                run(Path(folder), night)
                print(row(Path(folder), night), flush=True)
            print(f"\n{conclusion(Path(folder), arguments.slower_from)}")
            print(f"\n```text\n{history(Path(folder)).stdout.strip()}\n```")
        finally:
            set_probe_delay(lab, 0)


def set_probe_delay(lab: Lab, seconds: int) -> None:
    """Set the readiness probe's initial delay, and wait until all pods have it."""
    probe = {"initialDelaySeconds": seconds}
    body = {"spec": {"template": {"spec": {"containers": [{"name": "web", "readinessProbe": probe}]}}}}
    Rest.for_cluster(lab).request("PATCH", DEPLOYMENT_PATH, body=body, content_type=PATCH_CONTENT_TYPE)
    steady(lab)


def run(folder: Path, night: int) -> None:
    """Perform one night's run. Failed controls are left for the regression gate to report."""
    options = ["--cluster", "lab", "--allow-disruption", "--complete", "--controls", CONTROLS]
    command = [sys.executable, "-m", "evenkeel", "run", *options, "--run-dir", str(folder / f"night-{night:02}")]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if result.returncode not in (0, 1):
        raise SystemExit(f"night {night} ended with {result.returncode}: {result.stderr[-2000:]}")


def history(folder: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "evenkeel", "report", "history", str(folder), "--fail-on", "regression"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def read_recoveries(folder: Path) -> list[Trend]:
    with index.open_index(stores.open_store(str(folder))) as run_index:
        all_trends = series.read(run_index)
    return [] if all_trends is None else all_trends.trends_of_kind(Kind.RECOVERY)


def replacement_trend(recovery_trends: list[Trend]) -> Trend:
    return next(trend for trend in recovery_trends if "replacement-ready" in trend.subject.part)


def row(folder: Path, night: int) -> str:
    recovery_trends = read_recoveries(folder)
    slower = [describe_shift(trend) for trend in recovery_trends if trend.shift is not None and trend.shift.slower]
    point = replacement_trend(recovery_trends).history[-1]
    seconds = "not measured" if point is None or point.seconds is None else f"{point.seconds:.1f} s"
    return f"| {night} | {seconds} | {'; '.join(slower) or 'none'} | {history(folder).returncode} |"


def conclusion(folder: Path, since: int) -> str:
    """Return a sentence that compares the introduced slowdown with the smallest detectable one."""
    trend = replacement_trend(read_recoveries(folder))
    before = trend.seconds[: since - 1]
    after = trend.seconds[since - 1 :]
    added = median(after) - median(before)
    needed = shift.min_detectable_slowdown(before)
    outcome = "It was found" if trend.shift is not None and trend.shift.slower else "It was not found"
    return (
        f"The median went from {median(before):.1f} s to {median(after):.1f} s, by {added:.1f} s. {outcome}: with the "
        f"spread of the nights before, a slowdown of {needed:.1f} s or more is found within ten runs."
    )


def describe_shift(trend: Trend) -> str:
    assert trend.shift is not None
    return f"{trend.subject.name} {trend.subject.part}, from {trend.shift.before_s:.1f} to {trend.shift.after_s:.1f} s"


if __name__ == "__main__":
    main()
