"""Generates the load under which the estimate predicts an overload, and checks whether pods then run out of CPU.

The CPU cost of a request is unknown. So the user's locustfile runs before the fault, with more users in each round,
until the cluster reports the CPU usage that the estimate assumes.

A workload's share is its present CPU usage divided by the usage that the estimate assumes. To offer a load is to reach
a share of `ENOUGH`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.profile.fields import MAX_LOCUST_USERS, Traffic
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.measurement import LOAD_CHECK
from evenkeel.base.result.model import parse_timestamp
from evenkeel.base.timing import clock
from evenkeel.base.timing.durations import duration_s
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.plan.estimation import Estimates
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.chaos.result import NOT_APPLICABLE, PASS, UNKNOWN, Check, Result
from evenkeel.chaos.safety import interrupt
from evenkeel.kube.objects.metrics import PodMetrics
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import usage
from evenkeel.model.simulation.load import Load
from evenkeel.prometheus import cpu_usage
from evenkeel.prometheus.client import PrometheusError

SATURATION_CHECK = "prometheus-saturation"
ENOUGH = 0.9
"""The share of a load that counts as offering it, and of a pod's CPU that counts as using it up."""
MAX_ROUNDS = 3
MAX_GROWTH = 10
"""The factor by which the users grow in one round at most."""
MIN_EFFECT = 0.02
"""The share of a load that the users must add. Less means that their requests do not reach the workload."""
DEFAULT_WINDOW_S = 60.0
"""The assumed seconds over which the usage is averaged, if the metrics API does not say."""

Shares = Mapping[str, float]
"""The present CPU usage of workloads, by their references, as a share of the usage in the estimate."""


class Offer(NamedTuple):
    """The load for one fault.

    `settings` has the number of Locust users, `loads` has the wanted load of each workload, and `shares` says how much
    of each load was reached.
    """

    settings: Settings
    loads: Mapping[str, Load]
    shares: Shares
    users: int = 0  # 0: no Locust was needed or configured


def offer(estimates: Estimates, fault: PlannedFault, settings: Settings) -> Offer:
    """Return the load for a fault: the settings with enough Locust users to cause the overloads that it predicts.

    Locust is run to find that number, but only if a cell of the fault predicts an overload, there is a locustfile, and
    the present load is too low. A number that the user gave with `--locust-users` is measured, but not changed.

    Raises:
        ClusterError: The cluster can't be read.
    """
    cells = filter(None, map(estimates.application.cell, fault.tests))
    overloaded = {cell.causes[0].object for cell in cells if cell.causes and cell.causes[0].code is CauseCode.OVERLOAD}
    loads = {workload: load for workload, load in estimates.loads.items() if workload in overloaded}
    if not loads:
        return Offer(settings, loads, {})
    idle = _shares(estimates.snapshot, loads)
    traffic = locustfile.configured(settings, settings.load_profile())
    if traffic is None or min(idle.values()) >= ENOUGH:
        return Offer(settings, loads, idle)
    settle_s = _settle_s(estimates.snapshot)

    def measure(users: int) -> Shares:
        return _shares(_snapshot_under(replace(traffic, users=users), settings, settle_s), loads)

    with suppress(locustfile.LocustfileError), interrupt.graceful_shutdown():  # the experiment reports a broken file
        users, shares = find_users(traffic.users, idle, measure, 1 if settings.locust_users else MAX_ROUNDS)
        return Offer(replace(settings, locust_users=users), loads, shares, users)
    return Offer(settings, loads, idle)


def find_users(users: int, idle: Shares, measure: Callable[[int], Shares], rounds: int) -> tuple[int, Shares]:
    """Search for the number of Locust users at which the first workload reaches its wanted load.

    Return that number, and the shares that were measured with it. `users` is the starting point and also the minimum.
    `idle` has the shares without any user. `measure` runs Locust with a number of users, and is called at most `rounds`
    times. The search assumes that the CPU usage grows in proportion to the users.
    """
    fewest = users
    shares = measure(users)
    for _ in range(rounds - 1):
        added = {name: shares[name] - before for name, before in idle.items() if before < ENOUGH}
        # For each workload, the users must grow by the share that was missing divided by the share that they have
        # added.
        factor = min(((1 - idle[name]) / share for name, share in added.items() if share >= MIN_EFFECT), default=1.0)
        wanted = max(fewest, min(MAX_LOCUST_USERS, round(users * min(factor, MAX_GROWTH))))
        if wanted == users or abs(1 - 1 / factor) <= 1 - ENOUGH:
            break
        users = wanted
        shares = measure(users)
    return users, shares


def checks(offered: Offer, result: Result) -> Iterator[Check]:
    if result.injected is None:
        return
    for workload, load in offered.loads.items():
        share = offered.shares[workload]
        source = f"with {offered.users} users" if offered.users else "without Locust"
        message = f"{workload} had {share:.0%} of the estimated load {source}"
        if share < ENOUGH:
            message += "; give a --locustfile whose requests reach it, or more --locust-users"
        verdict = PASS if share >= ENOUGH else UNKNOWN
        yield Check(name=LOAD_CHECK, subject=workload, verdict=verdict, message=message, affects_verdict=False)
        yield _saturation(
            offered.settings, workload, load, clock.unix_time() - parse_timestamp(result.injected).timestamp()
        )


def _saturation(settings: Settings, workload: str, load: Load, seconds: float) -> Check:
    verdict, message = NOT_APPLICABLE, f"no Prometheus has the CPU usage of {workload}"
    try:
        prometheus = prometheus_for(settings, settings.load_profile(), settings.open_cluster())
        used = prometheus and cpu_usage.busiest_pod(prometheus, workload, seconds)
    except PrometheusError as error:
        used, verdict, message = None, UNKNOWN, str(error)
    if used:
        # The load needs `demand` pods for its `millicores`, so one pod can get `millicores / demand`.
        share = used * load.demand / load.millicores
        verdict = PASS if share >= ENOUGH else UNKNOWN
        conclusion = "confirms the overload" if share >= ENOUGH else "shows no overload"
        message = f"Prometheus {conclusion}: a pod of {workload} used {share:.0%} of the CPU that it can get"
    return Check(name=SATURATION_CHECK, subject=workload, verdict=verdict, message=message, affects_verdict=False)


def _snapshot_under(traffic: Traffic, settings: Settings, settle_s: float) -> Snapshot:
    progress.report(f"measuring the CPU usage with {traffic.users} users of {traffic.locustfile}")
    locust = locustfile.Locust(traffic, locustfile.default_host(settings))
    try:
        locust.wait_imported()
        clock.sleep(traffic.users / traffic.spawn_rate + settle_s)
        return settings.read_snapshot()
    finally:
        locust.stop()


def _settle_s(snapshot: Snapshot) -> float:
    """Return the seconds until the metrics API has published a window that began after now."""
    metrics = (entry for entry in snapshot.objects.get(PodMetrics, ()) if isinstance(entry, PodMetrics))
    window_s = max((duration_s(entry.window) or 0 for entry in metrics), default=0)
    return 2 * min(window_s or DEFAULT_WINDOW_S, DEFAULT_WINDOW_S) + 5


def _shares(snapshot: Snapshot, loads: Mapping[str, Load]) -> Shares:
    sources = snapshot.derive(usage.cpu_usage)
    present = {workload: usage.current_usage(sources.get(workload, {})) for workload in loads}
    return {
        workload: current.total / loads[workload].millicores if current else 0.0
        for workload, current in present.items()
    }
