"""Decides whether a workload may hold state, and whether there is evidence that its pods replicate that state.

Patches, remedies and the failure matrix all use these answers. If a data store does not replicate, a second pod would
be a separate data store with different data. Any sign of state is therefore a reason not to add a replica.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from evenkeel.kube.objects.pod import Container, Volume
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Unreadable, cached_per_snapshot
from evenkeel.kube.snapshot.views.indexes import budget_selects
from evenkeel.kube.snapshot.views.mounts import holds_needed_files, host_data_path, node_data_path, writable_mount_paths
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name
from evenkeel.kube.snapshot.views.shutdown import container_settings
from evenkeel.kube.snapshot.views.software import config_map_entries, image_name, program_name
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.software.catalogue import PRODUCT_BY_PORT, names_data_store, product_of
from evenkeel.model.software.traits import Trait, has_trait

STATE_ANNOTATION = "evenkeel.dev/state"
"""A workload's owner declares with `none` that its pods hold no state, or with `replicated` that they share it."""

_PROXY = re.compile(r"pool|bouncer|proxy|router|mongos|envoy|nginx|traefik|gateway|exporter|pgcat|maxscale|socat")
_OTHER_PORT_USE = re.compile(r"health|probe|admin|debug|pprof|monitor|telemetry|grpc|status")
_SERVER_SETTING = re.compile(
    r"PGDATA|POSTGRES_INITDB_\w+|MONGO_INITDB_\w+|KAFKA_(CFG_)?(NODE_ID|BROKER_ID|LOG_DIRS|PROCESS_ROLES)|ZOO_MY_ID|"
    r"RABBITMQ_(ERLANG_COOKIE|MNESIA_\w+)|(\w+_)?(DATA_?(DIR|DIRECTORY)|DB_?(PATH|FILE|DIR)|DATABASE_(PATH|FILE))"
)
"""Variables and flags, in upper case with underscores, that only a program with data of its own has."""
_EMBEDDED_DATABASE = re.compile(r"^(sqlite3?(:|$)|jdbc:(h2|hsqldb|sqlite|derby):)|\.sqlite3?$", re.IGNORECASE)
DATA_PATH = re.compile(r"/(data|db|database|storage|uploads?)(/|$)|^/var/lib/(?!nginx|kubelet)")
_REPLICATION = re.compile(
    r"\b(replicaof|slaveof|primary_conninfo|pg_basebackup|patroni|spilo|repmgr|stolon|pg_autoctl|galera|xtradb)|"
    r"sentinel[ _-](monitor|enabled|master)|redis-sentinel|cluster-enabled\W+yes|(redis|valkey)[_-](nodes|cluster\b)|"
    r"replication_mode=(slave|replica)|wsrep_cluster_address|group_replication|change (master|replication source) to|"
    r"--replset|replsetname|replica_set_name|seed[_.-]?(hosts|nodes|servers|provider)|[_-]seeds\b|"
    r"initial_(master|cluster_manager)_nodes|zen\.ping|retry[_-]join|--join\b|join[_-]members|memberlist|gossip|"
    r"cluster[._-](peers?|formation|discovery|join)|peer_discovery|jgroups|kube_ping|\broutes\"?\s*[:=]?\s*\[\s*\"?nats|"
    r"\{\d+\.\.\.\d+\}|zookeeper[._]connect|zk_?host|--bootstrap\b|ha_enabled=true|"
    r"\bserver\.2\s*=|peers=[^\n,]+,|default[._]replication[._]factor\W+[2-9]",
    re.IGNORECASE,
)
"""Settings with which the members of a cluster find or follow each other."""
_FOLLOWS_PRIMARY = re.compile(
    r"\b(replicaof|slaveof|primary_conninfo|pg_basebackup)|replication_mode=(slave|replica)|"
    r"change (master|replication source) to",
    re.IGNORECASE,
)
_OTHER_FAILOVER = re.compile(r"stolon-keeper|pg_autoctl|repmgrd", re.IGNORECASE)
_CONSENSUS = re.compile(r"(?<![a-z])(raft|quorum)(?![a-z])", re.IGNORECASE)
_SEVERAL_COPIES = re.compile(r"replication_(minimum_)?factor\W+[2-9]", re.IGNORECASE)
_ONE_COPY = re.compile(r"replication[._-]?factor\W{1,4}1\b", re.IGNORECASE)
_SINGLE_NODE = re.compile(r"discovery[._]type\W+single-node|start-single-node", re.IGNORECASE)
SMALLEST_QUORUM_GROUP = 3
_COMMENT = re.compile(r"^\s*#.*$", re.MULTILINE)


class StateSign(NamedTuple):
    """A reason to think that a workload holds state, as a clause such as "it runs postgres".

    `per_pod` is false if several pods may well share that state, or do without it.
    """

    description: str
    per_pod: bool


@cached_per_snapshot
def state_sign(workload: Workload) -> StateSign | None:
    """Return the strongest sign that the workload's pods hold state, or None if there is none."""
    if workload.annotations.get(STATE_ANNOTATION) == "none":
        return None
    return max(_state_signs(workload), key=lambda sign: sign.per_pod, default=None)


def program_state_sign(workload: Workload) -> StateSign | None:
    """Return the strongest sign of state in what the workload runs, whatever its volumes, or None if there is none."""
    return max(_program_signs(workload), key=lambda sign: sign.per_pod, default=None)


def unreplicated_state(workloads: Sequence[Workload]) -> str:
    """Return why the pods of these workloads, which serve one Service, may be unrelated copies of a data store.

    The result is empty if nothing suggests data in each pod, or if there is evidence of replication.
    """
    for workload in workloads:
        if _may_keep_single_copies(workload):
            return (
                f"the pods of {workload.reference} may each hold the only copy of some shards: no replication factor "
                f"above 1 is visible (if every collection has one, annotate it with {STATE_ANNOTATION}: replicated)"
            )
        sign = state_sign(workload)
        if sign is not None and sign.per_pod and not any(map(_shows_replication, workloads)):
            return (
                f"the pods of {workload.reference} may each have their own data: {sign.description}, and no "
                f"replication is visible (if they share it or have none, annotate it with {STATE_ANNOTATION}: "
                "replicated or none)"
            )
    return ""


def has_copies(workload: Workload) -> bool:
    """Return whether there is evidence that the data of each pod is in another pod too."""
    if is_state_declared(workload):
        return True
    return _shows_replication(workload) and not (_are_independent_copies(workload) or _may_keep_single_copies(workload))


def _may_keep_single_copies(workload: Workload) -> bool:
    """Return whether the workload shards its data, so that a cluster of peers is no evidence of replication."""
    if is_state_declared(workload):
        return False
    products = (product_of(image_name(container.image)) for container in workload.spec.containers or ())
    if any(product is not None and product.single_copy_shards for product in products):
        return _SEVERAL_COPIES.search(settings_text(workload)) is None
    return _has_own_volumes(workload) and _ONE_COPY.search(settings_text(workload)) is not None


def is_state_declared(workload: Workload) -> bool:
    """Return whether the workload's owner has declared that its pods hold no state, or that they share it."""
    return workload.annotations.get(STATE_ANNOTATION) in ("none", "replicated")


def has_primary(workload: Workload) -> bool:
    """Return whether the pods of a StatefulSet replicate from its first pod, or from one that a manager promotes."""
    if not isinstance(workload.object, StatefulSet):
        return False
    settings = settings_text(workload)
    names_first_pod = re.search(rf"(?<![\w-]){re.escape(workload.name)}-0\b", settings)
    return bool((names_first_pod and _FOLLOWS_PRIMARY.search(settings)) or _OTHER_FAILOVER.search(settings))


def may_need_quorum(workload: Workload) -> bool:
    """Return whether the pods of a StatefulSet have data or votes of their own, and are no mere copies of a primary."""
    if not isinstance(workload.object, StatefulSet) or _are_independent_copies(workload):
        return False
    settings = settings_text(workload)
    sign = state_sign(workload)
    has_own_data = _has_own_volumes(workload) or (sign is not None and sign.per_pod)
    return bool(has_own_data or _CONSENSUS.search(settings)) and not _FOLLOWS_PRIMARY.search(settings)


def data_on_node(workload: Workload) -> str:
    """Return a hostPath in which each pod seems to have data of its own, or an empty string."""
    sign = state_sign(workload)
    if sign is None or not sign.per_pod:
        return ""
    needed = (volume for _, volume in workload.volumes if _holds_data(workload, volume))
    needed = (volume for volume in needed if node_data_path(workload, volume))
    return next(filter(None, map(host_data_path, needed)), "")


def _holds_data(workload: Workload, volume: Volume) -> bool:
    return holds_needed_files(workload, volume) or any(map(DATA_PATH.search, writable_mount_paths(workload, volume)))


def _has_own_volumes(workload: Workload) -> bool:
    return isinstance(workload.object, StatefulSet) and bool(workload.object.spec.volume_claim_templates)


def _are_independent_copies(workload: Workload) -> bool:
    return any(has_trait(image_name(c.image), Trait.INDEPENDENT_COPIES) for c in (workload.spec.containers or ())[:1])


def _program_signs(workload: Workload) -> Iterator[StateSign]:
    """Yield each sign of state in the programs that the workload runs.

    A data store counts as state in each pod only if it is the first container or a Service sends requests to it. Unless
    the workload looks like a proxy, the ports, settings and names of the first container are searched too.
    """
    containers = workload.spec.containers or []
    images = [program_name(container) for container in containers]
    for position, image in enumerate(images):
        if names_data_store(image):  # beside an application, it may be a cache or an agent
            yield StateSign(f"it runs {image}", position == 0 or _receives_requests(workload, containers[position]))
    if images and has_trait(images[0], Trait.LOCAL_SESSIONS):
        yield StateSign(f"it runs {images[0]}", False)
    if containers and not _PROXY.search(images[0]) and not _PROXY.search(workload.name):
        yield from _guessed_signs(workload, containers[0], has_shared_storage=any(_shared_storage(workload)))


def _state_signs(workload: Workload) -> Iterator[StateSign]:
    """Yield each sign that the workload holds state, from the programs that it runs and from its volumes.

    The second field of a sign, `per_pod`, is false if several pods may well share that state, or do without it.
    """
    yield from _program_signs(workload)
    if isinstance(workload.object, StatefulSet):
        has_claims = workload.object.spec.volume_claim_templates
        per_pod = bool(has_claims) and not _is_set_up_as_peers(workload)
        yield StateSign("each pod has its own volume" if has_claims else "it is a StatefulSet", per_pod)
    yield from (StateSign(f"it writes to {storage}", False) for storage in _shared_storage(workload))
    for _, volume in workload.volumes:
        written = writable_mount_paths(workload, volume)
        if (directory := node_data_path(workload, volume)) and (written or _holds_data(workload, volume)):
            verb = "writes to" if written else "reads"
            yield StateSign(f"it {verb} {directory} on its node", _holds_data(workload, volume))
        for path in written:
            if volume.ephemeral is not None or (volume.empty_dir is not None and DATA_PATH.search(path)):
                yield StateSign(f"it writes to {path}", False)


def _is_set_up_as_peers(workload: Workload) -> bool:
    """Return whether a StatefulSet is set up as a group of peers, so that its volumes don't suggest unreplicated data.

    It needs enough members for a quorum, a headless Service through which they find each other, and a
    PodDisruptionBudget, which shows that the user expects members to be down at times. If there is any other sign of a
    data store, evidence of replication is still required.
    """
    if workload.effective_replicas < SMALLEST_QUORUM_GROUP or not any(
        service.headless for service in workload.services
    ):
        return False
    with suppress(Unreadable):
        budgets = workload.snapshot.list_in_namespace(PodDisruptionBudget, workload.namespace)
        return any(budget_selects(budget, workload.pod_labels) for budget in budgets)
    return False


def _guessed_signs(workload: Workload, container: Container, *, has_shared_storage: bool) -> Iterator[StateSign]:
    """Yield each sign of state in the ports, settings and names of a container, whatever its image.

    The second field of a sign, `per_pod`, is false if several pods may well share that state, or do without it.
    """
    ports = [(port.container_port, port.name) for port in container.ports or ()]
    if not ports:
        ports = [(p.port, p.name) for service in workload.services for p in service.spec.ports or ()]
    for number, name in ports:
        product = PRODUCT_BY_PORT.get(number)
        if product is not None and not is_metrics_port_name(name) and not _OTHER_PORT_USE.search(name):
            yield StateSign(f"port {number} suggests that it may be {product.title}", product.keeps_data)
    for name, value in container_settings(container):
        if _SERVER_SETTING.fullmatch(re.sub(r"[-.]", "_", name).upper()):
            yield StateSign(f"it sets {name}", not has_shared_storage)
        elif _EMBEDDED_DATABASE.search(value):
            yield StateSign(f"{name} names an embedded database", True)
    if names_data_store(workload.name):
        yield StateSign("its name suggests a data store", True)
    tag = container.image.partition("@")[0].rpartition("/")[2].partition(":")[2]
    if names_data_store(tag) or names_data_store(container.name):
        yield StateSign("its container's name or image tag suggests a data store", False)


def _receives_requests(workload: Workload, container: Container) -> bool:
    targets = {port.target for service in workload.services for port in service.spec.ports or ()}
    return any(port.container_port in targets or port.name in targets for port in container.ports or ())


def _shared_storage(workload: Workload) -> Iterator[str]:
    """Yield the claims and NFS exports that all pods of the workload write to."""
    for _, volume in workload.volumes:
        claim = volume.persistent_volume_claim
        if writable_mount_paths(workload, volume):
            if claim is not None:
                yield f"claim {claim.claim_name}"
            elif volume.nfs is not None:
                yield f"the NFS volume {volume.name}"


@cached_per_snapshot
def _shows_replication(workload: Workload) -> bool:
    """Return whether there is evidence that the pods replicate their data, or have no need to.

    An operator or the annotation is enough, and so is a program whose copies need nothing from each other. Otherwise,
    the settings must name the second pod or configure replication, and must not ask for a single node.
    """
    if workload.has_operator:
        return True
    if workload.annotations.get(STATE_ANNOTATION) == "replicated":
        return True
    if _are_independent_copies(workload):
        return True
    settings = settings_text(workload)
    names_second_member = re.search(rf"(?<![\w-]){re.escape(workload.name)}-1[.:]", settings)
    return not _SINGLE_NODE.search(settings) and bool(names_second_member or _REPLICATION.search(settings))


@cached_per_snapshot
def settings_text(workload: Workload) -> str:
    """Return the workload's image names, command lines, variables and ConfigMaps, without comments."""
    lines = []
    for _, container in workload.spec.all_containers:
        lines += [image_name(container.image), *(container.command or ()), *(container.args or ())]
        lines += [
            f"{variable.name}={variable.value}"
            for variable in container.env or ()
            if variable.value or variable.value_from
        ]
    with suppress(Unreadable):  # what was not read is no evidence
        lines += [f"{key}={text}" for _, key, text in config_map_entries(workload) if text]
    return _COMMENT.sub("", "\n".join(lines))
