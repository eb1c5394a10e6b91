"""Reads how busy a machine's CPUs are, and how long processes have waited for one, from the Linux kernel."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.base.timing import clock

CPU_PRESSURE_FILE = Path("/proc/pressure/cpu")
STAT_FILE = Path("/proc/stat")
TICKS_PER_S = 100  # USER_HZ, the unit of /proc/stat
KERNEL_OVERHEAD = 0.05  # interrupts and kernel threads; the most that an idle machine with the lab showed
ENGINE_OVERHEAD = 0.15  # the same with a container engine and its port proxies
_SOME_RECENT = re.compile(r"^some avg10=([\d.]+)", re.MULTILINE)  # percent
_SOME_TOTAL = re.compile(r"^some .*\btotal=(\d+)$", re.MULTILINE)  # microseconds since boot


def waited_s(file: Path = CPU_PRESSURE_FILE) -> float | None:
    """Return the seconds since boot in which at least one task waited for a CPU, or None if the kernel lacks PSI."""
    try:
        return parse_pressure(file.read_text())
    except OSError:  # PSI is not compiled in, or is disabled
        return None


def recent_wait(file: Path = CPU_PRESSURE_FILE) -> float:
    """Return the share of about the last 10 s in which a task waited for a CPU, or 0 if the kernel lacks PSI."""
    with suppress(OSError):
        if match := _SOME_RECENT.search(file.read_text()):
            return float(match[1]) / 100
    return 0.0


def parse_pressure(text: str) -> float | None:
    """Return the seconds of CPU pressure in the text of /proc/pressure/cpu, or None if the text has no such counter."""
    match = _SOME_TOTAL.search(text)
    return int(match[1]) / 1e6 if match else None


class CpuUsage(msgspec.Struct, frozen=True, kw_only=True):
    """One reading of a machine's CPU counters, in seconds. Only the differences between two readings have a meaning."""

    sampled_at: float  # the monotonic clock
    cpu_count: int
    waited_s: float  # in which a runnable task had no CPU
    busy_s: float  # summed over all CPUs; includes what a hypervisor gave to other guests
    own_usage_s: Mapping[str, float]  # the part used by the cluster and by Evenkeel, by node; Evenkeel is ""
    overhead_share: float = (
        ENGINE_OVERHEAD  # of the CPU capacity: spent for the cluster, but missing from `own_usage_s`
    )


def usage(counters: str, cluster_s: Mapping[str, float], overhead_share: float = ENGINE_OVERHEAD) -> CpuUsage | None:
    """Return a reading from the text of /proc/stat and /proc/pressure/cpu, or None if the kernel lacks PSI.

    `cluster_s` is the CPU time of the cluster's parts; that of this process and its children is added.

    Source: proc_stat(5), and the kernel's documentation, "PSI - Pressure Stall Information".
    """
    waited = parse_pressure(counters)
    total = re.search(r"^cpu +(.*)$", counters, re.MULTILINE)
    if waited is None or total is None:
        return None
    user, nice, system, _idle, _iowait, irq, softirq, steal = (int(n) / TICKS_PER_S for n in total[1].split()[:8])
    cpus = len(re.findall(r"^cpu\d", counters, re.MULTILINE))
    # Time that a hypervisor gave to other guests (`steal`) counts both as waiting and as busy.
    return CpuUsage(
        sampled_at=clock.now(),
        cpu_count=cpus,
        waited_s=waited + steal / cpus,
        busy_s=user + nice + system + irq + softirq + steal,
        own_usage_s={**cluster_s, "": _runner_cpu_s()},
        overhead_share=overhead_share,
    )


def _runner_cpu_s() -> float:
    """Return the CPU time of this process and its children: prober, watchdog, load generators and commands."""
    import psutil  # audits never need it

    runner = psutil.Process()
    times = runner.cpu_times()
    seconds = times.user + times.system + times.children_user + times.children_system
    for child in runner.children():
        with suppress(psutil.Error):
            times = child.cpu_times()
            seconds += times.user + times.system
    return seconds
