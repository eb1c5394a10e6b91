objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 1
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: files, namespace: shop, creationTimestamp: "2026-01-01T10:00:00Z"}
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  status: {phase: Bound}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
  provisioner: ebs.csi.aws.com
  volumeBindingMode: WaitForFirstConsumer

cases:
  # The claim template is mounted, not the volume of its name
  passes-bound:
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, namespace: shop}
      spec:
        replicas: 3
        volumeClaimTemplates:
        - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec:
            volumes: [{name: data, hostPath: {path: /srv/data}}]
            containers:
            - name: db
              image: registry.example/db:1
              volumeMounts: [{name: data, mountPath: /data}]
    - apiVersion: v1
      kind: Node
      metadata: {name: a, labels: {topology.kubernetes.io/zone: zone-a}}
    - apiVersion: v1
      kind: Node
      metadata: {name: b, labels: {topology.kubernetes.io/zone: zone-b}}
    taken: 2026-01-01T12:00:00+00:00

  passes-shared-files-bind-at-once:
    change:
      StorageClass disk provisioner: efs.csi.aws.com
      StorageClass disk volumeBindingMode: Immediate

  passes-nfs-volume-of-a-class-without-a-provisioner:
    change:
      StorageClass disk provisioner: kubernetes.io/no-provisioner
      StorageClass disk volumeBindingMode: Immediate
    add:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v1}
      spec: {storageClassName: disk, nfs: {server: nas.example, path: /files}}

  passes-bound-to-nfs-in-a-class-that-also-has-local-volumes:
    change:
      StorageClass disk provisioner: kubernetes.io/no-provisioner
      PersistentVolumeClaim shop/files spec.volumeName: v1
    add:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v1}
      spec: {storageClassName: disk, nfs: {server: nas.example, path: /files}}
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v2}
      spec: {storageClassName: disk, local: {path: /mnt/disk}}

  fails-class-without-a-provisioner-whose-volumes-are-not-known:
    change:
      StorageClass disk provisioner: kubernetes.io/no-provisioner
    finds: Deployment shop/web volumes[0] no-provisioner

  passes-host-path-of-one-node:
    objects:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v1}
      spec:
        hostPath: {path: /opt/local-path-provisioner/files}
        accessModes: [ReadWriteOnce]
        nodeAffinity:
          required:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a]}]}]

  fails-host-path-volume:
    objects:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v1}
      spec: {hostPath: {path: /srv/files}, accessModes: [ReadWriteOnce]}
    finds: PersistentVolume v1 spec.hostPath.path /srv/files

  fails-local-volume:
    change:
      PersistentVolumeClaim shop/files spec.storageClassName: ""
      PersistentVolumeClaim shop/files spec.volumeName: v1
      StorageClass disk: null
    add:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: {name: v1}
      spec: {local: {path: /mnt/disk}, accessModes: [ReadWriteOnce]}
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web volumes[0] local /mnt/disk

  fails-lost:
    change:
      PersistentVolumeClaim shop/files status.phase: Lost
    taken: 2026-01-01T12:00:00+00:00
    finds: PersistentVolumeClaim shop/files status.phase Lost

  fails-pending:
    change:
      PersistentVolumeClaim shop/files status.phase: Pending
    taken: 2026-01-01T12:00:00+00:00
    finds: PersistentVolumeClaim shop/files status.phase Pending

  skips-stateless:
    change:
      Deployment shop/web spec.replicas: 2
      Deployment shop/web spec.template.spec.volumes: null
      PersistentVolumeClaim shop/files: null
      StorageClass disk: null

  skips-waits-for-its-first-pod:
    change:
      Deployment shop/web: null
      PersistentVolumeClaim shop/files status.phase: Pending
    taken: 2026-01-01T12:00:00+00:00

  # The volume of a backup, before the first one
  passes-claim-that-waits-for-a-cron-job:
    change:
      Deployment shop/web: null
      PersistentVolumeClaim shop/files status.phase: Pending
    add:
    - apiVersion: batch/v1
      kind: CronJob
      metadata: {name: backup, namespace: shop}
      spec:
        schedule: "0 3 * * *"
        jobTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
                containers: [{name: backup, image: "registry.example/backup:1"}]
    taken: 2026-01-01T12:00:00+00:00

  unknown-being-provisioned:
    change:
      PersistentVolumeClaim shop/files metadata.creationTimestamp: 2026-01-01T11:59:00Z
      PersistentVolumeClaim shop/files status.phase: Pending
    taken: 2026-01-01T12:00:00+00:00
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec:
    replicas: 3
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: db}}
    template:
      metadata: {labels: {app: db}}
      spec:
        containers:
        - name: db
          image: registry.example/db:1
          volumeMounts: [{name: data, mountPath: /data}]
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
  provisioner: ebs.csi.aws.com
  volumeBindingMode: WaitForFirstConsumer

cases:
  passes-local-disks-of-replicas:
    change:
      StorageClass disk provisioner: rancher.io/local-path

  # Immediate does no harm where there is one zone
  passes-one-zone:
    change:
      StorageClass disk volumeBindingMode: Immediate
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: a, labels: {topology.kubernetes.io/zone: zone-a}}
    - apiVersion: v1
      kind: Node
      metadata: {name: b, labels: {topology.kubernetes.io/zone: zone-a}}
    taken: 2026-01-01T12:00:00+00:00

  passes-socket-of-the-host:
    change:
      StatefulSet shop/db spec.template.spec:
        volumes: [{name: run, hostPath: {path: /run/agent.sock, type: Socket}}]
        containers: [{name: db, image: registry.example/db:1, volumeMounts: [{name: run, mountPath: /run/agent.sock}]}]
      StorageClass disk: null

  fails-binds-at-once:
    change:
      StorageClass disk volumeBindingMode: Immediate
    finds: StorageClass disk volumeBindingMode Immediate zone

  # Immediate is the default mode; the claim names the class
  fails-default-mode:
    change:
      StatefulSet shop/db spec.volumeClaimTemplates[0].spec: {accessModes: [ReadWriteOnce], storageClassName: slow}
      StatefulSet shop/db spec.template.spec.containers[0].volumeMounts: null
    add:
    - apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: slow}
      provisioner: disk.csi.azure.com
    finds: StorageClass slow volumeBindingMode Immediate

  fails-host-path:
    change:
      StatefulSet shop/db spec.volumeClaimTemplates: null
      StatefulSet shop/db spec.template.spec.volumes: [{name: data, hostPath: {path: /srv/db}}]
      StorageClass disk: null
    finds: StatefulSet shop/db volumes[0].hostPath /srv/db

  fails-prometheus-without-a-volume:
    add:
    - apiVersion: monitoring.coreos.com/v1
      kind: Prometheus
      metadata: {name: main, namespace: monitoring}
      spec: {replicas: 2}
    - apiVersion: monitoring.coreos.com/v1
      kind: Prometheus
      metadata: {name: kept, namespace: monitoring}
      spec: {replicas: 2, storage: {volumeClaimTemplate: {spec: {resources: {requests: {storage: 50Gi}}}}}}
    finds: Prometheus monitoring/main spec.storage

  fails-local-disk-of-a-single-replica:
    change:
      StatefulSet shop/db spec.replicas: 1
      StorageClass disk provisioner: rancher.io/local-path
    finds: StatefulSet shop/db volumeClaimTemplates[0] rancher.io/local-path
