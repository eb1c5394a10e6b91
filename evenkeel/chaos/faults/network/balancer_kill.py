"""F-20: the active load balancer fails with all its connections, and the standby must take over the virtual IP."""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing
from evenkeel.chaos.faults.fault_checks import SingleLeader
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.safety.preflight import Refusal
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.kube.clusters.cluster import Capability, Cluster

VIP_OBSERVATION_KEY = "balanced-address"
MACHINE_VICTIM_KIND = "Balancer"
PROCESS_VICTIM_KIND = "Proxy"
POLL_INTERVAL_S = 0.1


def require_standby(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    others = [balancer for balancer in context.cluster.balancers() if balancer.name != victim.name]
    if any(balancer.power == "on" and balancer.serves for balancer in others):
        return []
    problem = f"no other load balancer is serving: {', '.join(balancer.name for balancer in others) or 'there is none'}"
    return [Refusal(str(victim), problem, "start a second load balancer that can take over the virtual IP")]


def vip_poller(context: ExperimentContext) -> Poller:
    return Poller(
        VIP_OBSERVATION_KEY, lambda: {VIP_OBSERVATION_KEY: tuple(context.cluster.active_balancers())}, POLL_INTERVAL_S
    )


def failover_steps(observation: Observation) -> list[RecoveryStep]:
    changes = observation.changes_to(VIP_OBSERVATION_KEY)
    failover = next((change for change in changes if change.new and observation.victim.name not in change.new), None)
    text = f"{failover.new[-1] if failover else 'another balancer'} holds the virtual IP"
    return [
        RecoveryStep(
            "acted",
            failover.at if failover else None,
            "takeover",
            text,
            component="balancer",
            poller=VIP_OBSERVATION_KEY,
        )
    ]


class BalancerKill(Fault):
    """The active load balancer fails.

    Either the machine that holds the virtual IP of the API and the application fails, or only its proxy. The standby
    must take over the address before clients have waited for long.
    """

    id = "F-20"
    title = "kill the active load balancer"
    variants = {
        "machine": "the machine that holds the virtual IP: the standby must detect the failure",
        "process": "the proxy on that machine, without a restart: the machine must release the virtual IP",
    }
    control_plane_variants = tuple(variants)
    requirements = Requirements(capabilities={Capability.LOAD_BALANCER})
    disruption = FaultDisruption(safeguards=(require_standby,))
    timing = Timing(observe_s=(6, 60), healthy_within_s=60)
    observers = (Poll(vip_poller), Steps(failover_steps))
    checks = (SingleLeader(),)
    persistence = Persistence()

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        holders = context.cluster.active_balancers()
        if len(holders) != 1:
            raise NoVictimError(
                f"the virtual IP of {context.cluster.name} is held by {holders or 'no load balancer'}; "
                "wait until exactly one load balancer holds it"
            )
        kind = MACHINE_VICTIM_KIND if variant == "machine" else PROCESS_VICTIM_KIND
        return Victim(kind, holders[0], nodes=(holders[0],), reason="holds the virtual IP")

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.stop_balancer(victim.name, whole=victim.kind == MACHINE_VICTIM_KIND)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the victim's state. The failover is not evidence, because it is what the experiment tests."""
        balancer = next(listed for listed in context.cluster.balancers() if listed.name == victim.name)
        proxy_state = "runs" if balancer.serves else "dead"
        state = balancer.power if victim.kind == MACHINE_VICTIM_KIND else proxy_state
        return {f"{victim.kind.lower()} {victim.name}": state}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return rollback(start_balancer, f"start {victim.name} again", context.cluster, {"balancer": victim.name})


@rollback_action("start-load-balancer")
def start_balancer(cluster: Cluster, balancer: str) -> None:
    cluster.start_balancer(balancer)
