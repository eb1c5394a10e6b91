"""Measure the accuracy of the failure matrix by running each scenario against many differently built services.

    python benchmarks/predictions.py    # uses the running lab, or starts one
    python benchmarks/predictions.py --timings default --most 1 --only node,zone
    python benchmarks/predictions.py --of DIR DIR

All services are probed during each scenario: pods are killed, nodes and zones lose power, nodes are drained, and
workloads are updated. The matrix is estimated from a snapshot taken just before, and each measurement is compared with
the estimate for the victim that was hit. That is the node or zone whose failure is worst for the most services, and a
scenario is repeated for the remaining ones, up to `--most` times. A running lab must have four workers.
Measurements are saved with their snapshots, so that `--of` can recompute the estimates.

The exit code is 1 if fewer than 95 % of the cells or 90 % of the durations are right, and 4 without a lab. It needs
root.
"""

from __future__ import annotations

import argparse
import gzip
import logging
import os
import platform
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks.predicted import evaluation, page  # noqa: E402
from benchmarks.predicted.evaluation import CellResult, ScenarioRun  # noqa: E402
from benchmarks.predicted.runner import SHARED_TARGETS, run_scenario, select_victim  # noqa: E402
from benchmarks.predicted.services import SERVICES, with_callees  # noqa: E402
from benchmarks.predicted.testbed import NotReadyError, Testbed, deploy_testbed  # noqa: E402
from evenkeel.base import profile as profiles  # noqa: E402
from evenkeel.base.confidentiality import private_files  # noqa: E402
from evenkeel.base.result.matrix import Matrix, Scenario  # noqa: E402
from evenkeel.chaos.experiment import runner  # noqa: E402
from evenkeel.chaos.safety.interrupt import graceful_shutdown  # noqa: E402
from evenkeel.chaos.safety.state import state_directory  # noqa: E402
from evenkeel.kube.client import connect  # noqa: E402
from evenkeel.kube.clusters import discovery  # noqa: E402
from evenkeel.kube.clusters.cluster import ClusterError  # noqa: E402
from evenkeel.kube.kinds import ALL_KINDS, key  # noqa: E402
from evenkeel.kube.snapshot import live, saved  # noqa: E402
from evenkeel.kube.snapshot.snapshot import Snapshot  # noqa: E402
from evenkeel.lab import start, state, stop  # noqa: E402
from evenkeel.lab.artifacts import prepare  # noqa: E402
from evenkeel.lab.lab import Lab  # noqa: E402
from evenkeel.lab.layout import Topology  # noqa: E402
from evenkeel.model.impact import matrix  # noqa: E402

WORKERS = 4  # in three zones: one of them has two
ORDER = (Scenario.POD, Scenario.DRAIN, Scenario.NODE, Scenario.CONTROL_PLANE, Scenario.ZONE, Scenario.ROLLOUT)
"""The rollout comes last, because one that cannot finish is not rolled back."""
RECORD_FILE = "measured.json"
START_ATTEMPTS = 2  # an experiment does not start if the cluster has become unhealthy again
NODE_DETECTION_S = 1.0  # until the load balancers stop using a dead node, after three failed checks


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--timings", choices=["fast", "default"], default="fast", help="timings of the lab")
    parser.add_argument("--only", default="", help=f"scenarios to run, from {','.join(ORDER)}")
    parser.add_argument("--services", default="", help=f"services to deploy, from {','.join(SERVICES)}")
    parser.add_argument("--most", type=int, default=3, help="maximum number of victims per scenario")
    parser.add_argument("--at-once", type=int, default=0, help="services that run at the same time; 0: all")
    parser.add_argument("--into", type=Path, help="directory to save the measurements in")
    parser.add_argument("--of", type=Path, nargs="+", help="directories of earlier measurements to report on")
    parser.add_argument("--json", type=Path, help="write the table there as well")
    arguments = parser.parse_args()
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    if arguments.of:
        runs = _read(arguments.of)
    else:
        directory = arguments.into or state_directory() / "predictions" / time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scenarios = [scenario for scenario in ORDER if not arguments.only or scenario in arguments.only.split(",")]
        names = [name for name in SERVICES if not arguments.services or name in arguments.services.split(",")]
        try:
            with graceful_shutdown(), _lab(arguments.timings) as lab:
                _measure(lab, names, scenarios, arguments.most, arguments.at_once or len(names), directory)
        except (ClusterError, NotReadyError) as error:
            print(f"predictions: {error}", file=sys.stderr)
            return 4
        print(f"kept in {directory}", file=sys.stderr)
        runs = _read([directory])
    print(page.page(runs))
    if arguments.json:
        arguments.json.write_bytes(msgspec.json.format(msgspec.json.encode(runs)))
    return 0 if all(run.total.good for run in runs) else 1


@contextmanager
def _lab(timings: str) -> Iterator[Lab]:
    """Yield the running lab, which must have these timings, or start a temporary one."""
    try:
        running_lab = Lab.open()
    except ClusterError:
        pass
    else:
        if running_lab.timings != timings:
            raise ClusterError(
                f"the running lab has {running_lab.timings} timings: run `evenkeel lab down`, or pass --timings"
            )
        yield running_lab
        return
    home = state.home()
    start.up(home, Topology(workers=WORKERS, timings=timings), prepare(_log), _log)
    try:
        yield Lab.open()
    finally:
        stop.down(home)


def _without_output_option(arguments: Sequence[str]) -> list[str]:
    """Return the command-line arguments without `--into` and its value."""
    index = arguments.index("--into") if "--into" in arguments else len(arguments)
    return [*arguments[:index], *arguments[index + 2 :]]


def _log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def _measure(
    lab: Lab, names: Sequence[str], scenarios: Sequence[Scenario], max_victims: int, batch_size: int, directory: Path
) -> None:
    """Run the scenarios, and save the measurements after each."""
    directory.mkdir(parents=True, exist_ok=True)
    kernel = platform.release().partition("-")[0]
    record = page.Record(
        when=time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()),
        command=" ".join(["python", "benchmarks/predictions.py", *_without_output_option(sys.argv[1:])]),
        timings=lab.timings,
        kubernetes=lab.kubernetes,
        machine=f"{os.cpu_count()} × {platform.machine()}, Linux {kernel}, {len(lab.nodes())} nodes",
    )
    try:
        for group in range(0, len(names), batch_size):
            with deploy_testbed(lab, with_callees(names[group : group + batch_size])) as testbed:
                for scenario in scenarios:
                    results: list[CellResult] = []
                    for number in range(1, max_victims + 1):
                        file = directory / f"{group}-{scenario}-{number}.snapshot"
                        if _measure_once(testbed, scenario, results, file, record) is None:
                            break
                        private_files.write(directory / RECORD_FILE, msgspec.json.encode(record))
    finally:
        runner.clean_up(runner.settings_for(lab))


def _measure_once(
    testbed: Testbed, scenario: Scenario, results: list[CellResult], file: Path, record: page.Record
) -> ScenarioRun | None:
    """Run a scenario once. Return None if all cells that it could test have been tested."""
    started_at = time.monotonic()
    for _ in range(START_ATTEMPTS):
        testbed.restore()
        client = connect(testbed.lab)
        _save(live.read(client, discovery.read_facts(testbed.lab, client)), file)
        estimated = estimate(saved.load(file))  # as `--of` does
        victim = select_victim(scenario, estimated, testbed, results)
        if victim is None:
            return None
        scenario_run = run_scenario(scenario, victim, estimated, testbed, file.parent)
        if scenario_run.until:
            break
        _log(f"{scenario}: not measured: {scenario_run.trouble}")
    record.lost.append(scenario_run)
    record.snapshots.append(file.name)
    new_results = evaluation.evaluate_cells(
        estimated, scenario_run, evaluation.measure_impacts(scenario_run, file.parent)
    )
    results += new_results
    _log(
        f"{scenario}: {scenario_run.what[:60]}, watched for {scenario_run.until - scenario_run.since:.0f} s "
        f"of {time.monotonic() - started_at:.0f} s"
    )
    for reason in sorted({result.seen.trouble for result in new_results} - {""}):
        _log(f"  not measured: {reason}")
    for result in new_results:
        _log(f"  {page.line(result)}")
    return scenario_run


def estimate(snapshot: Snapshot) -> Matrix:
    """Return the estimated matrix for the lab.

    The load balancers health-check the lab's own application. For other NodePorts they only check that the node is up.
    """
    profile = profiles.load("lab")
    unchecked_access = msgspec.structs.replace(profile.access, node_ports_health_checked=False)
    node_port_profile = msgspec.structs.replace(profile, access=unchecked_access, access_detection_s=NODE_DETECTION_S)
    health_checked_rows = {row.name: row for row in matrix.estimate_matrix(snapshot, profile).rows}
    rows = matrix.estimate_matrix(snapshot, node_port_profile).rows
    return Matrix(rows=[health_checked_rows[row.name] if row.name in SHARED_TARGETS.values() else row for row in rows])


def _save(snapshot: Snapshot, file: Path) -> None:
    """Save the lab's full snapshot, including the control-plane flags that `evenkeel cluster snapshot` omits."""
    objects = {
        key(kind): [msgspec.Raw(msgspec.json.encode(resource)) for resource in snapshot.objects.get(kind.model, ())]
        for kind in ALL_KINDS
    }
    unreadable = {key(kind): snapshot.unreadable[kind.model] for kind in ALL_KINDS if kind.model in snapshot.unreadable}
    content = saved.SnapshotFile(
        taken=snapshot.taken,
        cluster=snapshot.cluster,
        objects=objects,
        unreadable=unreadable,
        problems=snapshot.problems,
    )
    private_files.write(file, gzip.compress(msgspec.json.encode(content)))


def _read(folders: Sequence[Path]) -> list[page.Run]:
    """Compare saved measurements with estimates recomputed from their snapshots. Return one result per timing set."""
    runs: dict[str, page.Run] = {}
    for folder in folders:
        record = msgspec.json.decode((folder / RECORD_FILE).read_bytes(), type=page.Record)
        run = runs.setdefault(record.timings, page.Run(records=[], cells=[]))
        run.records.append(record)
        for scenario_run, file in zip(record.lost, record.snapshots, strict=True):
            run.cells += evaluation.evaluate_cells(
                estimate(saved.load(folder / file)), scenario_run, evaluation.measure_impacts(scenario_run, folder)
            )
    for run in runs.values():
        run.cells = list(evaluation.one_result_per_cell(run.cells).values())
    return list(runs.values())


if __name__ == "__main__":
    raise SystemExit(main())
