"""What holds for the simulation of any cluster."""

from __future__ import annotations

from contextlib import suppress

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from evenkeel.base import profile
from evenkeel.kube.snapshot.snapshot import NotApplicable, Unreadable
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.simulation.builders.cluster import build_clusters
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.simulate import simulate
from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object, snapshot
from tests.model.simulation import builders
from tests.model.simulation.builders import HOSTNAME, MOUNT, NO_SURGE, ZONE, affinity, apart, selector, spread, term

NAMES = ("web", "db", "guard")
NODE_NAMES = ("a1", "a2", "b1", "c1")
SPEC_PARTS = [
    *(apart(key, name) for key in (HOSTNAME, ZONE) for name in NAMES[:2]),
    *(builders.pod_spec(cpu, sleep_s=sleep_s) for cpu, sleep_s in (("3", 0), ("2", 40), ("9", 0))),
    affinity("podAffinity", term(HOSTNAME, "db")),
    spread(),
    spread(HOSTNAME, minDomains=5),
    MOUNT,
    {"priority": 9},
    {"nodeSelector": {ZONE: "a"}},
    {"nodeName": "a1"},
    {"tolerations": [{"operator": "Exists"}]},
    {"containers": []},
]
WORKLOAD_FIELDS = [
    {},
    {"strategy": NO_SURGE},
    {"strategy": {"type": "Recreate"}},
    {"strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 0}}},
    {"updateStrategy": {"rollingUpdate": {"maxSurge": "50%", "maxUnavailable": 0}}},
    {"replicas": 0},
    {"replicas": 5, "minReadySeconds": 30},
]
OTHER_OBJECTS = [
    builders.volume("a"),
    [shop_object("ResourceQuota", "limit", spec={"hard": {"pods": "3"}})],
    [builders.webhook(objectSelector={})],
    [builders.webhook("*/*", objectSelector={})],
    [builders.AUTOSCALER],
    [builders.budget("all", {}, maxUnavailable=1)],
    [shop_object("Cluster", "postgres", "postgresql.cnpg.io/v1", spec={"instances": 2})],
    *([builders.budget(name, selector(name), minAvailable=count)] for name in NAMES for count in (1, "100%")),
]
bounded = settings(max_examples=25, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))


@st.composite
def clusters(draw: st.DrawFn) -> tuple[list[Manifest], bool]:
    """Draw the objects of a small cluster or of manifests, and whether they are a cluster. Pods may break any rule."""
    live = draw(st.booleans())
    objects = [manifest for group in draw(st.lists(st.sampled_from(OTHER_OBJECTS), max_size=3)) for manifest in group]
    for name in NODE_NAMES[: draw(st.integers(0, 4))] if live else ():
        fields = draw(st.sampled_from([{}, {"unschedulable": True}, builders.CLOUD, {"labels": builders.SPOT}]))
        objects += builders.nodes(name, **fields)
    for name in NAMES[: draw(st.integers(1, 3))]:
        placement = draw(st.lists(st.sampled_from([*NODE_NAMES, "a1!"]), max_size=3))
        parts = draw(st.lists(st.sampled_from(SPEC_PARTS), max_size=3))
        objects += builders.app(
            name,
            " ".join(placement) if live else len(placement),
            {key: value for part in parts for key, value in part.items()},
            kind=draw(st.sampled_from(["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet"])),
            needs=draw(st.sampled_from(["", *NAMES])),
            **draw(st.sampled_from(WORKLOAD_FIELDS)),
        )
    return objects, live


@bounded
@given(clusters())
def test_any_cluster_has_the_same_matrix_each_time_and_its_cells_are_explained(
    cluster: tuple[list[Manifest], bool],
) -> None:
    objects, live = cluster
    matrix = estimate_matrix(*objects, live=live)
    assert matrix == estimate_matrix(*objects, live=live)
    for cell in (cell for row in matrix.rows for cell in row.cells if cell.effect != "ok"):
        assert cell.reason if cell.effect == "unknown" else cell.causes, cell


def node_states(cluster: Cluster) -> object:
    return {
        name: (set(node.pods), {k: v for k, v in node.free.items() if v}, node.cordoned, node.removed, [*node.taints])
        for name, node in cluster.state.nodes.items()
    }, set(cluster.state.terminating)


@bounded
@given(clusters())
def test_a_simulation_leaves_the_cluster_unchanged(drawn: tuple[list[Manifest], bool]) -> None:
    objects, live = drawn
    cluster = build_clusters(snapshot(*objects, live=live), profile.load("kubeadm"))[0]
    before = node_states(cluster)
    for model in SCENARIOS.values():
        with suppress(NotApplicable, Unreadable):
            for disruption in model.disruptions(cluster):
                first, second = (simulate(cluster, disruption, exhaustive=True) for _ in range(2))
                assert node_states(cluster) == before
                assert first.changes.keys() == second.changes.keys()
                assert first.blocked.keys() == second.blocked.keys()
