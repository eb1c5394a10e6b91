"""How right the failure matrix is: many services, each built differently, and what each loss really does to them.

    python benchmarks/predictions.py                       # on the lab that is up, or on one of its own
    python benchmarks/predictions.py --timings default --most 1 --only node,zone
    python benchmarks/predictions.py --of DIR DIR > docs/predictions.md    # of what was measured before

All services are probed at once while each loss is caused: a pod of each is killed, nodes, masters and zones lose
power, nodes are drained, every workload is updated. Before each loss the cluster is read and the matrix made from it. A
cell is tested when that is lost which it names as the worst; so a loss is caused again, up to `--most` times, while
cells are left that name something else. What was measured is kept with the snapshots, so that `--of` makes the
estimates anew.

Exit code 1 when fewer than 95 % of the cells or 90 % of the seconds are right, 4 when there is no lab. Needs root.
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

from benchmarks.predicted import judging, page  # noqa: E402
from benchmarks.predicted.judging import Judged, Lost  # noqa: E402
from benchmarks.predicted.losing import SHARED, aim, lose  # noqa: E402
from benchmarks.predicted.services import SERVICES  # noqa: E402
from benchmarks.predicted.stage import NotWholeError, Stage, staged  # noqa: E402
from evenkeel import private  # noqa: E402
from evenkeel import profile as profiles  # noqa: E402
from evenkeel.chaos import runner  # noqa: E402
from evenkeel.clusters import reach  # noqa: E402
from evenkeel.clusters.cluster import ClusterError  # noqa: E402
from evenkeel.impact import matrix  # noqa: E402
from evenkeel.kube.client import connect  # noqa: E402
from evenkeel.kube.kinds import ALL, key  # noqa: E402
from evenkeel.lab import start, state, stop  # noqa: E402
from evenkeel.lab.artifacts import prepare  # noqa: E402
from evenkeel.lab.lab import Lab  # noqa: E402
from evenkeel.lab.layout import Topology  # noqa: E402
from evenkeel.result.matrix import Matrix, Scenario  # noqa: E402
from evenkeel.safety.state import state_directory  # noqa: E402
from evenkeel.snapshot import live, saved  # noqa: E402
from evenkeel.snapshot.snapshot import Snapshot  # noqa: E402

WORKERS = 4  # in three zones: one of them has two
ORDER = (Scenario.POD, Scenario.DRAIN, Scenario.NODE, Scenario.MASTER, Scenario.ZONE, Scenario.ROLLOUT)
"""An update that can't end is left as it is, so it comes last."""
RECORD = "measured.json"
NOTICED_S = 2.0  # until the doors leave a dead node alone: after three checks


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--timings", choices=["fast", "default"], default="fast", help="of a lab of its own")
    options.add_argument("--only", default="", help=f"losses, of {','.join(ORDER)}")
    options.add_argument("--services", default="", help=f"of {','.join(SERVICES)}")
    options.add_argument("--most", type=int, default=3, help="how often a loss is caused, each time of something else")
    options.add_argument("--at-once", type=int, default=0, help="services that run at the same time; 0: all")
    options.add_argument("--into", type=Path, help="directory for what was measured")
    options.add_argument("--of", type=Path, nargs="+", help="directories of what was measured before")
    options.add_argument("--json", type=Path, help="write the table there as well")
    asked = options.parse_args()
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    if asked.of:
        runs = _read(asked.of)
    else:
        into = asked.into or state_directory() / "predictions" / time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        losses = [loss for loss in ORDER if not asked.only or loss in asked.only.split(",")]
        names = [name for name in SERVICES if not asked.services or name in asked.services.split(",")]
        try:
            with _lab(asked.timings) as lab:
                _measure(lab, names, losses, asked.most, asked.at_once or len(names), into)
        except (ClusterError, NotWholeError) as error:
            print(f"predictions: {error}", file=sys.stderr)
            return 4
        print(f"kept in {into}", file=sys.stderr)
        runs = _read([into])
    print(page.page(runs))
    if asked.json:
        asked.json.write_bytes(msgspec.json.format(msgspec.json.encode(runs)))
    return 0 if all(run.total.good for run in runs) else 1


@contextmanager
def _lab(timings: str) -> Iterator[Lab]:
    """The one that is up, if its timings are those; else one of its own, for as long as this lasts."""
    try:
        there = Lab.open()
    except ClusterError:
        pass
    else:
        if there.timings != timings:
            raise ClusterError(f"the lab that is up has {there.timings} timings: `evenkeel lab down`, or ask for these")
        yield there
        return
    home = state.home()
    start.up(home, Topology(workers=WORKERS, timings=timings), prepare(_say), _say)
    try:
        yield Lab.open()
    finally:
        stop.down(home)


def _words(given: Sequence[str]) -> list[str]:
    """Without where it is kept."""
    at = given.index("--into") if "--into" in given else len(given)
    return [*given[:at], *given[at + 2 :]]


def _say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def _measure(lab: Lab, names: Sequence[str], losses: Sequence[Scenario], most: int, at_once: int, into: Path) -> None:
    """Cause the losses, and write down after each what was seen."""
    into.mkdir(parents=True, exist_ok=True)
    kernel = platform.release().partition("-")[0]
    record = page.Record(
        when=time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()),
        command=" ".join(["python", "benchmarks/predictions.py", *_words(sys.argv[1:])]),
        timings=lab.timings,
        kubernetes=lab.kubernetes,
        machine=f"{os.cpu_count()} × {platform.machine()}, Linux {kernel}, {len(lab.nodes())} nodes",
    )
    try:
        for group in range(0, len(names), at_once):
            with staged(lab, names[group : group + at_once]) as stage:
                for loss in losses:
                    found: list[Judged] = []
                    for number in range(1, most + 1):
                        file = into / f"{group}-{loss}-{number}.snapshot"
                        if _caused(stage, loss, found, file, record) is None:
                            break
                        (into / RECORD).write_bytes(msgspec.json.encode(record))
    finally:
        runner.leave(runner.settings_for(lab))


def _caused(stage: Stage, loss: Scenario, found: list[Judged], file: Path, record: page.Record) -> Lost | None:
    """One loss; None when every cell that it could test has been tested."""
    stage.make_whole()
    client = connect(stage.lab)
    snapshot = live.read(client, reach.facts(stage.lab, client), evidence=False)
    estimated = estimate(snapshot)
    victim = aim(loss, estimated, stage, {(one.service, one.cell.loss) for one in found if one.measured})
    if victim is None:
        return None
    _save(snapshot, file)
    began = time.monotonic()
    lost = lose(loss, victim, estimated, stage, file.parent)
    if not lost.until:  # it never began: what was healthy a moment ago no longer is
        stage.make_whole()
        lost = lose(loss, victim, estimated, stage, file.parent)
    record.lost.append(lost)
    record.snapshots.append(file.name)
    judged = judging.judged(estimated, lost, judging.every(lost, file.parent))
    found += judged
    _say(f"{loss}: {lost.what[:60]}, watched for {lost.until - lost.since:.0f} s of {time.monotonic() - began:.0f} s")
    for why in sorted({one.seen.trouble for one in judged} - {""}):
        _say(f"  not measured: {why}")
    for one in judged:
        _say(f"  {page.line(one)}")
    return lost


def estimate(snapshot: Snapshot) -> Matrix:
    """The balancers ask the lab's own application whether it serves on a node; at the other doors they only ask whether
    the node is there."""
    profile = profiles.load("lab")
    unasked = msgspec.structs.replace(profile.access, node_ports_health_checked=False)
    doors = msgspec.structs.replace(profile, access=unasked, access_detection_s=NOTICED_S)
    asked = {row.name: row for row in matrix.of(snapshot, profile).rows}
    rows = matrix.of(snapshot, doors).rows
    return Matrix(rows=[asked[row.name] if row.name in SHARED.values() else row for row in rows])


def _save(snapshot: Snapshot, file: Path) -> None:
    """Whole, with the flags of the control plane, which `evenkeel snapshot save` leaves out: it is only the lab's."""
    objects = {
        key(kind): [msgspec.Raw(msgspec.json.encode(each)) for each in snapshot.objects.get(kind.model, ())]
        for kind in ALL
    }
    content = saved.Saved(taken=snapshot.taken, cluster=snapshot.cluster, objects=objects)
    private.write(file, gzip.compress(msgspec.json.encode(content)))


def _read(folders: Sequence[Path]) -> list[page.Run]:
    """What was measured, beside what is estimated now from the snapshots of then; one for each timings."""
    runs: dict[str, page.Run] = {}
    for folder in folders:
        record = msgspec.json.decode((folder / RECORD).read_bytes(), type=page.Record)
        run = runs.setdefault(record.timings, page.Run(records=[], cells=[]))
        run.records.append(record)
        for lost, file in zip(record.lost, record.snapshots, strict=True):
            run.cells += judging.judged(estimate(saved.load(folder / file)), lost, judging.every(lost, folder))
    for run in runs.values():
        run.cells = list(judging.telling(run.cells).values())
    return list(runs.values())


if __name__ == "__main__":
    raise SystemExit(main())
