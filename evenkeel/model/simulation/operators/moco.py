"""MOCO labels the pod of MySQL's primary.

Source: MOCO documentation, "How MOCO maintains MySQL clusters".
"""

from __future__ import annotations

from evenkeel.model.simulation.adapters import Operator
from evenkeel.model.simulation.leader_labels import LeaderLabel

OPERATOR = Operator("MOCO", leader_label=LeaderLabel("moco.cybozu.com/role", ("primary",)))
