"""Databases: they survive the loss of the primary's node, and are backed up."""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Workloads, control
from evenkeel.audit.lifecycle import databases


@control(
    "LCM-18",
    "Every database has a standby, fails over automatically, and is backed up",
    severity="high",
    for_services=True,
    reason="A database without a standby is down until its pod and volume are back. Replicas don't replace a backup, "
    "since they copy every mistake.",
    remedy="Schedule a backup to another place. Then add a standby through an operator (or Patroni, Galera, a replica "
    "set); more replicas of a plain workload would be unrelated databases.",
)
def test_databases_have_standby_and_backup(workloads: Workloads, expect: Expect) -> None:
    """Operator resources in scope (CloudNativePG, Zalando and Crunchy PostgreSQL, InnoDBCluster, Percona XtraDB,
    MariaDB, MongoDB) must have two instances, or an odd number of at least three if they need a quorum. They must also
    have a backup schedule in the operator's own form. The result is unknown for Zalando, whose schedule is in the
    operator's configuration, and for a backup by a CronJob or Velero. CloudNativePG poolers, through which clients
    reach the database, need two instances too. Plain workloads with database images need the same, and a configuration
    with replication and failover (Patroni, repmgr, group replication, Galera, a replica set); without one, several
    instances count as one. They count as backed up if their namespace has a CronJob that names a backup tool, or if
    Velero covers it. If manifests have neither, the backup is unknown. Databases outside the cluster are not checked.
    On a cluster, the last finished run of every such CronJob must have succeeded.
    """
    databases.check_operator_resources(workloads, expect)
    databases.check_plain_workloads(workloads, expect)
    databases.check_backup_jobs(workloads, expect)
