"""Recognizes replicated systems with an elected leader. When the leader fails, writes fail until the next election."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.views.software import configuration_text, program_name
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software import write_quorums
from evenkeel.model.software.catalogue import ELECTIONS, possible_elections
from evenkeel.model.software.product import ElectionRules
from evenkeel.model.software.replication import settings_text

QUORUM_ANNOTATION = "evenkeel.dev/quorum"
"""Set to PRODUCT=NUMBER by operator adapters on a Service that needs this many of its pods.

PRODUCT=NUMBER-NUMBER is a range, for Kafka brokers whose topics are unknown.
"""


@dataclass(frozen=True)
class LeaderElection:
    """The leader election of one workload. Kubernetes objects do not show the leader, so any member may be it."""

    product: ElectionRules
    timeout_s: float
    members: int
    required: int = 0  # how many members the data needs, if that may differ from a majority
    doubt: str = ""  # why it may need more
    at_most: int = 0  # how many it may then need
    rerouting_s: float = 0  # until a Service or proxy that follows the leader has noticed a new one
    has_proxy: bool = False  # clients reach the leader through such a proxy

    @property
    def quorum(self) -> int:
        """The number of members that can elect a leader and accept all writes."""
        return self.required or self.members // 2 + 1

    @property
    def crash_detection_s(self) -> float:
        """The seconds until the members notice that the leader's process was killed."""
        return self.timeout_s if self.product.crash_detection_s is None else self.product.crash_detection_s


def declared_election(services: Sequence[Service], members: int) -> LeaderElection | None:
    """Return the election that an operator adapter has declared for these Services of the same pods, or None."""
    for service in services if members > 1 else ():
        name, _, bounds = service.annotations.get(QUORUM_ANNOTATION, "").partition("=")
        match = re.fullmatch(r"(\d+)(?:-(\d+))?", bounds)
        if service.controller and name in ELECTIONS and match:
            required = min(members, int(match[1]))
            at_most = int(match[2] or 0)
            doubt = write_quorums.TOPIC_DOUBT if at_most > required else ""
            return LeaderElection(ELECTIONS[name], ELECTIONS[name].default_timeout_s, members, required, doubt, at_most)
    return None


def find_election(workload: Workload) -> LeaderElection | None:
    """Return the leader election that the pods of a StatefulSet take part in, or None if its objects show none.

    Raises:
        Unreadable: The ConfigMaps of a known product could not be read.
    """
    if workload.kind != "StatefulSet" or workload.effective_replicas < 2:
        return None
    products = _products(workload)
    config = configuration_text(workload) if products else ""
    product = next((candidate for candidate in products if re.search(candidate.enabled_by, config)), None)
    if product is None:
        return None
    containers = workload.spec.containers or ()
    empty = (
        f"{variable.name}="
        for c in containers
        for variable in c.env or ()
        if not (variable.value or variable.value_from)
    )
    settings = "\n".join([settings_text(workload), *empty])  # an empty list of roles has a meaning
    timeout_s = product.timeout_s(settings)
    members = workload.effective_replicas
    quorum = product.write_quorum(settings, members)
    return LeaderElection(product, timeout_s, members, min(members, quorum.members), quorum.doubt, quorum.at_most)


def other_members(workload: Workload) -> list[Workload]:
    """Return the other StatefulSets of the same product that the workload lists as members beside its own pods.

    Raises:
        Unreadable: The ConfigMaps could not be read.
    """
    # A list of members has the address of each StatefulSet's first pod, such as `db-0.db-headless`.
    listed = set(re.findall(r"(?<![\w-])([a-z0-9-]{1,63})-0\.", configuration_text(workload)))
    if workload.name not in listed or len(listed) < 2:
        return []
    neighbors = (
        neighbor for neighbor in workload.snapshot.derive(all_workloads) if neighbor.namespace == workload.namespace
    )
    named = (
        neighbor
        for neighbor in neighbors
        if neighbor.kind == "StatefulSet" and neighbor.name in listed - {workload.name}
    )
    return [
        neighbor
        for neighbor in named
        if neighbor.effective_replicas and set(_products(neighbor)) == set(_products(workload))
    ]


def _products(workload: Workload) -> list[ElectionRules]:
    """Return the elections in which the workload's containers may take part, those of the first container first."""
    names = (program_name(container) for container in workload.spec.containers or ())
    return list(dict.fromkeys(rules for name in names for rules in possible_elections(name)))
