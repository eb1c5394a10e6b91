"""F-05: the node is back within seconds: its pods run again there, or are replaced meanwhile."""

from __future__ import annotations

from evenkeel.chaos.faults.fault import Evidence, Observation, Victim
from evenkeel.chaos.faults.workers import PowerCut, noticed
from evenkeel.chaos.scene import Scene


class NodeReboot(PowerCut):
    """A worker reboots.

    As node-power-cut, but power returns at once, so the node comes back by itself.
    """

    id = "F-05"
    title = "reboot a worker"
    observe_s = (8, 460)
    soaks = True

    def inject(self, scene: Scene, victim: Victim) -> None:
        scene.cluster.reboot(victim.node)

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """A new boot, not merely a node that is off."""
        return super().proven(victim, before, after) and "off" not in after.values()

    def over(self, seen: Observation) -> bool:
        """Also the node must be Ready, if it was ever seen not to be."""
        missed, back = noticed(seen)
        return (missed.at is None or back.at is not None) and super().over(seen)
