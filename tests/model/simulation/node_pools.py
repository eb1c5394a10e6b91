"""Node pools of each provider, and the prediction of their upgrade."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.result.matrix import Cell, Scenario
from evenkeel.base.result.prediction import Prediction
from evenkeel.model.impact import matrix
from evenkeel.model.impact.prediction.predict import predict
from evenkeel.model.impact.prediction.targets import PredictionRequest
from tests.model.impact.clusters import Manifest, snapshot
from tests.model.simulation.builders import apart, app, budget, cell_of, cluster_object, nodes

KARPENTER = {"karpenter.sh/nodepool": "main"}
AUTO_MODE = KARPENTER | {"eks.amazonaws.com/compute-type": "auto"}
EKS = {"eks.amazonaws.com/nodegroup": "main"}
GKE = {"cloud.google.com/gke-nodepool": "main"}
AKS = {"kubernetes.azure.com/agentpool": "main"}
PAIR = app("web", "a1 b1", apart())
PINNED = [*app("web", "a1 b1 c1"), budget(minAvailable=3)]


def pool(labels: Manifest, size: int = 4, cpu: str = "4") -> list[Manifest]:
    names = " ".join(f"{'abc'[number % 3]}{number // 3 + 1}" for number in range(size))
    return nodes(names, labels=labels, cpu=cpu)


def node_pool(*budgets: Manifest, limits: Manifest | None = None, **node_spec: str) -> Manifest:
    disruption = {"consolidateAfter": "Never", "budgets": list(budgets)}
    spec = {"disruption": disruption, "template": {"spec": {"expireAfter": "Never", **node_spec}}, "limits": limits}
    return cluster_object("NodePool", "main", "karpenter.sh/v1", spec=spec)


def policy(settings: dict[str, Any]) -> profile.Profile:
    return replace(profile.load("managed"), node_pools={"main": NodePool(**settings)} if settings else {})


def upgrade_cell(*objects: Manifest, **settings: Any) -> Cell:
    return cell_of(matrix.estimate_matrix(snapshot(*objects), policy(settings)), "upgrade")


def prediction(*objects: Manifest, **settings: Any) -> Prediction:
    return predict(snapshot(*objects), policy(settings), PredictionRequest(Scenario.UPGRADE, ["all"]))
