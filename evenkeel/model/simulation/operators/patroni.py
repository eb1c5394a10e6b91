"""Patroni labels the pod of PostgreSQL's primary, and so do the operators that are built on it.

Source: Patroni documentation, "Using Patroni with Kubernetes"; the documentation of Zalando's Postgres Operator and of
Crunchy Postgres for Kubernetes.
"""

from __future__ import annotations

from evenkeel.model.simulation.adapters import Operator
from evenkeel.model.simulation.leader_labels import LeaderLabel

PRIMARY = ("master", "primary")  # Patroni 4 changed the default
CRUNCHY = "postgres-operator.crunchydata.com"

ZALANDO_OPERATOR = Operator(
    "Zalando Postgres Operator",
    leader_label=LeaderLabel("spilo-role", PRIMARY, "cluster-name", {"application": "spilo"}),
)
CRUNCHY_OPERATOR = Operator(  # each instance has a StatefulSet of its own
    "Crunchy Postgres",
    leader_label=LeaderLabel(f"{CRUNCHY}/role", PRIMARY, f"{CRUNCHY}/cluster", {f"{CRUNCHY}/data": "postgres"}),
)
PATRONI = Operator("Patroni", leader_label=LeaderLabel("role", PRIMARY, "cluster-name"))
