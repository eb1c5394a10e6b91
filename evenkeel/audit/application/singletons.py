"""Detects workloads that cannot safely get a second replica, and explains what to do instead."""

from __future__ import annotations

import re
from collections.abc import Mapping

from evenkeel.audit.access import registries
from evenkeel.audit.application import controllers
from evenkeel.audit.application.state import DATA_DIR_BY_IMAGE
from evenkeel.audit.lifecycle import argocd, caches, databases, queues
from evenkeel.audit.lifecycle.storage import MULTI_NODE_ACCESS_MODES
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload

RESPONSIBLE_CONTROL_BY_IMAGE: Mapping[str, str] = {
    **dict.fromkeys(registries.PRODUCT_BY_IMAGE, "ACC-11"),
    **dict.fromkeys(queues.KAFKA_IMAGES | queues.RABBITMQ_IMAGES | queues.NSQ_IMAGES | queues.NATS_IMAGES, "LCM-16"),
    **dict.fromkeys(caches.REDIS_IMAGES, "LCM-17"),
    **dict.fromkeys(databases.DATABASE_IMAGES, "LCM-18"),
}
"""The id of the control that checks the member count and replication of each product, by image name."""
LOCAL_STATE_IMAGES = frozenset(
    {*DATA_DIR_BY_IMAGE, *RESPONSIBLE_CONTROL_BY_IMAGE, "all-in-one", "dex", "grafana"}
)  # all-in-one: Jaeger
"""The images that keep data or sessions locally unless they are configured to share them."""

PRODUCT_BY_PORT: Mapping[int, str] = {
    3306: "MySQL",
    5432: "PostgreSQL",
    5672: "RabbitMQ",
    6379: "Redis",
    9042: "Cassandra",
    27017: "MongoDB",
}
"""The product that usually listens on each port. This is a guess, and messages say so."""
_PROXY_IMAGE = re.compile(r"pool|bouncer|proxy|router|mongos")


def responsible_control(workload: Workload) -> str:
    """Return the id of the product-specific control that checks the workload's replica count, or ""."""
    if workload.object.controller is not None or argocd.component_name(workload):
        return ""  # checked through its operator's resource, or only on a cluster
    return RESPONSIBLE_CONTROL_BY_IMAGE.get(_main_image_name(workload), "")


def second_replica_risk(workload: Workload) -> str:
    """Return why a second replica would be unsafe and what to do instead, or "" if no risk is visible."""
    try:
        return (
            _leader_election_risk(workload)
            or _volume_risk(workload)
            or _local_data_risk(workload)
            or _recreate_strategy_risk(workload)
        )
    except Unreadable:
        return ""


def _leader_election_risk(workload: Workload) -> str:
    if not controllers.is_controller(workload):
        return ""
    off = controllers.disabled_election_setting(workload)
    if off is not None:
        return f"switch on leader election before you add another ({off})"
    if controllers.uses_leader_election(workload):
        return ""
    return (
        "its permissions suggest a controller; if it is one, another would act at the same time, because service "
        f"account {workload.spec.effective_service_account} may not update Leases; "
        "switch on leader election first, or keep one that is replaced quickly"
    )


def _volume_risk(workload: Workload) -> str:
    if isinstance(workload.object, StatefulSet) and workload.object.spec.volume_claim_templates:
        return "another begins with an empty volume; see first whether its data must be replicated"
    for volume in workload.spec.volumes or ():
        if volume.persistent_volume_claim is not None:
            name = volume.persistent_volume_claim.claim_name
            claim = workload.snapshot.get_object(PersistentVolumeClaim, workload.namespace, name)
            if claim is not None and not MULTI_NODE_ACCESS_MODES.intersection(claim.spec.access_modes or ()):
                return f"only one node can mount claim {name}; share a ReadWriteMany claim, or replicate its data"
            if claim is None and _uses_recreate(workload):
                return f"strategy Recreate lets no other pod use claim {name}; share or replicate its data first"
    return ""


def _local_data_risk(workload: Workload) -> str:
    name = _main_image_name(workload)
    advice = "needs the same data, through replication or a database that both use"
    if name in LOCAL_STATE_IMAGES:
        return f"another {name} {advice}"
    ports = (p.container_port for c in workload.spec.containers or () for p in c.ports or ())
    port = next((port for port in ports if port in PRODUCT_BY_PORT), None)
    if port is None or _PROXY_IMAGE.search(name):
        return ""
    return f"port {port} suggests that it may be {PRODUCT_BY_PORT[port]}; if it stores data, another pod {advice}"


def _recreate_strategy_risk(workload: Workload) -> str:
    warning = "strategy Recreate keeps two from running at once; find out why before you add another"
    return warning if _uses_recreate(workload) else ""


def _uses_recreate(workload: Workload) -> bool:
    return isinstance(workload.object, Deployment) and workload.object.spec.strategy.type == "Recreate"


def _main_image_name(workload: Workload) -> str:
    """Return the image name of the first container. The others are assumed to be sidecars."""
    return next((image_name(container.image) for container in workload.spec.containers or ()), "")
