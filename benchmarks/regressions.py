"""Simulate how soon `evenkeel report history` detects a slower recovery, and how often it raises a false alarm.

    python benchmarks/regressions.py

The variance is measured: five lab runs of the same faults with fast timings on 2026-11-26 (20261126T022250Z-8d7e,
T082533Z-1bf1, T143709Z-a220, T173847Z-8305 and T210150Z-f9e2). A simulated night is the mean of a recovery plus a
deviation, which is drawn from those of all recoveries and scaled to that recovery's standard deviation.
"""

from __future__ import annotations

import argparse
import math
import random
import sys
from collections.abc import Callable
from pathlib import Path
from statistics import fmean, mean, stdev

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from evenkeel.report import shift
from evenkeel.report.wording import duration

MEASURED = {
    "F-01 a pod is replaced (first of the run)": (1.16, 2.53, 1.39, 1.76, 1.68),
    "F-01 a pod is replaced (second of the run)": (1.88, 2.1, 2.05, 2.36, 1.22),
    "F-04 all replicas are Ready after a worker's death": (7.77, 7.26, 6.55, 8.72, 6.48),
    "F-10 another kube-scheduler leads": (4.26, 4.03, 4.1),
    "F-10 writes to the API fail": (0.8, 0.5, 0.5, 0.2, 0.8),
    "F-11 the kubelet restarts kube-apiserver": (5.99, 6.03, 5.66, 5.87, 5.81),
    "F-12 another kube-controller-manager leads": (2.91, 3.6, 3.33, 3.32, 2.82),
    "F-19 one pod of CoreDNS is replaced": (3.45, 2.56, 2.77, 2.54, 2.68),
    "F-19 all pods of CoreDNS are replaced": (3.91, 3.62, 3.77, 3.47, 3.95),
    "F-19 names are not resolved": (4.7, 4.5, 4.4, 4.3, 4.6),
}
HISTORY = 30
NIGHTS = 10
REPEATS = (1, 2, 4, 8, 16, 32)  # measurements a night
TARGET_DETECTION_RATE = 0.95

Draw = Callable[[], float]


def deviations() -> list[float]:
    """Return the z-score of every measured time within its recovery."""
    return [(seconds - mean(times)) / stdev(times) for times in MEASURED.values() for seconds in times]


def detection_night(draw: Draw, slower_s: float, history: int) -> int | None:
    """Return the night, out of ten, on which a slowdown is reported, or None if it is not."""
    nights = [draw() for _ in range(history)]
    for night in range(1, NIGHTS + 1):
        nights.append(draw() + slower_s)
        change = shift.latest_shift(nights)
        if change is not None and change.slower:
            return night
    return None


def night_sampler(times: tuple[float, ...], repeats: int, rng: random.Random) -> Draw:
    """Return a function that draws one night's time as the mean of `repeats` measurements."""
    pool = deviations()
    middle = mean(times)
    spread = stdev(times)
    return lambda: max(0.0, middle + spread * fmean(rng.choices(pool, k=repeats)))


def detection_rate(times: tuple[float, ...], repeats: int, series: int, rng: random.Random) -> float:
    draw = night_sampler(times, repeats, rng)
    return (
        sum(detection_night(draw, shift.min_relevant_change(mean(times)), HISTORY) is not None for _ in range(series))
        / series
    )


def row(name: str, times: tuple[float, ...], series: int, rng: random.Random) -> list[str]:
    """Return a recovery's row: the detection rate with one measurement a night, and how many are needed for 95 %."""
    once = detection_rate(times, 1, series, rng)
    needed = 1
    share = once
    for needed in REPEATS:
        share = once if needed == 1 else detection_rate(times, needed, series, rng)
        if share >= TARGET_DETECTION_RATE:
            break
    enough = str(needed) if share >= TARGET_DETECTION_RATE else f"more than {needed}"
    slower = shift.min_relevant_change(mean(times))
    return [name, duration(mean(times)), duration(stdev(times)), duration(slower), f"{once:.0%}", enough]


def false_alarms(history: int, series: int, rng: random.Random) -> int:
    """Return the number of false alarms in `series` unchanged series, cycling through the recoveries."""
    draws = [night_sampler(times, 1, rng) for times in MEASURED.values()]
    return sum(detection_night(draws[n % len(draws)], 0.0, history) is not None for n in range(series))


def confidence_interval(count: int, series: int) -> str:
    """Return the 95 % Wilson score interval of the rate, as text."""
    z = 1.96
    share = count / series
    middle = share + z * z / (2 * series)
    half_width = z * math.sqrt(share * (1 - share) / series + (z / (2 * series)) ** 2)
    low, high = ((middle + sign * half_width) / (1 + z * z / series) for sign in (-1, 1))
    return f"{low * 100:.1f} to {high * 100:.1f} %"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--series", type=int, default=1000, help="quiet series for each row (default: %(default)s)")
    parser.add_argument("--slower", type=int, default=250, help="slower series for each number (default: %(default)s)")
    options = parser.parse_args()
    rng = random.Random(19)
    alarms = [(history, false_alarms(history, options.series, rng)) for history in (8, 15, 30, 60, 90)]
    rows = [row(name, times, options.slower, rng) for name, times in MEASURED.items()]
    head = ["Recovery", "mean", "spread", "made slower by", "found in 10 nights", "measurements a night for 95 %"]
    counted = [
        [str(history), f"{n} of {options.series:,}", confidence_interval(n, options.series)] for history, n in alarms
    ]
    print(PAGE.format(
        series=f"{options.series:,}",
        slower=f"{options.slower:,}",
        alarms=table(["Earlier nights", "false alarms", "true share"], counted),
        found=table(head, rows),
        enough=sum(cells[-1] == "1" for cells in rows),
        all=len(rows),
    ), end="")  # fmt: skip


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = [head, ["---", *["--:"] * (len(head) - 1)], *rows]
    return "\n".join("| " + " | ".join(cells) + " |" for cells in lines)


PAGE = """# How soon a slower recovery is found

**This is a simulation**, made by `benchmarks/regressions.py`. Only the spread is measured: five runs of the same
faults in the lab on one day, between which the lab's code changed too. The nights are made up from it, and are taken to
be independent of each other.

The history compares the latest runs with the distribution of those before (`evenkeel/report/shift.py`).
It knows no fixed percentage, and does not assume how the times are distributed.

## When nothing changed

{series} series for each row. Ten more nights follow the earlier ones; an alarm on any of them counts.
Few alarms vary by chance: the last column says where the true share lies, 19 times out of 20.

{alarms}

## When a recovery became slower

By 5 % or 200 ms, whichever is more, after 30 quiet nights. {slower} series for each number.

{found}

**One measurement a night is enough for {enough} of these {all} recoveries.** A slowdown is found
within ten nights, 19 times out of 20, when it is about twice as large as the spread from night to night. Where the
spread is larger it takes several measurements a night, of which `report history --daily` takes the mean. For each
recovery the history says how large a slowdown must be to be found, so that silence is not mistaken for proof.
"""

if __name__ == "__main__":
    main()
