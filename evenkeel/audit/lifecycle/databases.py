"""Checks databases for a standby, automatic failover and backups, with or without an operator."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from evenkeel.audit import thresholds
from evenkeel.audit.expect import Expect
from evenkeel.audit.lifecycle import members
from evenkeel.audit.lifecycle.members import MIN_REDUNDANT_MEMBERS
from evenkeel.kube.objects.base import CustomResource
from evenkeel.kube.objects.operations import VeleroSchedule
from evenkeel.kube.objects.stateful import (
    CrunchyPostgres,
    InnoDBCluster,
    MariaDB,
    MariaDBBackup,
    MariaDBPhysicalBackup,
    MongoDBCommunity,
    PerconaServerMongoDB,
    PerconaXtraDBCluster,
    Pooler,
    PostgresCluster,
    ScheduledBackup,
    ZalandoPostgres,
)
from evenkeel.kube.objects.workload import CronJob
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable, View
from evenkeel.kube.snapshot.views.software import configuration_text, find_without_operator
from evenkeel.kube.snapshot.views.workloads import Workloads
from evenkeel.kube.unstructured import get_nested, integer, mapping, mappings, parse_time, text, texts
from evenkeel.model.software.catalogue import PRODUCTS, products_checked_by

OPERATOR_KINDS: tuple[tuple[type[CustomResource], str, int, bool], ...] = (
    (PostgresCluster, "instances", 1, False),
    (Pooler, "instances", 1, False),
    (ZalandoPostgres, "numberOfInstances", 0, False),
    (InnoDBCluster, "instances", 1, True),
    (PerconaXtraDBCluster, "pxc.size", 0, True),
    (MongoDBCommunity, "members", 0, True),
)
"""For each operator's custom resource: the member count field, its default, and whether members need a quorum."""
MONGODB = PRODUCTS["mongodb"]
GALERA = PRODUCTS["galera"]
FAILOVER_TOOLS = (PRODUCTS["patroni"], PRODUCTS["repmgr"])
NO_SCHEDULE_MESSAGE = "has no backup schedule: a restore must replay all WAL since the operator's first backup"
NO_BACKUP_MESSAGE = "has no backup: data deleted by mistake is lost in every replica"
NOT_SCHEDULED_MESSAGE = "has no backup schedule: it can be restored only from a backup that someone made by hand"
_FAILOVER_CONFIG = re.compile(r"\b(patroni|PATRONI_\w+|repmgr|REPMGR_\w+|stolon-keeper|pg_auto_failover|pg_autoctl)\b")
_GROUP_REPLICATION = re.compile(
    r"group_replication_group_name|group-replication|wsrep_(cluster_address|on)", re.IGNORECASE
)
_REPLICA_SET = re.compile(r"--replSet\b|replSetName|MONGODB_REPLICA_SET_NAME")
_BACKUP_TOOL = re.compile(
    r"backup|pg_dump|pg_basebackup|mysqldump|mariadb-dump|mydumper|xtrabackup|mongodump|barman|pgbackrest|wal-g|restic",
    re.IGNORECASE,
)


def check_operator_resources(view: View, expect: Expect) -> None:
    """Check the custom resources of PostgreSQL, MySQL, MariaDB and MongoDB operators for members and backups."""
    _check_operator_members(view, expect)
    _check_operator_backups(view, expect)


def _check_operator_members(view: View, expect: Expect) -> None:
    """Expect each database to have a standby, or enough members for a quorum if it needs one."""
    quorum = thresholds.MIN_QUORUM
    for kind, field, default, needs_quorum in OPERATOR_KINDS:
        for resource in view.list_objects(kind):
            members.check_spec_field(
                resource,
                field,
                quorum if needs_quorum else MIN_REDUNDANT_MEMBERS,
                expect,
                default=default,
                needs_quorum=needs_quorum,
            )
    for crunchy in view.list_objects(CrunchyPostgres):
        count = sum(integer(instance_set, "replicas", 1) for instance_set in mappings(crunchy.spec, "instances"))
        members.check_count(crunchy, count, MIN_REDUNDANT_MEMBERS, ("spec.instances[].replicas", count), expect)
    for mongo in view.list_objects(PerconaServerMongoDB):
        for index, replset in enumerate(mappings(mongo.spec, "replsets")):
            size = integer(replset, "size")
            members.check_count(mongo, size, quorum, (f"spec.replsets[{index}].size", size), expect, needs_quorum=True)
    for maria in view.list_objects(MariaDB):
        galera = get_nested(maria.spec, "galera.enabled") is True
        count = members.check_spec_field(
            maria, "replicas", quorum if galera else MIN_REDUNDANT_MEMBERS, expect, default=1, needs_quorum=galera
        )
        replicates = count < 2 or galera or get_nested(maria.spec, "replication.enabled") is True
        message = "its members don't replicate: neither galera nor replication is enabled"
        expect(maria, replicates, message, path="spec.galera.enabled", value=get_nested(maria.spec, "galera.enabled"))


def _check_operator_backups(view: View, expect: Expect) -> None:
    """Expect each database to have a scheduled backup. The result is uncertain if one may be configured elsewhere."""
    for zalando in view.list_objects(ZalandoPostgres):
        if zalando.spec.get("enableLogicalBackup") is not True:
            expect.uncertain(zalando, "its backups are configured in the operator, which was not checked")
    for resource, backups, path in _backups(view):
        if not backups and _may_have_other_backup(view.snapshot, resource.namespace):
            expect.uncertain(resource, "its operator makes no backups, but a CronJob or Velero may")
        else:
            has_target = mapping(resource.spec, "backup") or mappings(resource.spec, "plugins")
            expect(resource, backups, NOT_SCHEDULED_MESSAGE if has_target else NO_BACKUP_MESSAGE, path=path)
    for crunchy in view.list_objects(CrunchyPostgres):
        repositories = mappings(crunchy.spec, "backups.pgbackrest.repos")
        scheduled = any(mapping(entry, "schedules") for entry in repositories)
        message = NO_SCHEDULE_MESSAGE if repositories else NO_BACKUP_MESSAGE
        expect(crunchy, scheduled, message, path="spec.backups.pgbackrest.repos[].schedules")


def _backups(view: View) -> Iterator[tuple[CustomResource, object, str]]:
    """Yield (database, whether it has a scheduled backup, the field that configures it)."""
    active = [entry for entry in view.list_objects(ScheduledBackup) if entry.spec.get("suspend") is not True]
    backed_up = {(entry.namespace, text(entry.spec, "cluster.name")) for entry in active}
    for cluster in view.list_objects(PostgresCluster):
        yield cluster, cluster.key in backed_up, "ScheduledBackup spec.cluster.name"
    for mysql in view.list_objects(InnoDBCluster):
        yield mysql, _has_enabled_entry(mysql, "backupSchedules"), "spec.backupSchedules"
    for percona in view.list_objects(PerconaXtraDBCluster):
        yield percona, mappings(percona.spec, "backup.schedule"), "spec.backup.schedule"
    for mongo in view.list_objects(PerconaServerMongoDB):
        yield (
            mongo,
            get_nested(mongo.spec, "backup.enabled") is True and _has_enabled_entry(mongo, "backup.tasks"),
            "spec.backup.tasks",
        )
    backed_up = {
        (b.namespace, text(b.spec, "mariaDbRef.name"))
        for b in (*view.list_objects(MariaDBBackup), *view.list_objects(MariaDBPhysicalBackup))
        if mapping(b.spec, "schedule") and get_nested(b.spec, "schedule.suspend") is not True
    }
    for maria in view.list_objects(MariaDB):
        yield maria, maria.key in backed_up, "Backup or PhysicalBackup spec.mariaDbRef.name"


def _may_have_other_backup(snapshot: Snapshot, namespace: str) -> bool:
    try:
        return not snapshot.derive(_backed_up_namespaces).isdisjoint({"*", namespace})
    except Unreadable:
        return False


def _has_enabled_entry(resource: CustomResource, path: str) -> bool:
    return any(entry.get("enabled") is not False for entry in mappings(resource.spec, path))


def check_plain_workloads(workloads: Workloads, expect: Expect) -> None:
    """Check databases that no operator manages for replication, failover and backups.

    A MongoDB replica set, Galera and group replication need enough members for a quorum. A database with a failover
    tool, such as Patroni, needs a standby. Any other database fails the check, however many pods it has. A CronJob or a
    Velero Schedule must back up the namespace; for manifests, the lack of one is only uncertain.
    """
    snapshot = workloads.snapshot
    quorum = thresholds.MIN_QUORUM
    backed_up = snapshot.derive(_backed_up_namespaces)
    products = products_checked_by(snapshot, "LCM-18")
    configured = [
        (software, configuration_text(software.workload))
        for software in find_without_operator(workloads.all(), products)
    ]
    # The members of MongoDB replica sets are added up by namespace, because an arbiter runs as a separate workload.
    voters: Counter[str] = Counter()
    for software, config in configured:
        if products[software.name] is MONGODB and _REPLICA_SET.search(config):
            voters[software.workload.namespace] += software.workload.effective_replicas
    for software, config in configured:
        workload = software.workload
        count = workload.effective_replicas
        path, value = workload.replicas_evidence
        if products[software.name] is MONGODB and _REPLICA_SET.search(config):
            members.check_count(workload, voters[workload.namespace], quorum, (path, value), expect, needs_quorum=True)
        elif products[software.name] is GALERA or _GROUP_REPLICATION.search(config):
            members.check_replicas(workload, quorum, expect, role="member", needs_quorum=True)
        elif products[software.name] in FAILOVER_TOOLS or _FAILOVER_CONFIG.search(config):
            members.check_replicas(workload, MIN_REDUNDANT_MEMBERS, expect, role="instance")
        elif count < 2:
            expect(workload, False, "runs a single database instance, without a standby", path=path, value=value)
        else:
            message = f"runs {count} database instances, but no replication with failover is configured"
            expect(workload, False, message, path=path, value=value)
        if backed_up.isdisjoint({"*", workload.namespace}):
            if snapshot.live:
                expect(
                    workload, False, NO_BACKUP_MESSAGE, path=f"CronJob in {workload.namespace}, or Velero's Schedule"
                )
            else:
                expect.uncertain(
                    workload, "these manifests define no backup of this database; one may be configured elsewhere"
                )


def check_backup_jobs(view: View, expect: Expect) -> None:
    """Check that the last run of each backup CronJob succeeded, unless it is still running."""
    for job in filter(_makes_backups, view.list_objects(CronJob)):
        status = job.status
        scheduled, succeeded = parse_time(status.last_schedule_time), parse_time(status.last_successful_time)
        if scheduled is not None and not status.active:
            last_success = status.last_successful_time
            message = f"its backup of {status.last_schedule_time} failed; last success: {last_success or 'none'}"
            is_current = succeeded is not None and succeeded >= scheduled
            expect(job, is_current, message, path="status.lastSuccessfulTime", value=last_success, broken=True)


def _makes_backups(job: CronJob) -> bool:
    spec = job.spec.job_template.spec.template.spec
    words = [job.name]
    for container in [*(spec.containers or ()), *(spec.init_containers or ())]:
        words += [container.image, *container.command_words]
    return not job.spec.suspend and _BACKUP_TOOL.search(" ".join(words)) is not None


def _backed_up_namespaces(snapshot: Snapshot) -> set[str]:
    """Return the namespaces that a backup CronJob or a Velero Schedule covers. `*` stands for all."""
    namespaces = {job.namespace for job in snapshot.list_objects(CronJob) if _makes_backups(job)}
    snapshot.require_cluster()  # backups may be made from another namespace
    for schedule in snapshot.list_objects(VeleroSchedule):
        if schedule.spec.get("paused") is not True:
            namespaces |= set(texts(schedule.spec, "template.includedNamespaces")) or {"*"}
    return namespaces
