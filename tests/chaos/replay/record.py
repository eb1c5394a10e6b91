"""Records the runs that the tests here judge again: `python -m tests.chaos.replay.record [NAME...]`.

It starts a lab for each recording, and takes about two hours for all.
"""

from __future__ import annotations

import gzip
import io
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from evenkeel.base.result import model
from evenkeel.lab.lab import Lab
from evenkeel.report import runs
from tests.lab import incidents
from tests.lab.incidents.proving import ON_PODS, prove

FOLDER = Path(__file__).with_name("recordings")
EVENKEEL = (sys.executable, "-m", "evenkeel")
CASES = {  # by the scenario that reveals them
    "rollout": (
        "haproxy-hard-stop",
        "logins-kept-in-memory",
        "nginx-stale-pod-ips",
        "ready-before-warm-up",
        "redis-script-cache-lost",
        "worker-loses-job",
    ),
    "dependency": (
        "nginx-upstream-missing-at-start",
        "no-timeout-after-node-loss",
        "pool-keeps-dead-connections",
        "readiness-checks-shared-cache",
    ),
    "all": (
        "boot-migration-locks-table",
        "failed-lookup-cached",
        "signing-keys-not-refetched",
        "slow-store-drains-db-pool",
        "socket-left-after-kill",
    ),
}


def run_controls(controls: str, directory: Path) -> None:
    options = ["--cluster=lab", "--allow-disruption", "--complete", "--app-rate=10", f"--controls={controls}"]
    subprocess.run([*EVENKEEL, "run", *options, f"--run-dir={directory / 'run'}"], check=False)


@contextmanager
def small_lab() -> Iterator[Lab]:
    subprocess.run([*EVENKEEL, "lab", "up", "--control-planes=1"], check=True)
    try:
        yield Lab.open()
    finally:
        subprocess.run([*EVENKEEL, "lab", "down"], check=True)


def run_prove(cases: Sequence[str], variant: str, scenario: str, directory: Path, *, overloaded: bool = False) -> None:
    scenarios = ON_PODS if scenario == "all" else scenario
    load = incidents.overloaded if overloaded else nullcontext
    with small_lab() as lab, incidents.installed(lab, cases, variant), load(lab):
        sys.stdout.write(prove(directory, cases, scenarios, time="5m" if overloaded else "60m").output)


RECORDERS: dict[str, Callable[[Path], None]] = {
    "faults": partial(run_controls, "REC-01,REC-04,REC-10"),  # a pod, a node and a control-plane node
    "autoscaling": partial(run_controls, "ELA-01"),
    **{
        f"{scenario}-{variant}": partial(run_prove, cases, variant, scenario)
        for scenario, cases in CASES.items()
        for variant in ("broken", "fixed")
    },
    "overloaded": partial(run_prove, CASES["dependency"], "fixed", "rollout", overloaded=True),
}


def pack(name: str, directory: Path) -> None:
    """Keep the results and the histories of a run, without what names the machine."""
    live = runs.read_run(directory / runs.RUN_FILE)
    plan = live.plan and replace(live.plan, weaknesses=[replace(found, test="") for found in live.plan.weaknesses])
    kept = {field: getattr(live, field) for field in ("state", "started", "experiments", "loads", "summary")}
    files = {runs.RUN_FILE: model.encode(model.Run(id=name, plan=plan, **kept))}
    files |= {file: gzip.decompress((directory / file).read_bytes()) for file in runs.sample_files(live, directory)}
    with tarfile.open(FOLDER / f"{name}.tar.xz", "w:xz") as archive:
        for file, content in files.items():
            portable = content.replace(f"{incidents.FOLDER}/".encode(), b"")
            entry = tarfile.TarInfo(file.removesuffix(".gz"))
            entry.size = len(portable)
            archive.addfile(entry, io.BytesIO(portable))


def unpack(name: str, directory: Path) -> model.Run:
    """Make `directory` that of a recorded run, and return the run."""
    with tarfile.open(FOLDER / f"{name}.tar.xz") as archive:
        directory.mkdir(exist_ok=True)
        for entry in archive:
            content = (archive.extractfile(entry) or io.BytesIO()).read()
            if entry.name == runs.RUN_FILE:
                (directory / entry.name).write_bytes(content)
            else:
                (directory / f"{entry.name}.gz").write_bytes(gzip.compress(content, compresslevel=1))
    return runs.read_run(directory / runs.RUN_FILE)


if __name__ == "__main__":
    for recording in sys.argv[1:] or RECORDERS:
        with tempfile.TemporaryDirectory() as temporary:
            RECORDERS[recording](Path(temporary, recording))
            pack(recording, Path(temporary, recording, "run"))
