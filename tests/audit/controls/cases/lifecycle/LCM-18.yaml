objects:
- apiVersion: postgresql.cnpg.io/v1
  kind: Cluster
  metadata: {name: orders, namespace: shop}
  spec: {instances: 3}
- apiVersion: postgresql.cnpg.io/v1
  kind: ScheduledBackup
  metadata: {name: orders, namespace: shop}
  spec: {schedule: "0 0 2 * * *", cluster: {name: orders}}

cases:
  passes-cloudnative:
    change:
      Cluster shop/orders spec.instances: 2

  passes-mysql-operator:
    objects:
    - apiVersion: mysql.oracle.com/v2
      kind: InnoDBCluster
      metadata: {name: orders, namespace: shop}
      spec: {instances: 3, backupSchedules: [{name: daily, schedule: "0 3 * * *"}]}

  fails-backup-suspended:
    change:
      ScheduledBackup shop/orders spec.suspend: true
    finds: Cluster shop/orders has no backup

  fails-cloudnative-no-backup:
    change:
      ScheduledBackup shop/orders spec.cluster.name: other
    finds: Cluster shop/orders has no backup

  fails-cloudnative-one:
    change:
      Cluster shop/orders spec: {storage: {size: 10Gi}}
    finds: Cluster shop/orders spec.instances 1

  # The default is one
  fails-pooler-of-one:
    add:
    - apiVersion: postgresql.cnpg.io/v1
      kind: Pooler
      metadata: {name: orders-rw, namespace: shop}
      spec: {cluster: {name: orders}, type: rw}
    - apiVersion: postgresql.cnpg.io/v1
      kind: Pooler
      metadata: {name: orders-ro, namespace: shop}
      spec: {cluster: {name: orders}, type: ro, instances: 2}
    finds: Pooler shop/orders-rw spec.instances 1

  fails-crunchy:
    objects:
    - apiVersion: postgres-operator.crunchydata.com/v1beta1
      kind: PostgresCluster
      metadata: {name: orders, namespace: shop}
      spec: {instances: [{name: a}], backups: {pgbackrest: {repos: [{name: repo1}]}}}
    finds:
    - PostgresCluster shop/orders spec.instances 1
    - PostgresCluster shop/orders schedules WAL

  fails-even-galera:
    objects:
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: MariaDB
      metadata: {name: orders, namespace: shop}
      spec: {replicas: 4, galera: {enabled: true}}
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: Backup
      metadata: {name: orders, namespace: shop}
      spec: {mariaDbRef: {name: orders}, schedule: {cron: "0 3 * * *"}}
    finds: MariaDB shop/orders spec.replicas 4

  passes-mariadb-with-a-physical-backup:
    objects:
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: MariaDB
      metadata: {name: orders, namespace: shop}
      spec: {replicas: 3, galera: {enabled: true}}
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: PhysicalBackup
      metadata: {name: orders, namespace: shop}
      spec: {mariaDbRef: {name: orders}, schedule: {cron: "0 3 * * *"}}

  fails-members-that-do-not-replicate:
    objects:
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: MariaDB
      metadata: {name: orders, namespace: shop}
      spec: {replicas: 2}
    - apiVersion: k8s.mariadb.com/v1alpha1
      kind: Backup
      metadata: {name: orders, namespace: shop}
      spec: {mariaDbRef: {name: orders}, schedule: {cron: "0 3 * * *"}}
    finds: MariaDB shop/orders galera

  fails-percona-of-two:
    objects:
    - apiVersion: pxc.percona.com/v1
      kind: PerconaXtraDBCluster
      metadata: {name: orders, namespace: shop}
      spec: {pxc: {size: 2}, backup: {schedule: [{name: daily, schedule: "0 3 * * *"}]}}
    finds: PerconaXtraDBCluster shop/orders spec.pxc.size 2

  skips-client-and-exporter:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: exporter, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: exporter}}
        template:
          metadata: {labels: {app: exporter}}
          spec:
            containers:
            - name: exporter
              image: prometheuscommunity/postgres-exporter:v0.18

  skips-made-by-an-operator:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: orders, namespace: shop, ownerReferences: [{kind: Cluster, name: orders, controller: true}]}
      spec:
        replicas: 1
        selector: {matchLabels: {app: orders}}
        template:
          metadata: {labels: {app: orders}}
          spec:
            containers:
            - name: orders
              image: postgres:18

  unknown-zalandos-backup:
    objects:
    - apiVersion: acid.zalan.do/v1
      kind: postgresql
      metadata: {name: orders, namespace: shop}
      spec: {numberOfInstances: 2, teamId: shop}
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: postgres, namespace: shop}
  spec:
    replicas: 2
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: postgres}}
    template:
      metadata: {labels: {app: postgres}}
      spec:
        containers:
        - name: postgres
          image: ghcr.io/zalando/spilo:4.0-p3
          env: [{name: PATRONI_SCOPE, value: orders}]
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: save, namespace: shop}
  spec:
    schedule: "0 3 * * *"
    jobTemplate:
      spec:
        template:
          spec:
            restartPolicy: Never
            containers: [{name: save, image: "postgres:18", command: [sh, -c, "pg_dump orders | upload"]}]

cases:
  passes-patroni: {}

  passes-last-backup-succeeded:
    taken: 2026-01-02T12:00:00Z
    change:
      CronJob shop/save status: {lastScheduleTime: "2026-01-02T03:00:00Z", lastSuccessfulTime: "2026-01-02T03:05:00Z"}

  passes-backup-is-running:
    taken: 2026-01-02T03:01:00Z
    change:
      CronJob shop/save status: {lastScheduleTime: "2026-01-02T03:00:00Z", active: [{name: save-1}]}

  fails-last-backup-failed:
    taken: 2026-01-02T12:00:00Z
    change:
      CronJob shop/save status: {lastScheduleTime: "2026-01-02T03:00:00Z", lastSuccessfulTime: "2026-01-01T03:05:00Z"}
    finds: CronJob shop/save status.lastSuccessfulTime failed

  passes-patroni-in-an-image-of-our-own:
    change:
      StatefulSet shop/postgres spec.template.spec.containers: [{name: db, image: "shop/postgresql-patroni:3"}]

  fails-one-spilo:
    change:
      StatefulSet shop/postgres spec.replicas: 1
      StatefulSet shop/postgres spec.template.spec.containers: [{name: db, image: "ghcr.io/zalando/spilo-17:4.0-p2"}]
    finds: StatefulSet shop/postgres spec.replicas 1 instance

  skips-exporter-of-patroni:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: exporter, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: exporter}}
        template:
          metadata: {labels: {app: exporter}}
          spec: {containers: [{name: exporter, image: "shop/patroni-exporter:1"}]}

  fails-one-plain:
    change:
      StatefulSet shop/postgres spec.replicas: 1
      StatefulSet shop/postgres spec.template.spec.containers: [{name: postgres, image: postgres:18}]
    finds: StatefulSet shop/postgres spec.replicas 1 standby

  fails-several-beside-each-other:
    change:
      StatefulSet shop/postgres: null
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: mysql, namespace: shop}
      spec:
        replicas: 3
        volumeClaimTemplates:
        - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
        selector: {matchLabels: {app: mysql}}
        template:
          metadata: {labels: {app: mysql}}
          spec:
            containers:
            - name: mysql
              image: mysql:9.4
    finds: StatefulSet shop/mysql spec.replicas 3 no replication
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: mongo, namespace: shop}
  spec:
    replicas: 3
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: mongo}}
    template:
      metadata: {labels: {app: mongo}}
      spec:
        containers:
        - name: mongo
          image: mongo:8
          command: [mongod, --replSet, rs0]
- apiVersion: velero.io/v1
  kind: Schedule
  metadata: {name: all, namespace: velero}
  spec: {schedule: "0 3 * * *", template: {}}

cases:
  passes-replica-set-saved-by-velero: {}

  # an arbiter votes, but holds no data
  passes-two-members-and-an-arbiter:
    change:
      StatefulSet shop/mongo spec.replicas: 2
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: arbiter, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: arbiter}}
        template:
          metadata: {labels: {app: arbiter}}
          spec: {containers: [{name: mongo, image: "mongo:8", command: [mongod, --replSet, rs0]}]}

  # The backup may be defined in other manifests
  unknown-backup-not-in-these-manifests:
    change:
      Schedule velero/all: null

  fails-no-backup:
    taken: 2026-01-01T12:00:00+00:00
    change:
      Schedule velero/all: null
    finds: StatefulSet shop/mongo has no backup
