"""Databases: standby, automatic failover and backup, as operators' objects or plain workloads describe them."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from evenkeel.audit.expect import Expect
from evenkeel.audit.lifecycle import members
from evenkeel.audit.lifecycle.members import PAIR
from evenkeel.kube.loose import at, mapping, mappings, text, texts, whole
from evenkeel.kube.objects.base import Custom
from evenkeel.kube.objects.stateful import (
    CrunchyPostgres,
    InnoDBCluster,
    MariaDB,
    MariaDBBackup,
    MongoDBCommunity,
    PerconaServerMongoDB,
    PerconaXtraDBCluster,
    Pooler,
    PostgresCluster,
    ScheduledBackup,
    ZalandoPostgres,
)
from evenkeel.kube.objects.upkeep import VeleroSchedule
from evenkeel.kube.objects.workload import CronJob
from evenkeel.snapshot.snapshot import Snapshot, View
from evenkeel.snapshot.views.software import configuration, images, plain
from evenkeel.snapshot.views.workloads import Workloads

OPERATED: tuple[tuple[type[Custom], str, int, bool], ...] = (
    (PostgresCluster, "instances", 1, False),
    (Pooler, "instances", 1, False),
    (ZalandoPostgres, "numberOfInstances", 0, False),
    (InnoDBCluster, "instances", 1, True),
    (PerconaXtraDBCluster, "pxc.size", 0, True),
    (MongoDBCommunity, "members", 0, True),
)
"""Objects of operators, which do the failover: the field with the number of members, its default, whether they vote."""
POSTGRES = frozenset({"postgres", "postgresql", "postgis", "timescaledb", "timescaledb-ha", "pgvector"})
MYSQL = frozenset({"mysql", "mysql-server", "mariadb", "percona", "percona-server"})
MONGO = frozenset({"mongo", "mongodb", "mongodb-community-server"})
GALERA = frozenset({"mariadb-galera", "percona-xtradb-cluster"})
IMAGES = POSTGRES | MYSQL | MONGO | GALERA
FAILOVER = frozenset({"patroni", "spilo", "repmgr"})
"""With one of these words in its name an image brings failover: `spilo-17`, or a team's own `postgres-patroni`."""
NO_BACKUP = "has no backup: data deleted by mistake is lost in every replica"
_PROMOTES = re.compile(r"\b(patroni|PATRONI_\w+|repmgr|REPMGR_\w+|stolon-keeper|pg_auto_failover|pg_autoctl)\b")
_GROUP = re.compile(r"group_replication_group_name|group-replication|wsrep_(cluster_address|on)", re.IGNORECASE)
_REPLICA_SET = re.compile(r"--replSet\b|replSetName|MONGODB_REPLICA_SET_NAME")
_BACKUP = re.compile(
    r"backup|pg_dump|pg_basebackup|mysqldump|mariadb-dump|mydumper|xtrabackup|mongodump|barman|pgbackrest|wal-g|restic",
    re.IGNORECASE,
)


def operated(view: View, expect: Expect) -> None:
    """The objects of operators for PostgreSQL, MySQL, MariaDB and MongoDB."""
    quorum = view.profile.lifecycle.min_quorum
    for kind, field, default, votes in OPERATED:
        for custom in view.of(kind):
            members.in_spec(custom, field, quorum if votes else PAIR, expect, default=default, votes=votes)
    for crunchy in view.of(CrunchyPostgres):
        count = sum(whole(each, "replicas", 1) for each in mappings(crunchy.spec, "instances"))
        members.enough(crunchy, count, PAIR, ("spec.instances[].replicas", count), expect)
    for mongo in view.of(PerconaServerMongoDB):
        for number, replset in enumerate(mappings(mongo.spec, "replsets")):
            size = whole(replset, "size")
            members.enough(mongo, size, quorum, (f"spec.replsets[{number}].size", size), expect, votes=True)
    for maria in view.of(MariaDB):
        galera = at(maria.spec, "galera.enabled") is True
        count = members.in_spec(maria, "replicas", quorum if galera else PAIR, expect, default=1, votes=galera)
        copies = count < 2 or galera or at(maria.spec, "replication.enabled") is True
        message = "its members don't replicate: neither galera nor replication is enabled"
        expect(maria, copies, message, path="spec.galera.enabled", value=at(maria.spec, "galera.enabled"))
    for zalando in view.of(ZalandoPostgres):
        if zalando.spec.get("enableLogicalBackup") is not True:
            expect.uncertain(zalando, "its backups are configured in the operator, which was not checked")
    for custom, backups, path in _backups(view):
        expect(custom, backups, NO_BACKUP, path=path)


def _backups(view: View) -> Iterator[tuple[Custom, object, str]]:
    """Databases, whether each has a backup, and where that is configured."""
    active = [each for each in view.of(ScheduledBackup) if each.spec.get("suspend") is not True]
    saved = {(each.namespace, text(each.spec, "cluster.name")) for each in active}
    for cluster in view.of(PostgresCluster):
        yield cluster, cluster.key in saved, "ScheduledBackup spec.cluster.name"
    for crunchy in view.of(CrunchyPostgres):
        repositories = mappings(crunchy.spec, "backups.pgbackrest.repos")
        scheduled = any(mapping(each, "schedules") for each in repositories)
        yield crunchy, scheduled, "spec.backups.pgbackrest.repos[].schedules"
    for mysql in view.of(InnoDBCluster):
        yield mysql, _enabled(mysql, "backupSchedules"), "spec.backupSchedules"
    for percona in view.of(PerconaXtraDBCluster):
        yield percona, mappings(percona.spec, "backup.schedule"), "spec.backup.schedule"
    for mongo in view.of(PerconaServerMongoDB):
        yield mongo, at(mongo.spec, "backup.enabled") is True and _enabled(mongo, "backup.tasks"), "spec.backup.tasks"
    saved = {
        (b.namespace, text(b.spec, "mariaDbRef.name"))
        for b in view.of(MariaDBBackup)
        if mapping(b.spec, "schedule") and at(b.spec, "schedule.suspend") is not True
    }
    for maria in view.of(MariaDB):
        yield maria, maria.key in saved, "Backup spec.mariaDbRef.name"


def _enabled(custom: Custom, path: str) -> bool:
    return any(each.get("enabled") is not False for each in mappings(custom.spec, path))


def unmanaged(workloads: Workloads, expect: Expect) -> None:
    """Databases as plain workloads, whose replication, failover and backups must be configured."""
    snapshot, quorum = workloads.snapshot, workloads.profile.lifecycle.min_quorum
    saved = snapshot.derive(_saved)
    names = IMAGES | set(filter(_fails_over, snapshot.derive(images)))
    configured = [(software, configuration(software.workload)) for software in plain(workloads.all(), names)]
    voters: Counter[str] = Counter()  # of MongoDB's replica sets, by namespace: an arbiter is a workload of its own
    for software, told in configured:
        if software.name in MONGO and _REPLICA_SET.search(told):
            voters[software.workload.namespace] += software.workload.effective_replicas
    for software, told in configured:
        workload = software.workload
        count = workload.effective_replicas
        path, value = workload.replicas_evidence
        if software.name in MONGO and _REPLICA_SET.search(told):
            members.enough(workload, voters[workload.namespace], quorum, (path, value), expect, votes=True)
        elif software.name in GALERA or _GROUP.search(told):
            members.pods(workload, quorum, expect, what="member", votes=True)
        elif _fails_over(software.name) or _PROMOTES.search(told):
            members.pods(workload, PAIR, expect, what="instance")
        elif count < 2:
            expect(workload, False, "a single instance, without a standby", path=path, value=value)
        else:
            message = f"{count} instances, but no replication with failover is configured"
            expect(workload, False, message, path=path, value=value)
        if saved.isdisjoint({"*", workload.namespace}):
            if snapshot.live:
                expect(workload, False, NO_BACKUP, path=f"CronJob in {workload.namespace}, or Velero's Schedule")
            else:
                expect.uncertain(workload, "these manifests have no backup of it; something else may make one")


def _fails_over(image: str) -> bool:
    words = image.split("-")
    return not FAILOVER.isdisjoint(words) and "exporter" not in words


def _saved(snapshot: Snapshot) -> set[str]:
    """Namespaces in which a CronJob makes backups, or that Velero saves; `*` for all."""
    found: set[str] = set()
    for job in snapshot.of(CronJob):
        spec = job.spec.job_template.spec.template.spec
        words = [job.name]
        for container in [*(spec.containers or ()), *(spec.init_containers or ())]:
            words += [container.image, *container.words]
        if not job.spec.suspend and _BACKUP.search(" ".join(words)):
            found.add(job.namespace)
    snapshot.require_cluster()  # backups may be made from another namespace
    for schedule in snapshot.of(VeleroSchedule):
        if schedule.spec.get("paused") is not True:
            found |= set(texts(schedule.spec, "template.includedNamespaces")) or {"*"}
    return found
