"""`audit`, `simulate`, `prove --dry-run`, `fix` and `audit --base` say the same about the same input.

Beside the cases here, `clusters.estimate_matrix` checks `simulate` and `prove` on every cluster that a test builds.
`simulate` and `prove` need a cluster, and `fix` and `--base` manifests.
"""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
import yaml

from benchmarks.oracle import recording
from evenkeel.audit.fixing import verification
from evenkeel.audit.fixing.model import Audited, State
from evenkeel.audit.regressions import pairing
from evenkeel.audit.regressions.services import service_differences
from evenkeel.base import profile
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.model.impact.prediction.predict import predict
from evenkeel.model.impact.prediction.targets import PredictionRequest
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.audit.fixing import repositories
from tests.model.impact import agreement
from tests.model.impact.clusters import Manifest, container, shop_object, snapshot
from tests.model.simulation.builders import app, controller_reference, nodes

ROOT = Path(__file__).parents[3]
KUBEADM = profile.load("kubeadm")
INCIDENTS = {
    file.stem: yaml.load(file.read_text(), yaml.CSafeLoader)
    for file in sorted(ROOT.glob("tests/model/simulation/incidents/*.yaml"))
}
LIVE = [name for name, incident in INCIDENTS.items() if incident["expect"]["input"] == "snapshot"]
DECLARED = [name for name in INCIDENTS if name not in LIVE]
MANIFESTS = [
    *sorted(ROOT.glob("tests/model/impact/cases/*.yaml")),
    *(
        ROOT / "examples" / name
        for name in ("classic-mistakes", "delivery", "four-layers", "mesh", "tutorial/web.yaml")
    ),
]


def running(image: str, **spec: object) -> Manifest:
    return {"containers": [container() | {"image": f"registry.example/{image}", **spec}]}


def rollout_without_a_service() -> list[Manifest]:
    replica_set, _, pod = app("web", "a1", kind="ReplicaSet")
    rollout = shop_object("Rollout", "web", "argoproj.io/v1alpha1", spec=replica_set["spec"])
    replica_set["metadata"]["ownerReferences"] = [controller_reference(rollout)]
    return [rollout, replica_set, pod]


def single_pod(image: str, on: str | int) -> list[Manifest]:
    return app("web", on, running(image), exposed={"type": "LoadBalancer"})


def replica_set(image: str, on: str | int) -> list[Manifest]:
    return app("web", on, running(image, args=["--replSet", "rs0"]), kind="StatefulSet")


IMAGES = {
    "grafana:1": single_pod,
    "shop/flower:1": single_pod,
    "shop/tulip:1": single_pod,
    "mongo:7": replica_set,
    "mongodb-community-server:7": replica_set,
}


def check_cluster(cluster: Snapshot) -> None:
    matrix = estimate_matrix(cluster, KUBEADM)
    assert matrix.rows
    agreement.check_simulate(cluster, KUBEADM, matrix)
    agreement.check_prove(cluster, KUBEADM, matrix)


def audit(directory: Path) -> State:
    environments = read_environments([directory], RenderOptions(root=directory))
    return {environment.name: Audited(environment, repositories.simulate(environment)) for environment in environments}


def changed_cells(before: State, after: State, *directions: Direction) -> set[tuple[str, Scenario]]:
    """Return the cells that `--base` reports with one of the directions."""
    return {
        (difference.subject, change.after.scenario)
        for name in before
        for difference in service_differences(
            before[name].run, pairing.Audited(after[name].environment, after[name].run), {}
        )
        for change in difference.cells
        if difference.direction in directions and change.before is not None
    }


def check_change(before: State, after: State) -> None:
    """`fix` has no tolerance: it refuses all that `--base` calls worse, and credits nothing of it."""
    worse = changed_cells(before, after, Direction.WORSE, Direction.UNKNOWN)
    improved = {
        (improvement.row.name, improvement.after.scenario) for improvement in verification.improvements(before, after)
    }
    assert not worse & improved
    assert not worse or list(verification.regressions(before, after))


def check_fix(directory: Path) -> None:
    """What `fix` promises is what `audit` finds in the written files, and `--base` finds nothing worse there."""
    before = audit(directory)
    proposal = repositories.fix(directory)
    after = audit(directory)
    for promised, found in ((proposal.before, before), (proposal.after, after)):
        assert [matrix.rows for matrix in promised.values()] == [matrix.rows for matrix in found.values()]
    assert not changed_cells(before, after, Direction.WORSE, Direction.UNKNOWN)
    assert bool(changed_cells(before, after, Direction.BETTER)) == bool(proposal.changes)
    check_change(after, before)


def test_simulate_fails_the_drain_of_a_rollout_without_a_service_as_audit_does() -> None:
    cluster = snapshot(*nodes("a1 b1 c1"), *rollout_without_a_service())
    assert predict(cluster, KUBEADM, PredictionRequest(Scenario.DRAIN, ["a1"])).verdict == "fail"
    check_cluster(cluster)


@pytest.mark.parametrize("image", IMAGES)
def test_commands_agree_whatever_the_image(image: str, tmp_path: Path) -> None:
    build = IMAGES[image]
    on = "a1" if build is single_pod else "a1 b1 c1"
    check_cluster(snapshot(*nodes("a1 b1 c1"), *build(image, on)))
    (tmp_path / "app.yaml").write_text(yaml.safe_dump_all(build(image, len(on.split()))))
    check_fix(tmp_path)


@pytest.mark.parametrize("variant", ["broken", "fixed"])
@pytest.mark.parametrize("name", LIVE)
def test_simulate_and_prove_agree_with_audit_on_an_incident(name: str, variant: str) -> None:
    check_cluster(snapshot(*INCIDENTS[name]["common"], *INCIDENTS[name][variant]))


@pytest.mark.integration
@pytest.mark.parametrize(
    "file", sorted(ROOT.glob(f"tests/model/oracle/recordings/*{recording.SUFFIX}")), ids=lambda f: f.name
)
def test_simulate_agrees_with_audit_on_a_recorded_cluster(file: Path) -> None:
    check_cluster(recording.load(file).snapshot())


@pytest.mark.parametrize("name", DECLARED)
def test_fix_and_base_agree_with_audit_on_an_incident(name: str, tmp_path: Path) -> None:
    states = []
    for variant in ("fixed", "broken"):
        (tmp_path / "app.yaml").write_text(yaml.safe_dump_all([*INCIDENTS[name]["common"], *INCIDENTS[name][variant]]))
        states.append(audit(tmp_path))
    check_change(*states)
    check_change(*reversed(states))
    check_fix(tmp_path)


@pytest.mark.parametrize("path", MANIFESTS, ids=lambda path: path.name)
def test_fix_and_base_agree_with_audit_on_manifests(path: Path, tmp_path: Path) -> None:
    if path.is_dir():
        shutil.copytree(path, tmp_path, dirs_exist_ok=True)
    else:
        shutil.copy(path, tmp_path)
    check_fix(tmp_path)
