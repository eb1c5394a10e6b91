"""F-27: grace 0, so the leader can't hand over. Its StatefulSet makes it anew, and it may join the others again."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import replacements
from evenkeel.chaos.faults.fault import Evidence, NoVictimError, Observation, Step, Victim
from evenkeel.chaos.faults.killed_pods import PodsKill
from evenkeel.chaos.observing.observer import Change, Watched, pods_of
from evenkeel.data import catalogue as clients
from evenkeel.data.system import DataError
from evenkeel.lab.systems.catalogue import led
from evenkeel.lab.systems.system import LABEL, Led, Place
from evenkeel.prober.config import Target
from evenkeel.safety.preflight import APP, Permission, Refusal, budgets, room

LEADERS = "leaders"  # the name of the observer's look


class LeaderKill(PodsKill):
    """The leader of a stateful system is killed.

    A system of the reference architecture in the application's namespace, as `evenkeel lab add` makes it. Another
    member must take over soon, and the one that was killed must join again.
    """

    id = "F-27"
    title = "kill the leader of a stateful system"
    observe_s = (10.0, 120.0)
    # The first is what is broken when none is named: one that could lose data, and whose clients can be probed.
    targets = {
        system.name: system.title
        for system in sorted(led().values(), key=lambda one: (one.keeps is None, one.probe is None))
    }
    permissions = (
        *PodsKill.permissions,
        *(Permission(r.verb, r.resource, "", APP, r.name) for one in led().values() for r in one.rights),
    )
    proof_within_s = 60.0

    def absent(self, context: ExperimentContext) -> str:
        system, place = system_and_place(context)
        if place.pods(system.name):
            return ""
        missing = f"no pod in namespace {place.namespace} has the label {LABEL}={system.name}"
        return f"{missing}; in the lab `evenkeel lab add {system.name}` makes it"

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        system, place = system_and_place(context)
        leader = system.leader(place)
        pod = next((p for p in place.pods(system.name) if p.name == leader and p.ready), None)
        if pod is None:
            raise NoVictimError(f"{system.title} is led by {leader!r}, which is no Ready pod of it")
        return Victim.of(pod, why=f"leads {system.title}", target=target)

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """A majority must be left."""
        system, place = system_and_place(context)
        pods = place.pods(system.name)
        refusals = room(budgets(context.rest, victim.namespace), [p for p in pods if p.metadata.uid == victim.uid])
        left, needed = sum(p.ready for p in pods if p.metadata.uid != victim.uid), len(pods) // 2 + 1
        if left < needed:
            value = f"{left} of {len(pods)} members Ready without {victim.name}, a majority is {needed}"
            refusals.append(Refusal(system.title, value, "wait until all members are Ready"))
        return refusals

    def watches(self, context: ExperimentContext) -> list[Watched]:
        system, place = system_and_place(context)

        def look() -> Mapping[str, Any]:
            return {f"leader/{system.name}": system.leader(place)}

        members = pods_of(context, place.namespace, f"{LABEL}={system.name}")
        return [Watched(LEADERS, look, 0.5), members]

    def probes(self, context: ExperimentContext) -> list[Target]:
        """What a client sees, where a way leads from here to the Service that clients use."""
        system, place = system_and_place(context)
        if context.cluster.door(system.node_port) is None or system.probe is None:
            return []
        members = f"StatefulSet {place.namespace}/{system.name}"
        return [msgspec.structs.replace(system.probe(place), application=members)]

    def writes_to(self, context: ExperimentContext) -> str:
        """The URL of the system whose leader is killed; empty when its client library is not installed."""
        system, place = system_and_place(context)
        if system.keeps is None or context.cluster.door(system.node_port) is None:
            return ""
        url = system.address_for_clients(place) + system.keeps
        try:
            clients.find(url)
        except DataError:
            return ""
        return url

    def led_by(self, context: ExperimentContext) -> Evidence:
        """The members are asked, not the victim, which may go on saying that it leads."""
        system, place = system_and_place(context)
        return {f"leader of {system.name}": system.leader(place)}

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        pod = context.pod(victim.namespace, victim.name)
        uid = pod.metadata.uid if pod is not None and pod.ready else "gone"
        return {**self.led_by(context), f"UID of {victim.name}": uid}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """It led until the end, and its pod is gone from the API and not only from there: another one leads, or its
        successor is Ready."""
        led, uid = before.values()
        leads, now = after.values()
        return bool(led == victim.name and now != uid and (leads != led or now != "gone"))

    def steps(self, seen: Observation) -> list[Step]:
        return [takeover(seen), *replacements.steps(seen, selector(seen))]


def takeover(seen: Observation) -> Step:
    """Another member must lead."""
    leads, system = successor(seen), seen.victim.target
    who = leads.new if leads else "another member"
    if who == seen.victim.name:
        who += ", which was made anew,"
    return Step(
        "acted", leads.at if leads else None, "takeover", f"{who} leads {system}", subject=system, looks=LEADERS
    )


def successor(seen: Observation) -> Change | None:
    """When another member led. Where none did, and the members went on with the killed one: when its pod, made anew,
    was Ready. With a disk that outlives its pod it may keep the lead, as Patroni's does while its lock lasts."""
    victim, subject = seen.victim, f"leader/{seen.victim.target}"
    led = [change for change in seen.changes if change.subject == subject]
    other = next((c for c in seen.of(subject) if c.new not in (None, "", victim.name)), None)
    if other is not None or (led and led[-1].new != victim.name):
        return other
    for change in seen.of(f"pods/{selector(seen)}"):
        if any(p.ready and p.name == victim.name and p.uid != victim.uid for p in change.new or ()):
            return msgspec.structs.replace(change, subject=subject, old="", new=victim.name)
    return None


def selector(seen: Observation) -> str:
    """Finds the members."""
    return f"{LABEL}={seen.victim.target}"


def system_and_place(context: ExperimentContext) -> tuple[Led, Place]:
    return led()[context.target], Place(cluster=context.cluster, rest=context.rest, namespace=context.app_namespace)
