"""Workloads that another replica alone would harm, and what helps them."""

from __future__ import annotations

import re
from collections.abc import Mapping

from evenkeel.audit.access import registries
from evenkeel.audit.application import controllers
from evenkeel.audit.application.state import DATA
from evenkeel.audit.lifecycle import argocd, caches, databases, queues
from evenkeel.audit.lifecycle.storage import SHARED
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload

CONTROLS: Mapping[str, str] = {
    **dict.fromkeys(registries.IMAGES, "ACC-11"),
    **dict.fromkeys(queues.KAFKA | queues.RABBITMQ | queues.NSQ | queues.NATS, "LCM-16"),
    **dict.fromkeys(caches.REDIS, "LCM-17"),
    **dict.fromkeys(databases.IMAGES, "LCM-18"),
}
"""By image: the control that says how many members such software needs, and how they replicate."""
ALONE = frozenset({*DATA, *CONTROLS, "all-in-one", "dex", "grafana"})  # all-in-one: Jaeger
"""Images that keep data or sessions to themselves, unless they are told to share them."""

PORTS: Mapping[int, str] = {
    3306: "MySQL",
    5432: "PostgreSQL",
    5672: "RabbitMQ",
    6379: "Redis",
    9042: "Cassandra",
    27017: "MongoDB",
}
"""By port: what usually listens there. It is a guess, and messages say so."""
_PASSES_ON = re.compile(r"pool|bouncer|proxy|router|mongos")


def left_to(workload: Workload) -> str:
    """The control that judges the number of its members; "" for none."""
    if workload.object.controller is not None or argocd.part_of(workload):
        return ""  # judged by the object of its operator, or on a cluster only
    return CONTROLS.get(_software(workload), "")


def harm(workload: Workload) -> str:
    """Why another replica would do harm, and what helps; "" where it would not, as far as can be seen."""
    try:
        return _two_leaders(workload) or _one_volume(workload) or _own_data(workload) or _one_at_a_time(workload)
    except Unreadable:
        return ""


def _two_leaders(workload: Workload) -> str:
    if not controllers.is_controller(workload):
        return ""
    off = controllers.switched_off(workload)
    if off is not None:
        return f"switch on leader election before you add another ({off})"
    if controllers.elects(workload):
        return ""
    return (
        "its permissions suggest a controller; if it is one, another would act at the same time, because service "
        f"account {workload.spec.account} may not update Leases; "
        "switch on leader election first, or keep one that is replaced quickly"
    )


def _one_volume(workload: Workload) -> str:
    if isinstance(workload.object, StatefulSet) and workload.object.spec.volume_claim_templates:
        return "another begins with an empty volume; see first whether its data must be replicated"
    for volume in workload.spec.volumes or ():
        if volume.persistent_volume_claim is not None:
            name = volume.persistent_volume_claim.claim_name
            claim = workload.snapshot.named(PersistentVolumeClaim, workload.namespace, name)
            if claim is not None and not SHARED.intersection(claim.spec.access_modes or ()):
                return f"only one node can mount claim {name}; share a ReadWriteMany claim, or replicate its data"
            if claim is None and _recreated(workload):
                return f"strategy Recreate lets no other pod use claim {name}; share or replicate its data first"
    return ""


def _own_data(workload: Workload) -> str:
    name = _software(workload)
    advice = "needs the same data, through replication or a database that both use"
    if name in ALONE:
        return f"another {name} {advice}"
    ports = (p.container_port for c in workload.spec.containers or () for p in c.ports or ())
    port = next((port for port in ports if port in PORTS), None)
    if port is None or _PASSES_ON.search(name):
        return ""
    return f"port {port} suggests that it may be {PORTS[port]}; if it stores data, another pod {advice}"


def _one_at_a_time(workload: Workload) -> str:
    alone = "strategy Recreate keeps two from running at once; find out why before you add another"
    return alone if _recreated(workload) else ""


def _recreated(workload: Workload) -> bool:
    return isinstance(workload.object, Deployment) and workload.object.spec.strategy.type == "Recreate"


def _software(workload: Workload) -> str:
    """What its first container runs: the others are there to help it."""
    return next((image_name(container.image) for container in workload.spec.containers or ()), "")
