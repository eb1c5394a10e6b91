"""Names the real cause of outages in a cluster that runs its pods on one node: no rule can spread them there."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import SINGLE_NODE_CONTROL, Cause, Cell, Row, Scenario
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.causes.common import cluster_cause
from evenkeel.model.simulation.model import Cluster

_WITHOUT_THE_NODE = (Scenario.NODE, Scenario.ZONE, Scenario.CONTROL_PLANE, Scenario.DRAIN, Scenario.UPGRADE)
_INDEPENDENT_CONTROLS = frozenset({"SYS-01", "APP-13"})  # a second worker would not remove their causes


def blame_single_node(rows: Sequence[Row], snapshot: Snapshot, cluster: Cluster) -> list[Row]:
    """Return the rows, with the cause "only one node" in the cells that are about losing the only worker node.

    This applies to a cluster of one node, or of one worker and one control-plane node, that has no node autoscaler. The
    rows of other clusters, and of manifests, are returned unchanged.
    """
    if not snapshot.live or cluster.unknown_nodes or cluster.autoscaler is not None:
        return list(rows)
    nodes = snapshot.list_objects(Node)
    workers = [node for node in nodes if not node.control_plane or node.schedulable]
    if len(nodes) != 1 and (len(nodes), len(workers)) != (2, 1):
        return list(rows)
    problem = "has only one node" if len(nodes) == 1 else "has only one node that accepts pods"
    remedy = "Add a second node: pods can't be spread or moved on one"
    cause = cluster_cause(CauseCode.SINGLE_NODE, "the cluster", problem, remedy, SINGLE_NODE_CONTROL)
    return [replace(row, cells=[_blame(cell, row, cause, len(nodes)) for cell in row.cells]) for row in rows]


def _blame(cell: Cell, row: Row, cause: Cause, node_count: int) -> Cell:
    """Return the cell with `cause` as its only cause, unless a second worker would not help in this cell."""
    if cell.scenario not in _WITHOUT_THE_NODE or not cell.causes:
        return cell
    is_not_about_the_worker = row.shared or cell.scenario is Scenario.CONTROL_PLANE
    if node_count > 1 and (is_not_about_the_worker or _INDEPENDENT_CONTROLS.intersection(cell.causes[0].controls)):
        return cell
    return replace(cell, causes=[cause])
