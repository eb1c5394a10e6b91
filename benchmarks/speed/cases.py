"""Runs `evenkeel prove` on applications of `tests/lab/incidents`, and compares its weaknesses with the known ones."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager, nullcontext
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import yaml

from benchmarks.speed import cluster as clusters
from benchmarks.speed.cluster import kubectl
from benchmarks.speed.commands import BenchmarkError, Finished, log, timed
from evenkeel.base.result.plan import Omission
from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_NOTHING_EVALUATED
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.clusters.kind import kind
from evenkeel.lab.artifacts import prepare
from evenkeel.lab.artifacts.extras.extra import archive
from evenkeel.lab.systems import volumes
from evenkeel.report import runs
from tests.lab import incidents
from tests.lab.incidents import NAMESPACE
from tests.lab.incidents.proving import OPTIONS, Proof

Cause = tuple[str, str, str]  # as in `incidents.CAUSES`
EXIT_CODES = (0, EXIT_FAILED, EXIT_NOTHING_EVALUATED)  # of a run that has a result
BUSY_NAMESPACE = "benchmark-busy"
_FIRST_PLAN = re.compile(r"Plan for .*?about\s+(\d+)\s+(s|min)\b", re.DOTALL)


@dataclass(frozen=True)
class Outcome:
    """A run of `prove`, with the weaknesses that it must confirm and the further ones that it may."""

    directory: Path
    seconds: float
    proof: Proof
    expected: Collection[Cause]
    allowed: Collection[Cause] = ()

    @classmethod
    def read(cls, finished: Finished, run: Path, expected: Collection[Cause], allowed: Collection[Cause]) -> Outcome:
        saved = runs.read_run(run / runs.RUN_FILE)
        if saved.plan is None:
            raise BenchmarkError(f"no fault was planned; see the log in {run.parent}")
        return cls(run, finished.seconds, Proof(finished.code, finished.output, saved, saved.plan), expected, allowed)

    @property
    def planned_s(self) -> float | None:
        """The duration that the first plan announced."""
        found = _FIRST_PLAN.search(self.proof.output)
        return found and int(found[1]) * (60 if found[2] == "min" else 1)

    @property
    def tests(self) -> str:
        plan = self.proof.plan
        return f"{len(plan.tested)} of {len(plan.tested) + len(plan.untested)} tests"

    @property
    def is_complete(self) -> bool:
        """Whether the run has made every test that applies."""
        omissions = {test.omission for test in self.proof.plan.untested}
        return omissions <= {Omission.UNSUPPORTED, Omission.NOT_APPLICABLE} and not self.proof.run.problems

    @property
    def is_right(self) -> bool:
        return {*self.expected} <= self.proof.confirmed.keys() <= {*self.expected, *self.allowed}

    def findings(self) -> Iterator[str]:
        """Yield a line for each weakness, and for what the run has left out."""
        plan, confirmed = self.proof.plan, self.proof.confirmed
        for cause in sorted({*confirmed, *self.expected}):
            if cause not in confirmed:
                yield f"MISSED: {_describe(cause)}"
                continue
            state = "expected" if cause in self.expected or cause in self.allowed else "NOT EXPECTED"
            yield f"{state}: {_describe(cause)}{', as advice' if confirmed[cause].is_advice else ''}"
        yield from (f"not confirmed: {_describe(weakness.key)}" for weakness in plan.unconfirmed)
        for (omission, reason), number in Counter((test.omission, test.reason) for test in plan.untested).items():
            yield f"{number} not tested, {omission}: {reason}"
        yield from (f"problem: {problem}" for problem in (*self.proof.run.problems, *plan.left_broken))


def _describe(cause: Cause) -> str:
    weakness, service, dependency = cause
    return f"{weakness} in {service}" + (f" (dependency {dependency})" if dependency else "")


def prove(
    cluster: Cluster,
    directory: Path,
    cases: Sequence[str],
    variant: str,
    options: Sequence[str],
    *,
    is_overloaded: bool = False,
) -> Outcome:
    """Install one variant of the cases in a new namespace, and time `prove` with these further `options`."""
    directory.mkdir()
    file = incidents.write_policy(directory, cases, node_pods=False)
    # These two keys adapt the lab's limits to those of kind.
    policy = {
        key: value for key, value in yaml.safe_load(file.read_text()).items() if key not in ("extends", "budgets")
    }
    for case in cases:  # an owner would name the page that users ask for
        entry = json.loads((incidents.FOLDER / case / "case.json").read_text())["entry"]
        policy["probes"].setdefault(f"{NAMESPACE}/{entry}", [{"path": "/", "timeout_s": 3, "rate": 2}])
    file.write_text(yaml.safe_dump(policy))
    command = ["evenkeel", "prove", f"-n{NAMESPACE}", f"--context={cluster.name}", f"--policy={file}", "--run-dir=run"]
    with _installed(cluster, cases, variant), _overload(cluster) if is_overloaded else nullcontext():
        finished = timed([*command, *OPTIONS, *options], directory, codes=EXIT_CODES, show=True)
    expected = [incidents.CAUSES[case] for case in cases if variant == "broken"]
    allowed = [cause for case, cause in incidents.IN_BOTH_VARIANTS.items() if case in cases]
    return Outcome.read(finished, directory / "run", expected, allowed)


@cache
def _load_image(context: str, nodes: str) -> None:
    file = archive(incidents.IMAGE, prepare(log), log)
    log(f"loading {incidents.IMAGE.reference}")
    name = context.removeprefix(kind.CONTEXT_PREFIX)
    clusters.run_kind("load", "image-archive", "--name", name, "--nodes", nodes, file)


@contextmanager
def _installed(cluster: Cluster, cases: Sequence[str], variant: str) -> Iterator[None]:
    workers = [node.name for node in clusters.workers(cluster)]
    _load_image(cluster.name, ",".join(workers))
    log(f"installing {variant}: {', '.join(cases)}")
    objects = [
        item for case in cases for item in yaml.safe_load_all((incidents.FOLDER / case / f"{variant}.yaml").read_text())
    ]
    for item in objects:
        item["metadata"]["namespace"] = NAMESPACE
    with ExitStack() as disks, clusters.namespace(cluster, NAMESPACE):  # a volume can't be deleted before its claim
        for disk in volumes.disks(objects, workers):
            disks.enter_context(_volume(cluster, disk))
        kubectl(cluster, "apply", "-f-", stdin=yaml.safe_dump_all(objects))
        clusters.await_workloads(cluster, NAMESPACE)
        yield


@contextmanager
def _overload(cluster: Cluster) -> Iterator[None]:
    with clusters.namespace(cluster, BUSY_NAMESPACE):
        kubectl(cluster, "apply", f"-n{BUSY_NAMESPACE}", "-f-", stdin=incidents.BUSY_PODS)
        kubectl(cluster, "rollout", "status", "daemonset/busy", f"-n{BUSY_NAMESPACE}")
        yield


@contextmanager
def _volume(cluster: Cluster, disk: volumes.Disk) -> Iterator[None]:
    _, volume = volumes.objects([disk])  # it names its claim, so it needs no StorageClass
    kubectl(cluster, "create", "-f-", stdin=yaml.safe_dump(volume))
    try:
        cluster.exec(disk.node, ["mkdir", "-p", "-m777", disk.path])
        yield
    finally:
        kubectl(cluster, "delete", "persistentvolume", disk.name)
        cluster.exec(disk.node, ["rm", "-rf", disk.path])
