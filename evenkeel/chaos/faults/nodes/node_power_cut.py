"""F-04: every process of the node is gone at once, and nobody says goodbye."""

from __future__ import annotations

from evenkeel.chaos.faults.workers import PowerCut


class NodePowerCut(PowerCut):
    """A worker loses power.

    The worker with most pods of the application. The access layer must do without it at once; its pods are replaced
    elsewhere when the cluster knows that it is dead.
    """

    id = "F-04"
    title = "cut the power of a worker"
    observe_s = (8, 460)
    soaks = True
