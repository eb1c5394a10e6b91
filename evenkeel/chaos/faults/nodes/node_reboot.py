"""F-05: the node is back within seconds: its pods run again there, or are replaced meanwhile."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Observation, Victim
from evenkeel.chaos.faults.workers import PowerCut, noticed


class NodeReboot(PowerCut):
    """A worker reboots.

    As node-power-cut, but power returns at once, so the node comes back by itself.
    """

    id = "F-05"
    title = "reboot a worker"
    observe_s = (8, 460)
    soaks = True

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.reboot(victim.node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """An instance that its node group terminated while it was off never boots again."""
        boots = super().evidence(context, victim)
        if "off" in boots.values() and context.cluster.is_terminated(victim.node):
            return dict.fromkeys(boots, "terminated")
        return boots

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """A new boot, not merely a node that is off."""
        return super().proven(victim, before, after) and "off" not in after.values()

    def over(self, seen: Observation) -> bool:
        """Also the node must be Ready, if it was ever seen not to be. A replacement is waited for later."""
        missed, back = noticed(seen)
        deleted = seen.first(f"node/{seen.victim.node}", lambda state: state is None)
        return (missed.at is None or back.at is not None or deleted is not None) and super().over(seen)
