"""Opstree's Redis operator labels the pod of the master.

Source: the labels in the Service that the operator creates for the master.
"""

from __future__ import annotations

from evenkeel.model.simulation.adapters import Operator
from evenkeel.model.simulation.leader_labels import LeaderLabel

OPERATOR = Operator("Opstree Redis Operator", leader_label=LeaderLabel("redis-role", ("master",)))
