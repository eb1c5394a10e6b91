objects:
- apiVersion: v1
  kind: Node
  metadata: {name: master-1, labels: {kubernetes.io/hostname: master-1, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: master-2, labels: {kubernetes.io/hostname: master-2, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.2}]
- apiVersion: v1
  kind: Node
  metadata: {name: master-3, labels: {kubernetes.io/hostname: master-3, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.3}]
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: nightly, namespace: kube-system}
  spec:
    schedule: "0 3 * * *"
    jobTemplate:
      spec:
        template:
          spec: {containers: [{name: b, image: registry.example/etcd:3.6, command: [etcdctl, snapshot, save, /b/x]}]}
  status: {lastSuccessfulTime: "2026-01-11T03:00:10Z"}

cases:
  fails-hourly-backups-are-required:
    taken: 2026-01-11T12:00:00+00:00
    settings: {etcd: {max_backup_age_h: 1}}
    finds: CronJob kube-system/nightly

  passes-last-night:
    taken: 2026-01-11T12:00:00+00:00

  unknown-velero-backup-may-have-failed:
    change:
      CronJob kube-system/nightly: null
    add:
    - apiVersion: velero.io/v1
      kind: Schedule
      metadata: {name: all, namespace: velero}
      status: {lastBackup: "2026-01-11T01:00:00Z"}
    taken: 2026-01-11T12:00:00+00:00

  fails-two-days-ago:
    change:
      CronJob kube-system/nightly status.lastSuccessfulTime: 2026-01-09T03:00:10Z
    taken: 2026-01-11T12:00:00+00:00
    finds: CronJob kube-system/nightly status.lastSuccessfulTime

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-none-in-sight:
    change:
      CronJob kube-system/nightly: null
    taken: 2026-01-11T12:00:00+00:00
