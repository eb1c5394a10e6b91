"""A replacement needs a node with room for its volumes, or a node group that can still grow."""

from __future__ import annotations

import pytest

from evenkeel.kube.snapshot.redaction import Redaction
from evenkeel.model.simulation.node_groups import parse_status
from tests.model.impact.clusters import Manifest, shop_object
from tests.model.simulation.builders import AUTOSCALER, MOUNT, app, cluster_object, nodes, outcome, volume

YAML_GROUP = """\
- name: {name}
  health:
    status: Healthy
    cloudProviderTarget: 1
    minSize: 1
    maxSize: {maximum}
"""
TEXT_GROUP = """\
  Name:        {name}
  Health:      Healthy (ready=1 registered=1 cloudProviderTarget=1 (minSize=1, maxSize={maximum}))
"""


def autoscaler(group_format: str = YAML_GROUP, **max_sizes: int) -> Manifest:
    groups = [group_format.format(name=f"eks-{pool}-12ab", maximum=size) for pool, size in max_sizes.items()]
    return AUTOSCALER | {"data": {"status": "".join(groups)}}


@pytest.mark.parametrize("group_format", [YAML_GROUP, TEXT_GROUP], ids=["yaml", "text"])
@pytest.mark.parametrize(("max_size", "effect"), [(1, "stuck"), (2, "out")])
def test_cluster_autoscaler_adds_no_node_to_a_full_group(group_format: str, max_size: int, effect: str) -> None:
    node = nodes("a1", labels={"eks.amazonaws.com/nodegroup": "apps"})
    assert outcome("drain", *node, *app("web", "a1"), autoscaler(group_format, apps=max_size, batch=9)) == effect


def test_a_drain_may_be_stuck_when_the_node_may_belong_to_a_full_group() -> None:
    assert outcome("drain", *nodes("a1"), *app("web", "a1"), autoscaler(apps=1, batch=9)) == "stuck?"


@pytest.mark.parametrize("group_format", [YAML_GROUP, TEXT_GROUP], ids=["yaml", "text"])
def test_a_saved_snapshot_keeps_the_sizes_of_node_groups(group_format: str) -> None:
    status = Redaction(()).text(autoscaler(group_format, apps=3)["data"]["status"])
    assert [group.headroom for group in parse_status(status)] == [2]


@pytest.mark.parametrize(("driver", "limit", "effect"), [("disk", 1, "stuck"), ("disk", 2, "out"), ("nfs", 1, "out")])
def test_a_pod_cannot_move_to_a_node_that_has_its_most_volumes(driver: str, limit: int, effect: str) -> None:
    drivers = [{"name": f"{driver}.example", "allocatable": {"count": limit}}]
    csi_node = cluster_object("CSINode", "a2", "storage.k8s.io/v1", spec={"drivers": drivers})
    other_volume = [
        shop_object("PersistentVolumeClaim", "logs", spec={"volumeName": "logs"}),
        cluster_object("PersistentVolume", "logs", spec={"csi": {"driver": "disk.example"}}),
    ]
    other = app("other", "a2", {"volumes": [{"name": "logs", "persistentVolumeClaim": {"claimName": "logs"}}]})
    objects = [*nodes("a1 a2"), *app("web", "a1", MOUNT), *volume(), *other, *other_volume, csi_node]
    assert outcome("drain", *objects) == effect
